package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// Clone starts a clone, or reports its progress. If the state has ended, an error is the clone's.
// mayRead authorizes the client for a group.
func (m *Manager) Clone(ctx context.Context, request adminapi.CloneTopic, mayRead func(group string) bool) (adminapi.CloneState, error) {
	if id, err := uuid.Parse(request.Request); err != nil || id.String() != request.Request {
		return adminapi.CloneState{}, adminapi.Refuse(kerr.InvalidRequest, "a clone needs a UUID for its request")
	}
	if err := checkRehearsal(request); err != nil {
		return adminapi.CloneState{}, err
	}
	if m.inMemory() {
		return adminapi.CloneState{}, adminapi.Refuse(kerr.InvalidRequest, "this broker keeps its records in memory; a clone needs --data-dir")
	}
	if state, known, err := m.advanceClone(request, nil, nil); known {
		return state, err
	}
	if _, made := m.Topics.Made(metastore.WithRequest(ctx, rowRequest(request)), request.Target); made {
		return adminapi.CloneState{Ended: true, GroupsUnknown: request.Groups}, nil
	}
	partitions, err := m.checkClone(ctx, request)
	if err != nil || request.DryRun {
		return adminapi.CloneState{Ended: err == nil}, err
	}
	state, _, err := m.advanceClone(request, mayRead, func() error { return metastore.TakeQuota(ctx, partitions, false) })
	return state, err
}

// advanceClone returns the state of a request that this term knows. It hands another to Run if admit
// is not nil and allows that, unless Run is busy.
func (m *Manager) advanceClone(request adminapi.CloneTopic, mayRead func(string) bool, admit func() error) (_ adminapi.CloneState, known bool, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	// The whole request must match, because the client's ACLs were checked for its names.
	if i := slices.IndexFunc(m.creations, func(c *creation) bool { return c.clone != nil && reflect.DeepEqual(*c.clone, request) }); i >= 0 {
		c := m.creations[i]
		if c.activity != "" || c.failure != nil {
			return adminapi.CloneState{Activity: c.activity, Ended: c.activity == ""}, true, c.failure
		}
		state := c.result
		state.Ended = true
		return state, true, nil
	}
	if admit == nil || m.runningLocked() != nil {
		return adminapi.CloneState{Activity: "waiting for a snapshot or another clone"}, false, nil
	}
	if err := admit(); err != nil {
		return adminapi.CloneState{}, false, err
	}
	c := &creation{CreateSnapshot: adminapi.CreateSnapshot{Request: request.Request}, name: request.Target, clone: &request, mayRead: mayRead}
	m.startLocked(c)
	return adminapi.CloneState{Started: true, Activity: c.activity}, true, nil
}

// checkClone refuses what the attempts would refuse before they link. A dry run links nothing, so it
// checks the snapshot's files here.
func (m *Manager) checkClone(ctx context.Context, request adminapi.CloneTopic) (partitions int32, _ error) {
	if request.Import != nil && request.Snapshot == "" {
		return 0, adminapi.Refuse(kerr.InvalidRequest, "the request names no import")
	}
	if request.Snapshot == "" {
		row, err := findSource(m.Assignments.Current(), request)
		if err != nil {
			return 0, err
		}
		volumes := make([]string, len(row.Partitions))
		for i := range volumes {
			volumes[i] = row.Partitions[i].Location().Volume
		}
		return int32(len(volumes)), m.checkTarget(ctx, newClone(request, row, volumes))
	}
	if err := snapshots.CheckName(request.Snapshot); err != nil {
		return 0, adminapi.Refuse(kerr.InvalidRequest, "%v", err)
	}
	if described := request.Import; described != nil && described.GroupsOnly {
		return 0, nil
	} else if described != nil && request.DryRun {
		source := &assignment.Topic{Name: request.Source, ID: described.SourceID, Config: described.Config}
		return 0, m.checkTarget(ctx, newClone(request, source, described.Volumes))
	}
	var planned metastore.NewClone
	err := m.withRoots(ctx, m.requestChecks, func(roots snapshots.Roots) error {
		return readPublished(roots, request, func(s *source) error {
			planned = s.newClone(request)
			if err := m.checkTarget(ctx, planned); err != nil || !request.DryRun {
				return err
			}
			return s.checkFiles(ctx)
		})
	})
	if err != nil {
		return 0, err
	}
	return int32(len(planned.Volumes)), nil
}

func newClone(request adminapi.CloneTopic, source *assignment.Topic, volumes []string) metastore.NewClone {
	return metastore.NewClone{
		Name: request.Target, Source: source, Volumes: volumes, Request: rowRequest(request),
		ReplaceEmpty: request.ReplaceEmpty && request.Rehearsal == nil, Promoted: request.Rehearsal != nil,
	}
}

// checkTarget refuses a name, settings or volumes that the clone cannot get.
func (m *Manager) checkTarget(ctx context.Context, planned metastore.NewClone) error {
	err := m.Topics.CheckClone(ctx, planned)
	for i, v := range m.volumes() {
		if i == 0 || slices.Contains(planned.Volumes, v.ID()) { // the first has the coordinator partitions
			err = cmp.Or(err, refuseIfFull(v.FullError()))
		}
	}
	return err
}

// clone is an attempt to make a clone. The topic gets its row last, so clients see all of it or nothing.
func (a *attempt) clone(ctx context.Context, request adminapi.CloneTopic) error {
	defer a.setCloneID(uuid.Nil)
	read := func(roots snapshots.Roots, work func(*source) error) error {
		return readPublished(roots, request, work)
	}
	var err error
	a.online = a.volumes()
	if request.Snapshot == "" {
		read, err = a.snapshotSource(ctx, request)
	} else {
		err = a.measureSpace(ctx)
	}
	if err != nil {
		return err
	}
	b := &cloneBuilder{attempt: a, request: request}
	if err := b.run(ctx, read); err != nil {
		return err
	}
	a.creation.result = b.result
	if b.clone == nil {
		return nil // only the groups were wanted
	}
	if request.SeedGroups {
		if err := a.seedGroups(ctx, b.clone); err != nil {
			return err
		}
	}
	a.reportf("adding the topic")
	err = a.onRoots(ctx, func(roots snapshots.Roots) error {
		// After this check, a successor finds the staged partitions either complete or in place.
		err := roots[0].Claim()
		for _, root := range roots {
			if err == nil && slices.Contains(b.clone.Volumes, root.Volume) {
				err = root.PlaceClone(b.clone.Dirs)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	return a.Topics.AddClone(ctx, b.clone)
}

func (m *Manager) setCloneID(id uuid.UUID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cloneID = id
}

// sweepClones removes the working directories of the clones that have ended, and the topic directories
// of those that have no row.
func (m *Manager) sweepClones(ctx context.Context, roots snapshots.Roots) error {
	var errs []error
	for _, root := range roots {
		ids, err := root.Clones()
		errs = append(errs, err)
		for _, id := range ids {
			errs = append(errs, m.sweepClone(ctx, root, id))
		}
	}
	return errors.Join(errs...)
}

// hasEnded checks the claim after the caller's listing, so the clone is not a successor's. If it is
// not under way either, no controller can add its row any more, and added is final.
func (m *Manager) hasEnded(ctx context.Context, id uuid.UUID, claim func() error) (ended, added bool, err error) {
	m.mu.Lock()
	underWay := id == m.cloneID
	m.mu.Unlock()
	if underWay {
		return false, false, nil
	}
	if err = claim(); err == nil {
		added, err = m.Topics.HasRow(ctx, id)
	}
	return err == nil, added, err
}

// sweepClone removes the remains of a clone that has ended.
//
// The directory that names the clone is removed last, so an interrupted sweep is repeated. A late
// rename of the clone fails after AbortClone.
func (m *Manager) sweepClone(ctx context.Context, root snapshots.Root, id uuid.UUID) error {
	ended, added, err := m.hasEnded(ctx, id, root.Claim)
	if !ended {
		return err
	}
	if !added {
		if err = root.AbortClone(ctx, id); err == nil {
			err = m.removeUnlisted(ctx, root.Volume, id)
		}
		if err == nil && root.Volume == m.Stores.Slots.Volume.ID() { // every clone has a directory there
			err = m.forgetGroups(ctx, id)
		}
	}
	if err != nil {
		return fmt.Errorf("remove the remains of a clone: %w", err)
	}
	return root.RetireClone(id)
}

func (m *Manager) removeUnlisted(ctx context.Context, volume string, id uuid.UUID) error {
	if _, holdsTopics := m.Stores.Volumes.Member(volume); !holdsTopics {
		return nil
	}
	v, err := m.Stores.Volumes.Volume(volume)
	if err != nil {
		return err
	}
	topics, err := topicdir.List(v)
	if i := slices.IndexFunc(topics, func(t topicdir.Topic) bool { return t.ID == id }); i >= 0 {
		return topicdir.Delete(ctx, v, topics[i], m.Stores.Cluster.RaiseEpochFloor)
	}
	return err
}
