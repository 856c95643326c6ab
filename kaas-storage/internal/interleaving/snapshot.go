package interleaving

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// snapshot is one attempt, with what was true when its freeze began.
type snapshot struct {
	name      string // of its directory
	lead      *leadership
	offsets   storage.Offsets
	producers []storage.ProducerState
	acked     int64 // offset after the last record that any owner had acknowledged
	released  chan struct{}

	result storage.SnapshotPartition
	bytes  map[string]string // what counts of each file; nil until the link has succeeded
}

// Snapshot freezes the owner's partition. The release and the link follow in turns of their own,
// beside the owner's next steps.
func Snapshot() Step {
	return Step{"hold", func(o *Owner) {
		if o.lead == nil {
			return
		}
		s := o.world.judge.noteFreeze(o.lead)
		frozen := o.engine.Hold([]*storage.Partition{s.lead.partition}, storage.SnapshotOptions{
			Dir: func(*storage.Partition) (vfs.Dir, error) { return o.makeCopy(s.name) },
		})
		o.work.Go(func() {
			defer frozen.Drop()
			err := o.Pause("* release " + s.name)
			if err == nil {
				err = frozen.Release()
				o.note("release", s.name, err)
			}
			close(s.released)
			if err != nil || o.Pause("* link "+s.name) != nil {
				return
			}
			result, err := frozen.Link(context.Background(), s.lead.partition)
			o.note("link ends", s.name, err)
			o.world.judge.linked(s, result, err)
		})
	}}
}

// awaitRelease is for a step that appends with a mutex, for which synctest sees no wait.
func (o *Owner) awaitRelease() {
	j := o.world.judge
	j.mu.Lock()
	snapshots := slices.Clone(j.snapshots)
	j.mu.Unlock()
	for _, s := range snapshots {
		if s.lead == o.lead {
			<-s.released
		}
	}
}

func (j *judge) noteFreeze(l *leadership) *snapshot {
	j.mu.Lock()
	defer j.mu.Unlock()
	s := &snapshot{
		name: fmt.Sprintf("snapshot.%d", len(j.snapshots)), lead: l, offsets: l.partition.Offsets(), producers: l.partition.Producers(),
		released: make(chan struct{}),
	}
	if len(j.acked) > 0 {
		s.acked = slices.Max(slices.Collect(maps.Keys(j.acked))) + 1
	}
	j.snapshots = append(j.snapshots, s)
	return s
}

func (j *judge) linked(s *snapshot, result storage.SnapshotPartition, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	switch {
	case j.destroying.Load():
	case err == nil:
		s.result = result
		if s.bytes, err = j.world.countedBytes(s); err != nil {
			j.violatedf("%s is linked, but: %w", s.name, err)
		}
	case s.lead.partition.Err() == nil && j.world.crashes == 0 && !errors.Is(err, storage.ErrFenced) && !errors.Is(err, errAborted):
		j.violatedf("%s fails without a cause: %w", s.name, err)
	}
}

func (d watchedDir) Unwrap() vfs.Dir { return d.Dir }
func (d *gatedDir) Unwrap() vfs.Dir  { return d.inner }

func (d *gatedDir) Link(name string, to vfs.Dir, newName string) error {
	op := d.op(vfs.OpLink, name)
	op.NewPath, op.NewName = to.Path(), newName
	return d.owner.run(op, func() (string, error) {
		d.owner.world.judge.links.Store(to.Path()+"/"+newName, true)
		return "", vfs.Link(d.inner, name, to, newName)
	})
}

func (d *gatedDir) Move(string, vfs.Dir, string) error { return errors.ErrUnsupported }
