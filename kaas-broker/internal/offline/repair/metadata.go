package repair

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/epochfile"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// metadata is what the cluster directory has before a repair, and how far it can be trusted.
type metadata struct {
	assignment *assignment.Assignment // empty if it is lost
	mirrors    map[string]policy.Mirror
	users      []string          // sorted
	defaults   map[string]string // the dynamic settings of all brokers
	// outdated: the volumes are later than the assignment, so their topics count even without records.
	outdated bool
	// oldDefaults: the dynamic settings, which include the default retention, have gone back.
	oldDefaults bool

	// Of a damaged assignment. Its rows have no checksums, so they are only hints.
	damagedName string
	damaged     []byte
	hints       map[uuid.UUID]*assignment.Topic
}

// readMetadata fails if no controller could start after the repair. It writes nothing.
func readMetadata(ctx context.Context, s *stores.Stores, rebuild bool) (m metadata, err error) {
	root := s.Cluster.Root()
	recorded := s.RecordedVersions(ctx)
	m.assignment, err = assignment.ReadAtLeast(root, recorded.Assignment)
	m.outdated = rebuild || errors.Is(err, assignment.ErrOutdated)
	if m.outdated {
		m.assignment, err = assignment.Read(root)
	}
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case missing && rebuild:
		m.assignment, err = assignment.Empty(), nil
	case missing:
		err = metastore.ErrNoAssignment
	case rebuild && isDamage(err):
		err = m.readDamaged(root)
	}
	if err != nil {
		return m, fmt.Errorf("read the list of topics: %w", err)
	}
	err = m.readPolicy(root, recorded.Policy)
	return m, err
}

func isDamage(err error) bool {
	_, is := errors.AsType[*storage.CorruptionError](err)
	return is
}

// readDamaged relies on the file having one topic in each line.
func (m *metadata) readDamaged(root vfs.Dir) (err error) {
	m.assignment, m.hints = assignment.Empty(), make(map[uuid.UUID]*assignment.Topic)
	m.damagedName, m.damaged, err = epochfile.Kind("assignment").ReadNewest(root, 1<<30)
	for line := range bytes.Lines(m.damaged) {
		if row := new(assignment.Topic); json.Unmarshal(bytes.TrimRight(line, ",\r\n"), row) == nil && row.ID != uuid.Nil {
			m.hints[row.ID] = row
		}
	}
	return err
}

func (m *metadata) readPolicy(root vfs.Dir, recorded assignment.Version) error {
	head := *m.assignment
	p, err := policy.ReadAtLeast(root, head.Policy)
	switch {
	case errors.Is(err, fs.ErrNotExist) && head.Generation > 0 && head.Policy == (assignment.Version{}):
		return nil // no controller has written one yet
	case errors.Is(err, fs.ErrNotExist):
		return policy.ErrMissing
	case err != nil:
		return err
	}
	m.mirrors = p.Mirrors
	m.oldDefaults = p.Compare(head.Policy) < 0 || p.CheckNotOlder(recorded) != nil
	m.users, m.defaults = slices.Sorted(maps.Keys(p.Users)), p.Settings[policy.AllBrokers]
	head.Policy, m.assignment = p.Version, &head
	return nil
}

// replaceLostPolicy writes an empty policy if the present one is missing, outdated or damaged.
//
// Each file appears by a rename, and the policy's name has the epoch of the claim, which fences
// other writers. A repeated call keeps a readable policy.
func (r *repair) replaceLostPolicy(ctx context.Context, s *stores.Stores) error {
	if _, err := readMetadata(ctx, s, true); !errors.Is(err, policy.ErrMissing) && !isDamage(err) {
		return err
	}
	root, files := s.Cluster.Root(), epochfile.Kind("users")
	name, data, err := files.ReadNewest(root, policy.MaxSize)
	if err == nil {
		err = vfs.WriteFileAtomic(root, name+".saved", data)
		r.reportf("users and ACLs: the unusable file is saved as %s.saved", name)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("save the file of users and ACLs: %w", err)
	}
	if data, err = policy.New().Encode(); err != nil {
		return err
	}
	r.reportLossf("users and ACLs: are LOST, with the quotas, dynamic settings and mirrors; create them again before clients connect")
	return vfs.WriteFileAtomic(root, files.Name(int32(s.Claim.Epoch())), data)
}

// openAssignment replaces the assignment with one that already has the volumes' topics and the paused
// cleanups. The new file no longer shows that the old one was outdated, so an interrupted repair
// could not add them later.
//
// Each file appears by a rename, and the assignment's name has the epoch of the claim, which fences
// other writers. A repeated copy has the same bytes.
func (r *repair) openAssignment(ctx context.Context, s *stores.Stores, o assignment.Options) error {
	topics, err := r.survey()
	if err != nil {
		return err
	}
	o.Replacement = r.before.assignment.Edit(func(draft *assignment.Draft) {
		for _, t := range topics {
			draft.Put(t.row)
			before, listed := r.before.assignment.Topic(t.row.ID)
			if r.restore != nil && listed && before.State == assignment.SoftDeleted && len(t.dirs) == 0 {
				draft.Remove(t.row.ID) // it has expired since the snapshot, and would come back empty
			}
		}
		// Metadata would otherwise send the clients of a copy to the brokers of the original.
		brokers := slices.Clone(draft.Brokers())
		for i := range brokers {
			brokers[i].State = assignment.Fenced
		}
		draft.SetBrokers(brokers)
	})
	for id, hint := range r.before.hints {
		if _, found := o.Replacement.Topic(id); !found && hint.State == assignment.Live {
			r.advisef("topic %s: the damaged assignment lists it with id %s, but no volume has that; "+
				"if a volume was left out, add it to --log-dirs and run this command again", hint.Name, id)
		}
	}
	if name := r.before.damagedName; name != "" {
		if err := vfs.WriteFileAtomic(s.Cluster.Root(), name+".saved", r.before.damaged); err != nil {
			return fmt.Errorf("save the damaged assignment: %w", err)
		}
		r.reportf("assignment: is rebuilt from the volumes; the damaged file is saved as %s.saved", name)
	}
	r.Assignments, err = assignment.Open(s.Cluster.Root(), o)
	if err != nil {
		return err
	}
	if err := s.RecordVersions(ctx, stores.Versions{Assignment: r.Assignments.Stored()}); err != nil {
		r.Assignments.Close()
		return fmt.Errorf("record the assignment's version: %w", err)
	}
	return nil
}

// listed is the assignment that the volumes are compared with.
func (r *repair) listed() *assignment.Assignment {
	if r.Assignments == nil {
		return r.before.assignment
	}
	return r.Assignments.Current()
}
