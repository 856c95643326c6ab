package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// topic is a Topic as the backup has it.
type topic struct {
	Topic

	row        *assignment.Topic
	partitions []snapshots.Located // by index
	volumes    []string            // of the cluster, for each partition
	config     map[string]string   // with the cluster's volumes
	remote     remotePlan
}

// RefusedError has one reason for each topic that cannot be restored. Nothing has changed.
type RefusedError struct{ Reasons []error }

func (e *RefusedError) Error() string { return errors.Join(e.Reasons...).Error() }

func refuse(reasons []error) error {
	if len(reasons) == 0 {
		return nil
	}
	return &RefusedError{reasons}
}

// plan refuses all that can be known before a record is fetched. It changes nothing.
func (r *restore) plan(ctx context.Context) error {
	index := r.backup.Index()
	if missing := index.Inventory.Missing; len(missing) > 0 {
		return fmt.Errorf("the %s lacks partitions that were offline, such as %s; use another backup", index.Inventory.Label(), missing[0])
	}
	if index.Inventory.Import {
		return fmt.Errorf("%s is no backup, but holds the files of another restore", index.Inventory.Name)
	}
	level, err := index.FormatLevel()
	if err != nil {
		return fmt.Errorf("the backup is incomplete or damaged: %w", err)
	}
	stored, err := index.Assignment()
	if err != nil {
		return fmt.Errorf("read the backup's topics: %w", err)
	}
	var refusals []error
	for _, wanted := range r.Topics {
		t, err := r.findTopic(index, stored, wanted)
		if r.topics = append(r.topics, t); err != nil {
			refusals = append(refusals, err)
		}
	}
	if err := cmp.Or(refuse(refusals), r.checkMapping(index)); err != nil {
		return err
	}
	r.place(index)
	r.request.FormatLevel = int(level)
	for _, t := range r.topics {
		if err := r.checkTopic(ctx, t); err != nil {
			refusals = append(refusals, fmt.Errorf("%s: %w", t.Target, err))
		}
		r.request.Remote = r.request.Remote || t.remote.needed()
	}
	// An unknown volume also makes a topic's settings invalid, and this refusal says what to do.
	refused := r.client.CheckImport(ctx, r.name, r.request)
	if errors.Is(refused, kerr.LogDirNotFound) {
		return refused
	}
	return cmp.Or(ctx.Err(), refuse(refusals), refused)
}

func (r *restore) findTopic(index *snapshots.Snapshot, stored *assignment.Assignment, wanted Topic) (*topic, error) {
	row, found := stored.Named(wanted.Source)
	switch {
	case !found || row.State != assignment.Live:
		advice := "; use an earlier backup"
		if nearest := configdef.Nearest(wanted.Source, liveNames(stored)); nearest != "" {
			advice = fmt.Sprintf(" (did you mean %s?)", nearest)
		}
		return nil, fmt.Errorf("the %s has no topic %s%s", index.Inventory.Label(), wanted.Source, advice)
	case row.Mirror.Follows() && !r.GroupsOnly:
		return nil, fmt.Errorf("in the backup, %s follows the mirror %s; mirror it again, or use a backup from after its promotion", row.Name, row.Mirror.Name)
	}
	t := &topic{Topic: wanted, row: row}
	for _, p := range index.Partitions {
		if p.TopicID == row.ID && int(p.Index) < len(row.Partitions) {
			t.partitions, t.volumes = append(t.partitions, p), append(t.volumes, r.renamed(p.Volume))
		}
	}
	if len(t.partitions) < len(row.Partitions) {
		return nil, fmt.Errorf("the backup has %d of the %d partitions of %s", len(t.partitions), len(row.Partitions), row.Name)
	}
	t.config = r.movedConfig(t)
	return t, nil
}

func (r *restore) renamed(volume string) string { return cmp.Or(r.Volumes[volume], volume) }

// movedConfig makes the topic's settings name its new volumes. The old labels need not match them.
func (r *restore) movedConfig(t *topic) map[string]string {
	config := maps.Clone(t.row.Config)
	var volumes []string
	for name := range strings.SplitSeq(config[topicconfig.Volumes], ",") {
		if name = strings.TrimSpace(name); name != "" {
			volumes = append(volumes, name)
		}
	}
	isMoved := func(name string) bool { return r.renamed(name) != name }
	if len(volumes) == 0 && config[topicconfig.VolumeSelector] != "" {
		for _, p := range t.partitions {
			volumes = append(volumes, p.Volume)
		}
	}
	if slices.ContainsFunc(volumes, isMoved) {
		for i, name := range volumes {
			volumes[i] = r.renamed(name)
		}
		slices.Sort(volumes)
		config[topicconfig.Volumes] = strings.Join(slices.Compact(volumes), ",")
		delete(config, topicconfig.VolumeSelector)
	}
	return config
}

// checkMapping refuses a mistyped volume, which would leave the partitions where they were.
func (r *restore) checkMapping(index *snapshots.Snapshot) error {
	var names []string
	for _, v := range index.Inventory.Volumes {
		names = append(names, v.Name)
	}
	for _, old := range slices.Sorted(maps.Keys(r.Volumes)) {
		if !slices.Contains(names, old) {
			return fmt.Errorf("--volume %s=%s: the backup's volumes are %s", old, r.Volumes[old], strings.Join(names, ", "))
		}
	}
	return nil
}

// place chooses the files and their volumes. A volume of the backup without a chosen partition has
// few files, and need not exist in the cluster.
func (r *restore) place(index *snapshots.Snapshot) {
	r.part = index.Only(r.isChosen)
	r.places, r.request = map[string]string{}, adminapi.NewImport{Bytes: map[string]int64{}}
	for _, p := range r.part.Partitions {
		if !p.IsCoordinator() {
			r.places[p.Volume] = r.renamed(p.Volume)
		}
	}
	for _, v := range index.Inventory.Volumes {
		var bytes int64
		for _, files := range r.part.Files(v.Name) {
			for _, f := range files {
				bytes += max(f.Size, 0)
			}
		}
		r.request.Bytes[r.places[v.Name]] += bytes
	}
}

func (r *restore) isChosen(p snapshots.Located) bool {
	return !r.GroupsOnly && slices.ContainsFunc(r.topics, func(t *topic) bool { return t.row.ID == p.TopicID })
}

func (r *restore) checkTopic(ctx context.Context, t *topic) (err error) {
	request := r.cloneRequest(t)
	request.Import.Volumes, request.Import.SourceID = t.volumes, t.row.ID
	switch err = r.client.CheckImportedTopic(ctx, request); {
	case errors.Is(err, kerr.TopicAlreadyExists):
		return fmt.Errorf("a topic has this name (%w); use a backup from before the deletion, and restore it as %s=NEW if both topics have records; "+
			"if an earlier run has restored it, --groups-only sets the missing offsets", err, t.Source)
	case err != nil:
		return err
	case r.GroupsOnly:
		return r.checkOrigin(ctx, t)
	}
	t.remote, err = r.planRemote(ctx, t)
	return err
}

func sizeOf(partitions []snapshots.Located) (bytes int64) {
	for _, p := range partitions {
		for _, f := range p.Files {
			bytes += f.Size
		}
	}
	return bytes
}
