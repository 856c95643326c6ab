package enginetest_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// fleet is brokers that share one small volume and one topic. Partition 0 is essential.
type fleet struct {
	t       *testing.T
	fs      vfs.FS
	options storage.VolumeOptions
	config  storage.Config
	topic   topicdir.Topic
	journal storage.JournalOptions
	engines []*storage.Engine
	volumes []*storage.Volume
	logs    []*fleetLog
}

type fleetLog struct {
	*storage.Partition
	broker int
	acked  map[int64]string // the beginning of the value at each offset
}

func newFleet(t *testing.T, fs vfs.FS, o storage.VolumeOptions, brokers, partitions int) *fleet {
	t.Helper()
	o.ClusterID, o.ID = "c", "v"
	f := &fleet{t: t, fs: fs, options: o, config: storage.DefaultConfig(), topic: topicdir.Topic{Name: "t", ID: uuid.UUID{1}, Partitions: int32(partitions)}}
	t.Cleanup(f.kill)
	f.start(brokers)
	must.Succeed(t, topicdir.Create(t.Context(), f.volumes[0], f.topic, 0, 0))
	for i := range partitions {
		f.logs = append(f.logs, &fleetLog{broker: i % brokers, acked: map[int64]string{}})
	}
	f.recover()
	return f
}

func (f *fleet) start(brokers int) {
	f.t.Helper()
	f.engines, f.volumes = nil, nil
	for i := range brokers {
		volume, err := storage.OpenVolume(f.fs, f.options)
		must.Succeed(f.t, err)
		engine, err := storage.NewEngine(storage.Options{IdleAfter: time.Hour, Journal: f.journal, Cluster: &peers{brokers: brokers}})
		must.Succeed(f.t, err)
		engine.EnableJournal(fmt.Sprint("broker-", i))
		f.engines, f.volumes = append(f.engines, engine), append(f.volumes, volume)
	}
}

// kill stops the brokers without a write.
func (f *fleet) kill() {
	for _, engine := range f.engines {
		must.Succeed(f.t, engine.Close())
	}
}

func (f *fleet) take(i int) error {
	l := f.logs[i]
	if l.Partition != nil {
		l.Abandon()
	}
	volume := f.volumes[l.broker]
	dir, err := topicdir.OpenPartition(volume, f.topic, int32(i), 0)
	if err != nil {
		return err
	}
	p, err := f.engines[l.broker].Take(f.t.Context(), dir, storage.TakeOptions{
		Label: fmt.Sprint(i), Volume: volume, Config: f.config, Essential: i == 0, Path: topicdir.PartitionPath(f.topic, int32(i), 0),
	})
	if err == nil {
		l.Partition = p
	}
	return err
}

// each calls do for all partitions at once.
func (f *fleet) each(do func(i int, l *fleetLog) error) {
	f.t.Helper()
	errs := make([]error, len(f.logs))
	var all sync.WaitGroup
	for i, l := range f.logs {
		all.Go(func() { errs[i] = do(i, l) })
	}
	all.Wait()
	must.Succeed(f.t, errors.Join(errs...))
}

// recover takes the partitions that have no leader, with a broker's retries.
func (f *fleet) recover() {
	f.t.Helper()
	f.each(func(i int, l *fleetLog) error {
		if l.Partition != nil && l.Err() == nil {
			return nil
		}
		return whileFull(func() error { return f.take(i) })
	})
}

// whileFull gives up after 20 seconds.
func whileFull(do func() error) error {
	for try := 0; ; try++ {
		if err := do(); !errors.Is(err, storage.ErrStorageFull) || try == 200 {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func (f *fleet) append(l *fleetLog, size int) error {
	tag := fmt.Sprintf("%d.%d:", l.Epoch(), l.Offsets().LogEnd)
	b, err := build(tag+strings.Repeat("x", size), 1, 1000)
	if err != nil {
		return err
	}
	ticket, err := l.Append(b, storage.AppendOptions{})
	if err == nil {
		err = ticket.WaitDurable(f.t.Context())
	}
	if err == nil {
		l.acked[ticket.Result().BaseOffset] = tag
	}
	return err
}

// fill appends evenly to all partitions but the essential one: so many bytes, or until each is
// refused.
func (f *fleet) fill(seed uint64, bytes int64) {
	f.t.Helper()
	f.each(func(i int, l *fleetLog) error {
		random := rand.New(rand.NewPCG(seed, uint64(i)))
		for left := bytes / int64(len(f.logs)-1); i > 0 && left > 0; {
			size := 1 + random.IntN(64<<10)
			switch err := f.append(l, size); {
			case errors.Is(err, storage.ErrStorageFull):
				return nil
			case err != nil:
				return err
			}
			left -= int64(size)
			// In virtual time, a checkpoint could otherwise lag behind the whole fill: see "Space" in
			// DESIGN.md.
			time.Sleep(time.Microsecond)
		}
		return nil
	})
}

// expectServed requires every partition to be led, with all that was acknowledged.
func (f *fleet) expectServed() {
	f.t.Helper()
	for i, l := range f.logs {
		must.Succeed(f.t, l.Confirm(f.t.Context(), time.Now()))
		start := l.Offsets().LogStart
		values := readAll(f.t, l.Partition, start)
		for offset, tag := range l.acked {
			if at := offset - start; at >= 0 && (at >= int64(len(values)) || !strings.HasPrefix(values[at], tag)) {
				f.t.Fatalf("partition %d has lost offset %d", i, offset)
			}
		}
	}
}

// expectWayOut requires essential appends, DeleteRecords, appends after it, and the topic's deletion
// to work.
func (f *fleet) expectWayOut() {
	f.t.Helper()
	retried := func(i int, do func() error) error {
		return whileFull(func() error {
			if l := f.logs[i]; l.Err() != nil {
				if err := f.take(i); err != nil {
					return err
				}
			}
			return errors.Join(f.volumes[f.logs[i].broker].Refresh(), do())
		})
	}
	must.Succeed(f.t, retried(0, func() error { return f.append(f.logs[0], 100) }))
	f.each(func(i int, l *fleetLog) error {
		return retried(i, func() error { _, err := l.DeleteRecords(f.t.Context(), -1); return err })
	})
	f.each(func(i int, l *fleetLog) error { return retried(i, func() error { return f.append(l, 100) }) })
	f.expectServed()
	f.expectDeletion()
}

func (f *fleet) expectDeletion() {
	f.t.Helper()
	f.kill()
	root, err := f.fs.OpenDir(".")
	must.Succeed(f.t, err)
	defer root.Close()
	must.Succeed(f.t, topicdir.Delete(f.t.Context(), f.volumes[0], f.topic, func(floor storage.Epoch) error {
		return vfs.WriteFileAtomic(root, "floor", fmt.Append(nil, floor))
	}))
	if _, err := root.Stat(f.topic.Name); err == nil {
		f.t.Error("the topic's directory is left")
	}
}

// fillAndStop is one cell of the matrix: a volume with size bytes free is filled to a level in per
// cent, and its brokers stop. powerCut kills them, and returns the file system after a reboot.
func fillAndStop(t *testing.T, fs vfs.FS, size, level int64, stop string, powerCut func(kill func()) vfs.FS) {
	const reserve = 2 << 20
	f := newFleet(t, fs, storage.VolumeOptions{Reserve: reserve}, 3, 13)
	bytes := size*level/100 - reserve
	if level == 100 {
		bytes = 4 * size
	}
	f.fill(uint64(level), bytes)
	for _, l := range f.logs {
		must.Succeed(t, l.Err())
	}
	switch stop {
	case "clean stop":
		for _, l := range f.logs {
			if err := l.Handover(t.Context()); !errors.Is(err, storage.ErrStorageFull) {
				must.Succeed(t, err)
			}
		}
		f.kill()
	case "kill":
		f.kill()
	case "one killed":
		must.Succeed(t, f.engines[2].Close())
		for i, l := range f.logs {
			if l.broker == 2 {
				l.broker = i % 2
			}
		}
	case "power cut":
		f.fs = powerCut(f.kill)
	}
	if stop != "one killed" {
		f.start(3)
	}
	f.recover()
	f.expectServed()
	f.expectWayOut()
}
