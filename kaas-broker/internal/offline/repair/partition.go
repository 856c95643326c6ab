package repair

import (
	"context"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/latemarkers"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// epochJump is more than the leaders that a partition has had since its snapshot. Clients ignore
// metadata with a leader epoch below one that they have seen, or have read from a committed offset.
const epochJump = 1 << 16

// repairPartition takes a partition over, ends its transactions and notes its log end offset.
func (r *repair) repairPartition(ctx context.Context, t *topic, index int32, state *coordinatorState) error {
	p, err := r.take(ctx, t, index)
	if err != nil {
		return err
	}
	r.reportShortfall(assignment.Key{Topic: t.row.ID, Partition: index}, p)
	if err := r.endTransactions(ctx, p, t, index, state); err != nil {
		p.Abandon()
		return err
	}
	r.mutex.Lock()
	r.ends[partitionID{t.row.ID, index}] = p.Offsets().LogEnd
	r.mutex.Unlock()
	return p.Handover(ctx)
}

// reportShortfall names the records that a partition had before its volume was restored.
func (r *repair) reportShortfall(k assignment.Key, p *storage.Partition) {
	if end, reached := p.Offsets().LogEnd, r.reached[k].Offset; end < reached {
		r.reportLossf("partition %s: offsets %d to %d are LOST, and will be used again", p.Label(), end, reached-1)
	}
}

// take records a partition's directory in its row, and leads it above every earlier epoch.
func (r *repair) take(ctx context.Context, t *topic, index int32) (*storage.Partition, error) {
	row, label := &t.row.Partitions[index], t.label(index)
	location, err := r.locate(ctx, t, index, label)
	if err != nil {
		return nil, err
	}
	highest := max(r.Floor, storage.Epoch(max(t.row.EpochFloor, row.Epoch, row.Copy)), r.loadedBy[partitionID{t.row.ID, index}])
	highest = max(highest, r.reached[assignment.Key{Topic: t.row.ID, Partition: index}].Epoch)
	for _, d := range t.dirs[index] {
		highest = max(highest, d.Highest)
	}
	if plan := r.plan(t, index); plan != nil {
		highest = max(highest, plan.Highest)
	}
	row.Volume, row.Copy = location.Volume, location.Copy
	if location.Volume == assignment.DefaultVolume {
		row.Volume = ""
	}
	if row.Target == location.Volume {
		row.Target = ""
	}
	config, err := r.Config(t.row.Config)
	if err != nil {
		return nil, err
	}
	dir, err := r.openPartition(t, index)
	if err != nil {
		return nil, err
	}
	if err := logtool.UndoMove(dir); err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	o := storage.TakeOptions{Label: label, Volume: r.Volumes[location.Volume], Config: config, MinEpoch: highest + epochJump}
	return latemarkers.Take(ctx, r.Engine, dir, o, func() (vfs.Dir, error) { return r.openPartition(t, index) })
}

func (r *repair) openPartition(t *topic, index int32) (vfs.Dir, error) {
	location := t.row.Partitions[index].Location()
	return topicdir.OpenPartition(r.Volumes[location.Volume], t.onDisk(), index, storage.Epoch(location.Copy))
}

// locate returns the directory to use for the partition, and creates one if there is none.
func (r *repair) locate(ctx context.Context, t *topic, index int32, label string) (assignment.Location, error) {
	recorded := t.row.Partitions[index].Location()
	if d, found := newest(t.dirs[index]); found {
		if _, listed := r.Assignments.Current().Topic(t.row.ID); listed && d.location.Volume != recorded.Volume {
			r.reportf("partition %s: found on the volume %s instead of %s", label, d.location.Volume, recorded.Volume)
		}
		return d.location, nil
	}
	location, volume := assignment.Location{Volume: recorded.Volume}, r.Volumes[recorded.Volume]
	for _, d := range t.dirs[index] {
		if d.location == recorded && d.HasSegments && !d.Deleted && d.Highest > storage.Epoch(d.location.Copy) {
			return location, fmt.Errorf("its directory on the volume %s has segments and no manifest, as in an incomplete copy or a snapshot that was not atomic: %w",
				d.location.Volume, storage.ErrNoManifest)
		}
		if d.location == location && d.Deleted {
			if err := topicdir.DestroyCopy(ctx, volume, t.onDisk(), topicdir.Copy{Partition: index}); err != nil {
				return location, err
			}
		}
	}
	growth := topicdir.Growth{Topic: t.onDisk(), New: []int32{index}, Following: t.row.Mirror.Follows()}
	if err := topicdir.CreateAll(ctx, volume, []topicdir.Growth{growth}, r.Floor)[0]; err != nil {
		return location, err
	}
	if t.row.State == assignment.SoftDeleted { // a live topic may have its name
		label += " of the soft-deleted topic with id " + t.row.ID.String()
	}
	switch recovers := r.Remote.Mode == Recover; {
	case recovers && t.stored[index], t.row.State == assignment.Making:
	case recovers && topicconfig.Tiered(t.row.Config):
		r.reportLossf("partition %s: is on no volume and not in remote storage, and starts EMPTY; records that were not uploaded are lost", label)
	default:
		r.reportLossf("partition %s: is on no volume, and starts EMPTY at offset 0; "+
			"its files or its volume were lost, or it was created, deleted or moved between the snapshots", label)
	}
	return location, nil
}
