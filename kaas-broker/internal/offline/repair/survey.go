package repair

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// keepUnlisted is the time left to a topic that a repair soft-deletes, unless its cleanup is paused.
const keepUnlisted = 7 * 24 * time.Hour

// topic is a row of the assignment, which may be changed, and what the volumes have of it.
type topic struct {
	row    *assignment.Topic
	dirs   map[int32][]directory // by partition
	stored map[int32]bool        // the partitions that remote storage has
}

// directory is one of a partition's, on any volume.
type directory struct {
	logtool.DirState

	location assignment.Location
	// Its manifest follows the source of a mirror, or accepts producers.
	following, writable bool
	tiered              bool // its manifest has remote segments
}

func (d directory) usable() bool { return d.HasManifest && !d.Deleted }

func (t *topic) onDisk() topicdir.Topic { return topicdir.Topic{Name: t.row.Name, ID: t.row.ID} }

func (t *topic) label(index int32) string { return fmt.Sprintf("%s-%d", t.row.Name, index) }

// survey returns all topics that are not deleted. It writes nothing.
func (r *repair) survey() ([]*topic, error) {
	byID := make(map[uuid.UUID]*topic)
	for _, row := range r.listed().Topics() {
		if r.lists(row.ID) {
			byID[row.ID] = &topic{row: row.Clone(), dirs: make(map[int32][]directory)}
		}
	}
	for name, volume := range r.Volumes {
		if err := scan(name, volume, byID); err != nil {
			return nil, fmt.Errorf("volume %s: %w", name, err)
		}
	}
	all := slices.SortedFunc(maps.Values(byID), func(a, b *topic) int {
		return cmp.Or(cmp.Compare(a.row.Name, b.row.Name), slices.Compare(a.row.ID[:], b.row.ID[:]))
	})
	topics := slices.DeleteFunc(all, func(t *topic) bool {
		return t.row.State == assignment.Deleting || !r.lists(t.row.ID) && r.partitionsFound(t) == 0
	})
	for _, t := range topics {
		if err := r.checkVolumes(t.row); err != nil {
			return nil, err
		}
	}
	r.assignNames(topics)
	for _, t := range topics {
		listed := r.lists(t.row.ID)
		if count := r.partitionsFound(t); !listed {
			r.adopt(t, count)
		} else if count > len(t.row.Partitions) {
			r.reportf("topic %s: grows from %d to the %d partitions that the volumes have", t.row.Name, len(t.row.Partitions), count)
			t.growTo(count)
		}
		if err := r.reviewSettings(t, listed); err != nil {
			return nil, err
		}
		r.repairMirror(t)
		r.repairTiering(t)
		r.reviewDowntime(t)
	}
	return topics, nil
}

// lists ignores a deletion in an outdated assignment. A restore may have brought the topic back
// since, and finishing the deletion would then destroy live records.
func (r *repair) lists(id uuid.UUID) bool {
	row, found := r.listed().Topic(id)
	return found && (row.State != assignment.Deleting || !r.before.outdated)
}

// scan adds the directories on a volume to their topics.
func scan(name string, volume *storage.Volume, topics map[uuid.UUID]*topic) error {
	found, err := topicdir.List(volume)
	if err != nil {
		return err
	}
	for _, onDisk := range found {
		t := topics[onDisk.ID]
		if t == nil {
			t = &topic{row: &assignment.Topic{Name: onDisk.Name, ID: onDisk.ID}, dirs: make(map[int32][]directory)}
			topics[onDisk.ID] = t
		}
		copies, err := topicdir.Copies(volume, onDisk)
		if err != nil {
			return err
		}
		for _, c := range copies {
			dir, err := topicdir.OpenPartition(volume, onDisk, c.Partition, c.Of)
			if err != nil {
				return err
			}
			d, err := readDirectory(dir, assignment.Location{Volume: name, Copy: int32(c.Of)})
			if err := errors.Join(err, dir.Close()); err != nil {
				return err
			}
			t.dirs[c.Partition] = append(t.dirs[c.Partition], d)
		}
	}
	return nil
}

func readDirectory(dir vfs.Dir, location assignment.Location) (directory, error) {
	state, err := logtool.ReadDirState(dir)
	if err != nil {
		return directory{}, err
	}
	d := directory{DirState: state, location: location}
	// A manifest that cannot be read says nothing. The takeover reports it if it is needed.
	if mirror, err := logtool.ReadMirrorState(dir); err == nil {
		d.following, d.writable = mirror.Following, !mirror.Following
	}
	if remote, err := logtool.ReadRemoteState(dir); err == nil && remote != nil {
		d.tiered = len(remote.Runs) > 0
	}
	return d, nil
}

// checkVolumes refuses to take the partitions of a volume that was left out for lost ones.
func (r *repair) checkVolumes(row *assignment.Topic) error {
	for _, p := range row.Partitions {
		if name := p.Location().Volume; r.Volumes[name] == nil {
			return fmt.Errorf("topic %s is stored on the volume %s: add it to --log-dirs (in the chart: storage.pool), "+
				"as an empty directory if it is lost", row.Name, name)
		}
	}
	return nil
}

// partitionsFound is the number of partitions that the directories show beyond the row's, or 0. If the
// assignment is current, empty ones are what an unfinished creation leaves, and count only beside a
// partition that was written to.
func (r *repair) partitionsFound(t *topic) int {
	count, counts := 0, r.before.outdated
	for index, dirs := range t.dirs {
		for _, d := range dirs {
			if (d.HasManifest || d.HasSegments) && !d.Deleted && int(index) >= len(t.row.Partitions) {
				count, counts = max(count, int(index)+1), counts || d.HasSegments || d.tiered
			}
		}
	}
	if !counts {
		return 0
	}
	if hint := r.before.hints[t.row.ID]; hint != nil && count > 0 {
		return max(count, len(hint.Partitions)) // the last directory may be lost too
	}
	return count
}

// growTo adds partitions. A missing one is created on the volume of the last partition.
func (t *topic) growTo(count int) {
	last, _ := newest(t.dirs[int32(count-1)])
	for index := int32(len(t.row.Partitions)); int(index) < count; index++ {
		location := assignment.Location{Volume: last.location.Volume}
		if d, found := newest(t.dirs[index]); found {
			location = d.location
		} else if dirs := t.dirs[index]; len(dirs) > 0 {
			location = dirs[0].location
		}
		t.row.Partitions = append(t.row.Partitions, assignment.Partition{
			Volume: location.Volume, Copy: location.Copy, Assigned: assignment.NoBroker, Leader: assignment.NoBroker,
		})
	}
}

// newest chooses the directory with the most recent log. A move names its target for the mover's
// epoch, so with equal epochs no broker has led the target, and the source has all records.
func newest(dirs []directory) (directory, bool) {
	dirs = slices.DeleteFunc(slices.Clone(dirs), func(d directory) bool { return !d.usable() })
	if len(dirs) == 0 {
		return directory{}, false
	}
	return slices.MaxFunc(dirs, func(a, b directory) int {
		return cmp.Or(cmp.Compare(a.Highest, b.Highest), cmp.Compare(b.location.Copy, a.location.Copy))
	}), true
}
