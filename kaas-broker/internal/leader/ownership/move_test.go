package ownership_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// send has partition 0 of a topic move to a volume; empty: it stays.
func (b *bench) send(topic *catalog.Topic, volume string) *catalog.Topic {
	return b.change(topic, func(t *catalog.Topic) {
		t.Targets = nil
		if volume != "" {
			t.Targets = map[int32]string{0: volume}
		}
	})
}

// record puts the location of a partition into the catalog, as the metastore does.
func (b *bench) record(_ context.Context, led active.Led) error {
	topic, _ := b.catalog.Snapshot().ByID(led.Topic)
	b.change(topic, func(t *catalog.Topic) {
		t.Locations = slices.Clone(t.Locations)
		if t.Locations == nil {
			t.Locations = slices.Repeat([]assignment.Location{{Volume: assignment.DefaultVolume}}, int(t.Partitions))
		}
		t.Locations[led.Partition] = led.Location
		if t.Targets[led.Partition] == led.Location.Volume {
			t.Targets = nil
		}
	})
	return nil
}

// places lists the directories of partition 0 on all volumes.
func (b *bench) places(topic *catalog.Topic) []string {
	b.t.Helper()
	var found []string
	for name, d := range b.disks() {
		copies, err := topicdir.Copies(d.volume, dirs(topic))
		must.Succeed(b.t, err)
		for _, c := range copies {
			if c.Partition == 0 {
				found = append(found, fmt.Sprintf("%s:%d", name, c.Of))
			}
		}
	}
	slices.Sort(found)
	return found
}

// location is where partition 0 is led once nothing happens any more without time.
func (b *bench) location(topic *catalog.Topic) assignment.Location {
	synctest.Wait()
	for _, led := range b.Led() {
		if led.Key == key(topic, 0) {
			return led.Location
		}
	}
	return assignment.Location{}
}

// produce appends a record to partition 0 as clients do, which see a retriable error.
func (b *bench) produce(topic *catalog.Topic) error {
	p, err := b.Partition(topic, 0)
	if err != nil {
		return err
	}
	return write(b.t, p)
}

// readable reports whether partition 0 answers reads of all n records.
func (b *bench) readable(topic *catalog.Topic, n int64) error {
	p, err := b.Partition(topic, 0)
	if err != nil {
		return err
	}
	if at := p.Offsets().HighWatermark; at != n {
		return fmt.Errorf("high watermark %d, want %d", at, n)
	}
	for offset := range n {
		section, err := p.Read(offset, storage.ReadOptions{MaxBytes: 1 << 20})
		if err != nil {
			return err
		}
		size := section.Size()
		section.Release()
		if size == 0 {
			return fmt.Errorf("nothing at offset %d", offset)
		}
	}
	return nil
}

// steps stop a move where it comes to each of its steps for the first time.
type steps struct {
	reached chan string
	proceed chan struct{}
}

// stepwise stops moves to a volume.
func (d *disk) stepwise() steps {
	s := steps{make(chan string), make(chan struct{})}
	var seen sync.Map
	d.onFile(func(op vfs.Op) error {
		name := moveStep(op)
		if _, before := seen.LoadOrStore(name, true); !op.After && name != "" && !before {
			s.reached <- name
			<-s.proceed
		}
		return nil
	})
	return s
}

const (
	copying   = "copying"
	finishing = "finishing" // the tail is there, producers have to wait
	claiming  = "claiming"  // the next leadership begins

	deleter = "leader.ffffffff" // the claim of the broker that removes a directory
)

func moveStep(op vfs.Op) string {
	switch {
	case op.Kind == vfs.OpCreate && strings.HasSuffix(op.Name, ".log"):
		return copying
	case op.Kind == vfs.OpCreate && strings.Contains(op.Name, "manifest."):
		return finishing
	case op.Kind == vfs.OpMkdir && strings.HasPrefix(op.Name, "leader.") && op.Name != deleter:
		return claiming
	}
	return ""
}

// Appends are refused between the pause and the next leadership alone, and reads never.
func TestMoveUnderLoad(t *testing.T) {
	bubble(t, ownership.Options{}, func(b *bench) {
		topic := b.publish("t", 1)
		b.led(topic, 0)
		var written int64
		put := func(step string, accepted bool) {
			t.Helper()
			err := b.produce(topic)
			if (err == nil) != accepted || err != nil && !errors.Is(err, storage.ErrClosed) {
				t.Errorf("%s: append: %v", step, err)
			}
			if err == nil {
				written++
			}
			if err := b.readable(topic, written); err != nil {
				t.Errorf("%s: read: %v", step, err)
			}
		}
		put("before", true)
		at := b.others["bulk"].stepwise()
		topic = b.send(topic, "bulk")
		for _, step := range []string{copying, finishing, claiming} {
			if got := <-at.reached; got != step {
				t.Fatalf("at step %s, want %s", got, step)
			}
			put(step, step == copying)
			if moves := b.Moves(); step != claiming && (len(moves) != 1 || moves[0].To != "bulk" || moves[0].From != "default" || moves[0].Total == 0) {
				t.Errorf("%s: moves %+v", step, moves)
			}
			at.proceed <- struct{}{}
		}
		if location := b.location(topic); location != (assignment.Location{Volume: "bulk", Copy: 1}) {
			t.Errorf("led in %v", location)
		}
		put("after", true)
		if moves := b.Moves(); len(moves) != 0 {
			t.Errorf("moves %+v", moves)
		}
	})
}

func TestRequestsOfAClusterWaitForTheEndOfAMove(t *testing.T) {
	p := &plan{mine: map[assignment.Key]bool{}, leaderless: true}
	bubble(t, ownership.Options{Plan: p}, func(b *bench) {
		topic := failOver(b, p, 1)
		must.Succeed(t, b.produce(topic))
		time.Sleep(time.Minute)
		at := b.others["bulk"].stepwise()
		topic = b.send(topic, "bulk")
		for range 3 {
			step := <-at.reached
			_, err := b.Partition(topic, 0)
			takeover, held := errors.AsType[*ownership.TakeoverError](err)
			if held != (step == claiming) || held && time.Since(takeover.Since) > time.Second {
				t.Errorf("%s: %#v", step, err)
			}
			at.proceed <- struct{}{}
		}
		b.led(topic, 0)
		must.Succeed(t, b.produce(topic))
	})
}

// The old directory redirects new leaders, until the catalog does.
func TestOldDirectoryStaysUntilTheCatalogShowsTheNewOne(t *testing.T) {
	var b *bench
	var known atomic.Bool
	o := ownership.Options{Arrived: func(ctx context.Context, led active.Led) error {
		if !known.Load() {
			return errDisk
		}
		return b.record(ctx, led)
	}}
	bubbleBefore(t, o, func(made *bench) { b = made }, func(b *bench) {
		topic := b.publish("t", 1)
		must.Succeed(t, write(t, b.led(topic, 0)))
		b.send(topic, "bulk")
		time.Sleep(7 * time.Hour) // a sweep for old directories has run
		if places := b.places(topic); !slices.Equal(places, []string{"bulk:1", "default:0"}) {
			t.Errorf("before it is recorded: %v", places)
		}
		known.Store(true)
		time.Sleep(time.Second)
		synctest.Wait()
		if places := b.places(topic); !slices.Equal(places, []string{"bulk:1"}) {
			t.Errorf("afterwards: %v", places)
		}
		must.Succeed(t, b.produce(topic))
		must.Succeed(t, b.readable(topic, 2))
	})
}

func TestFollowsMovesThatTheCatalogDoesNotKnow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first := newBench(t, nil)
		var topic *catalog.Topic
		first.manage(ownership.Options{}, func(*bench) {}, func(b *bench) {
			topic = b.publish("t", 1)
			must.Succeed(t, write(t, b.led(topic, 0)))
			for _, d := range b.disks() {
				d.onFile(func(op vfs.Op) error { // no directory can be removed
					if op.Kind == vfs.OpMkdir && op.Name == deleter {
						return errDisk
					}
					return nil
				})
			}
			b.send(topic, "bulk")
			b.location(topic)
			must.Succeed(t, b.record(context.Background(), b.Led()[0]))
			next, _ := b.catalog.Snapshot().ByID(topic.ID)
			b.send(next, "fast")
			if location := b.location(topic); location.Volume != "fast" {
				t.Fatalf("led in %v", location)
			}
		})
		second := newBench(t, first)
		second.manage(ownership.Options{}, func(b *bench) { b.catalog.Update([]*catalog.Topic{topic}, nil) }, func(b *bench) {
			began := time.Now()
			must.Succeed(t, write(t, b.led(topic, 0)))
			if location := b.location(topic); location.Volume != "fast" || time.Since(began) != 0 {
				t.Errorf("led in %v after %s", location, time.Since(began))
			}
			must.Succeed(t, b.readable(topic, 2))
		})
	})
}

// A process may die before any file operation of a move. The next one has every record, and
// finishes the move.
func TestMoveSurvivesADeathAtEachStep(t *testing.T) {
	for step := int64(1); ; step++ {
		died := false
		synctest.Test(t, func(t *testing.T) {
			b := newBench(t, nil)
			topic := b.publish("t", 1)
			b.Manager = ownership.New(ownership.Options{Engine: b.engine, Volumes: b.pool, Catalog: b.catalog, Arrived: b.record})
			ctx, cancel := context.WithCancel(t.Context())
			ran := make(chan error, 1)
			go func() { ran <- b.Run(ctx) }()
			must.Succeed(t, write(t, b.led(topic, 0)))
			synctest.Wait()
			var operations atomic.Int64
			for _, d := range b.disks() {
				d.onFile(func(op vfs.Op) error {
					if !op.After && op.Kind.Mutating() && operations.Add(1) >= step {
						return errDisk
					}
					return nil
				})
			}
			b.send(topic, "bulk")
			synctest.Wait()
			died = operations.Load() >= step
			cancel()
			must.Succeed(t, <-ran)
			b.Close()
			_ = b.engine.Close()

			next := newBench(t, b)
			recorded, _ := b.catalog.Snapshot().ByID(topic.ID)
			next.manage(ownership.Options{Arrived: next.record}, func(b *bench) { b.catalog.Update([]*catalog.Topic{recorded}, nil) }, func(b *bench) {
				b.led(topic, 0)
				time.Sleep(time.Minute)
				if location := b.location(topic); location.Volume != "bulk" {
					t.Errorf("death at step %d: led in %v", step, location)
				}
				if err := errors.Join(b.produce(topic), b.readable(topic, 2)); err != nil {
					t.Errorf("death at step %d: %v", step, err)
				}
				if places := b.places(topic); len(places) != 1 {
					t.Errorf("death at step %d: directories %v", step, places)
				}
			})
		})
		if !died || t.Failed() {
			t.Logf("%d steps", step-1)
			return
		}
	}
}

func TestMoveToAFullVolume(t *testing.T) {
	var b *bench
	bubbleBefore(t, ownership.Options{Arrived: func(ctx context.Context, led active.Led) error { return b.record(ctx, led) }}, func(made *bench) { b = made }, func(b *bench) {
		topic := b.publish("t", 1)
		must.Succeed(t, write(t, b.led(topic, 0)))
		bulk := b.others["bulk"]
		bulk.onFile(func(op vfs.Op) error {
			if op.Kind == vfs.OpWriteAt && strings.HasSuffix(op.Name, ".log") {
				return syscall.ENOSPC
			}
			return nil
		})
		b.send(topic, "bulk")
		for written := int64(2); written < 6; written++ {
			time.Sleep(time.Minute)
			must.Succeed(t, b.produce(topic))
			must.Succeed(t, b.readable(topic, written))
			if places := b.places(topic); !slices.Equal(places, []string{"default:0"}) {
				t.Errorf("while the target is full: %v", places)
			}
			if moves := b.Moves(); len(moves) != 1 || !errors.Is(moves[0].Failure, storage.ErrStorageFull) {
				t.Errorf("moves %+v", moves)
			}
		}
		bulk.onFile(nil)
		time.Sleep(5 * time.Minute)
		if location := b.location(topic); location.Volume != "bulk" {
			t.Errorf("led in %v", location)
		}
		must.Succeed(t, b.readable(topic, 5))
	})
}

func TestTargetChangesDuringTheMove(t *testing.T) {
	for _, to := range []string{"fast", ""} {
		t.Run("to "+to, func(t *testing.T) {
			bubble(t, ownership.Options{}, func(b *bench) {
				topic := b.publish("t", 1)
				must.Succeed(t, write(t, b.led(topic, 0)))
				at := b.others["bulk"].stepwise()
				topic = b.send(topic, "bulk")
				<-at.reached
				topic = b.send(topic, to)
				synctest.Wait()
				b.others["bulk"].onFile(nil)
				at.proceed <- struct{}{}
				want := to
				if to == "" {
					want = assignment.DefaultVolume
				}
				if location := b.location(topic); location.Volume != want {
					t.Errorf("led in %v", location)
				}
				must.Succeed(t, b.produce(topic))
				must.Succeed(t, b.readable(topic, 2))
				time.Sleep(time.Hour) // virtual; the abandoned copy is removed in the background
				if places := b.places(topic); slices.ContainsFunc(places, func(p string) bool { return strings.HasPrefix(p, "bulk") }) {
					t.Errorf("directories %v", places)
				}
			})
		})
	}
}

func TestDeletionDuringTheMove(t *testing.T) {
	bubble(t, ownership.Options{}, func(b *bench) {
		topic := b.publish("t", 1)
		must.Succeed(t, write(t, b.led(topic, 0)))
		at := b.others["bulk"].stepwise()
		b.send(topic, "bulk")
		<-at.reached
		b.catalog.Update(nil, []string{"t"})
		began := time.Now()
		must.Succeed(t, b.Abandon(context.Background(), topic.ID))
		if took := time.Since(began); took != 0 {
			t.Errorf("took %s", took)
		}
		b.others["bulk"].onFile(nil)
		at.proceed <- struct{}{}
		time.Sleep(time.Hour)
		b.expect(topic, 0, ownership.ErrUnknownPartition)
		if moves := b.Moves(); len(moves) != 0 {
			t.Errorf("moves %+v", moves)
		}
	})
}

// The removal of a copy is not awaited, so that none may begin at the end of the manager: the next
// leader does it.
func TestShutdownDuringTheMove(t *testing.T) {
	bubble(t, ownership.Options{}, func(b *bench) {
		topic := b.publish("t", 1)
		must.Succeed(t, write(t, b.led(topic, 0)))
		reached, proceed := make(chan struct{}), make(chan struct{})
		var removes atomic.Bool
		b.others["bulk"].onFile(func(op vfs.Op) error {
			switch {
			case op.After:
			case moveStep(op) == copying:
				close(reached)
				<-proceed
			case op.Kind == vfs.OpMkdir && op.Name == deleter:
				removes.Store(true)
			}
			return nil
		})
		b.send(topic, "bulk")
		<-reached
		must.Succeed(t, b.Shutdown(context.Background()))
		close(proceed)
		synctest.Wait()
		if removes.Load() {
			t.Error("a copy is being removed behind the end")
		}
	})
}

func TestReleaseDuringTheMove(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topic := b.publish("t", 1)
		p.assign(key(topic, 0), true)
		led := b.led(topic, 0)
		must.Succeed(b.t, write(b.t, led))
		at := b.others["bulk"].stepwise()
		b.send(topic, "bulk")
		<-at.reached
		began := time.Now()
		p.assign(key(topic, 0), false)
		must.Succeed(b.t, b.Release(b.t.Context(), key(topic, 0), led.Epoch()))
		if claimed(b.names(topic, 0)) || time.Since(began) != 0 {
			b.t.Errorf("handed over in %s with the names %v", time.Since(began), b.names(topic, 0))
		}
		b.others["bulk"].onFile(nil)
		at.proceed <- struct{}{}
	})
}

// A broker that asks for the partition in its last moment here is redirected by the directory.
func TestReleaseDuringTheLastStepOfTheMove(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topic := b.publish("t", 1)
		p.assign(key(topic, 0), true)
		led := b.led(topic, 0)
		must.Succeed(b.t, write(b.t, led))
		reached, proceed := make(chan struct{}), make(chan struct{})
		b.onFile(func(op vfs.Op) error {
			if op.Kind == vfs.OpRename && strings.HasPrefix(op.NewName, "moved.") && !op.After {
				close(reached)
				<-proceed
			}
			return nil
		})
		b.send(topic, "bulk")
		<-reached
		p.assign(key(topic, 0), false)
		released := make(chan error, 1)
		go func() { released <- b.Release(context.Background(), key(topic, 0), led.Epoch()) }()
		synctest.Wait()
		close(proceed)
		must.Succeed(b.t, <-released)
		p.assign(key(topic, 0), true)
		if location := b.location(topic); location.Volume != "bulk" {
			b.t.Errorf("led in %v", location)
		}
		must.Succeed(b.t, b.readable(topic, 1))
	})
}

func TestLeadershipEndsDuringTheMove(t *testing.T) {
	bubble(t, ownership.Options{}, func(b *bench) {
		topic := b.publish("t", 1)
		must.Succeed(t, write(t, b.led(topic, 0)))
		at := b.others["bulk"].stepwise()
		topic = b.send(topic, "bulk")
		<-at.reached
		b.onFile(func(vfs.Op) error { return nil })
		must.Succeed(t, b.endByError(topic))
		synctest.Wait()
		must.Succeed(t, b.produce(topic))
		b.others["bulk"].onFile(nil)
		at.proceed <- struct{}{}
		time.Sleep(time.Second)
		if location := b.location(topic); location.Volume != "bulk" {
			t.Errorf("led in %v", location)
		}
		must.Succeed(t, b.produce(topic))
	})
}

func TestOfflineVolume(t *testing.T) {
	var b *bench
	bubbleBefore(t, ownership.Options{Arrived: func(ctx context.Context, led active.Led) error { return b.record(ctx, led) }}, func(made *bench) { b = made }, func(b *bench) {
		topic := b.publish("t", 1)
		must.Succeed(t, write(t, b.led(topic, 0)))
		b.pool.Replace("bulk", nil, errDisk)
		topic = b.send(topic, "bulk")
		time.Sleep(time.Hour)
		must.Succeed(t, b.produce(topic))
		b.pool.Replace("bulk", b.others["bulk"].volume, nil)
		if location := b.location(topic); location.Volume != "bulk" {
			t.Errorf("led in %v when the target is there", location)
		}

		must.Succeed(t, b.Release(context.Background(), key(topic, 0), b.led(topic, 0).Epoch()))
		b.pool.Replace("bulk", nil, errDisk)
		current, _ := b.catalog.Snapshot().ByID(topic.ID)
		b.expect(current, 0, ownership.ErrTakingOver)
		b.expect(current, 0, volumes.ErrOffline)
		b.expect(current, 0, ownership.ErrUnavailable)
		time.Sleep(time.Hour)
		began := time.Now()
		b.pool.Replace("bulk", b.others["bulk"].volume, nil)
		b.expect(current, 0, nil)
		if took := time.Since(began); took != 0 {
			t.Errorf("taken after %s", took)
		}
		must.Succeed(t, b.readable(current, 2))
	})
}

// What a partition has left on a volume that went away is removed soon after its return.
func TestOldDirectoryOnAVolumeThatWasOffline(t *testing.T) {
	var b *bench
	var known atomic.Bool
	known.Store(true)
	o := ownership.Options{Arrived: func(ctx context.Context, led active.Led) error {
		if !known.Load() {
			return errDisk
		}
		return b.record(ctx, led)
	}}
	bubbleBefore(t, o, func(made *bench) { b = made }, func(b *bench) {
		topic := b.publish("t", 1)
		must.Succeed(t, write(t, b.led(topic, 0)))
		b.send(topic, "bulk")
		b.location(topic)
		known.Store(false)
		current, _ := b.catalog.Snapshot().ByID(topic.ID)
		b.send(current, "default")
		b.location(topic)
		b.pool.Replace("bulk", nil, errDisk)
		known.Store(true)
		time.Sleep(time.Minute)
		if places := b.places(topic); len(places) != 2 {
			t.Errorf("while the volume is away: %v", places)
		}
		b.pool.Replace("bulk", b.others["bulk"].volume, nil)
		time.Sleep(2 * time.Minute)
		if places := b.places(topic); !slices.Equal(places, []string{"default:2"}) {
			t.Errorf("afterwards: %v", places)
		}
	})
}

func TestTargetGoesOfflineDuringTheMove(t *testing.T) {
	bubble(t, ownership.Options{}, func(b *bench) {
		topic := b.publish("t", 1)
		must.Succeed(t, write(t, b.led(topic, 0)))
		bulk := b.others["bulk"]
		at := bulk.stepwise()
		topic = b.send(topic, "bulk")
		<-at.reached
		b.pool.Replace("bulk", nil, errDisk)
		synctest.Wait()
		if moves := b.Moves(); len(moves) != 1 || !errors.Is(moves[0].Failure, volumes.ErrOffline) {
			t.Errorf("moves %+v", moves)
		}
		must.Succeed(t, b.produce(topic))
		bulk.onFile(nil)
		at.proceed <- struct{}{}
		b.pool.Replace("bulk", bulk.volume, nil)
		if location := b.location(topic); location.Volume != "bulk" {
			t.Errorf("led in %v when the target is back", location)
		}
		must.Succeed(t, b.readable(topic, 2))
	})
}

func TestHungVolumeHoldsUpNoOther(t *testing.T) {
	bubble(t, ownership.Options{Parallel: 1}, func(b *bench) {
		hung := b.publish("hung", 1)
		must.Succeed(t, write(t, b.led(hung, 0)))
		b.send(hung, "bulk")
		b.location(hung)
		must.Succeed(t, b.Release(context.Background(), key(hung, 0), 2))
		gate := make(chan struct{})
		b.others["bulk"].onFile(func(op vfs.Op) error {
			if !op.After {
				<-gate
			}
			return nil
		})
		b.expect(hung, 0, ownership.ErrTakingOver)
		other := b.publish("other", 3)
		for index := range other.Partitions {
			b.expect(other, index, nil)
		}
		close(gate)
	})
}
