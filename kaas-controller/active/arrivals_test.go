package active_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// arrivals collects the calls of Options.Arrived.
type arrivals struct {
	mu       sync.Mutex
	reported [][]active.Led
}

func (a *arrivals) hear(led []active.Led) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.reported = append(a.reported, led)
}

func (a *arrivals) take() [][]active.Led {
	a.mu.Lock()
	defer a.mu.Unlock()
	reported := a.reported
	a.reported = nil
	return reported
}

// move has a partition's leader report another location.
func (w *world) move(key assignment.Key, location assignment.Location) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.locations[key] = location
}

func locationOf(a *assignment.Assignment, key assignment.Key) assignment.Location {
	row := rows(a)[key]
	return row.Location()
}

// settleIn writes a location into the assignment.
func settleIn(key assignment.Key, location assignment.Location) func(*assignment.Draft) {
	return func(d *assignment.Draft) {
		t, _ := d.Topic(key.Topic)
		t = t.Clone()
		t.Partitions[key.Partition].Volume, t.Partitions[key.Partition].Copy = location.Volume, location.Copy
		d.Put(t)
	}
}

// TestArrivals: recording new locations may fail, and is retried.
func TestArrivals(t *testing.T) {
	play(t, 2, 2, func(t *testing.T, w *world) {
		var heard arrivals
		w.startTerm(active.Options{Arrived: heard.hear})
		time.Sleep(5 * time.Second)
		if reported := heard.take(); len(reported) > 0 {
			t.Fatalf("nothing has moved, and it told %v", reported)
		}
		moved := assignment.Key{Topic: w.assignments.Current().Topics()[1].ID, Partition: 4}
		location := assignment.Location{Volume: "bulk", Copy: 7}
		w.move(moved, location)
		time.Sleep(3500 * time.Millisecond)
		reported := heard.take()
		if len(reported) != 4 || slices.ContainsFunc(reported, func(all []active.Led) bool {
			return len(all) != 1 || all[0].Key != moved || all[0].Location != location
		}) {
			t.Errorf("in 3.5 s it told %v", reported)
		}
		w.assignments.Tell(settleIn(moved, location))
		time.Sleep(5 * time.Second)
		w.move(moved, assignment.Location{Volume: assignment.DefaultVolume}) // by a leader that was replaced
		time.Sleep(5 * time.Second)
		if reported := heard.take(); len(reported) > 0 || locationOf(w.assignments.Current(), moved) != location {
			t.Errorf("the location is known, and it told %v", reported)
		}
	})
}

// TestLocationsStay: a change of leader leaves a partition's location alone, even if the controller
// planned it on an older assignment.
func TestLocationsStay(t *testing.T) {
	play(t, 1, 3, func(t *testing.T, w *world) {
		topic := w.assignments.Current().Topics()[0]
		where := assignment.Partition{Volume: "bulk", Copy: 7, Target: "premium"}
		w.assignments.mu.Lock()
		w.assignments.hang = 100 * time.Millisecond
		w.assignments.mu.Unlock()
		w.broker(2).kill()
		time.Sleep(50 * time.Millisecond)
		w.assignments.Tell(func(d *assignment.Draft) {
			next, _ := d.Topic(topic.ID)
			next = next.Clone()
			for i := range next.Partitions {
				next.Partitions[i].Volume, next.Partitions[i].Copy, next.Partitions[i].Target = where.Volume, where.Copy, where.Target
			}
			d.Put(next)
		})
		w.settle(time.Second)
		w.broker(1).set(draining, true)
		time.Sleep(5 * time.Second)
		w.settle(0)
		now, _ := w.assignments.Current().Topic(topic.ID)
		for i, row := range now.Partitions {
			if row.Location() != where.Location() || row.Target != where.Target {
				t.Errorf("partition %d: %+v", i, row)
			}
		}
	})
}

// term is a controller with a real store, and a callback that records new locations.
type term struct {
	t           *testing.T
	assignments *assignment.Store
	active      *active.Controller
}

var errReplaced = errors.New("another broker has the claim")

func begin(t *testing.T, dir vfs.Dir, epoch int32, newest *atomic.Int32) *term {
	t.Helper()
	newest.Store(epoch)
	assignments, err := assignment.Open(dir, assignment.Options{Epoch: epoch, Check: func() error {
		if newest.Load() != epoch {
			return errReplaced
		}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	w := &term{t: t, assignments: assignments}
	var writes sync.WaitGroup
	w.active = active.New(active.Options{
		Assignments: assignments, DirectoryHeartbeats: func() []active.DirectoryHeartbeat { return nil },
		Arrived: func(all []active.Led) {
			writes.Go(func() {
				_, _ = assignments.Change(context.Background(), func(d *assignment.Draft) error {
					for _, led := range all {
						settleIn(led.Key, led.Location)(d)
					}
					return nil
				})
			})
		},
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = w.active.Run(ctx) })
	t.Cleanup(func() {
		cancel()
		running.Wait()
		writes.Wait()
		assignments.Close()
	})
	return w
}

// report sends one report of a broker's leadership.
func (w *term) report(led active.Led) {
	w.t.Helper()
	m, err := w.active.Join(active.Hello{Node: 1, Incarnation: 1})
	if err != nil {
		w.t.Fatal(err)
	}
	m.Report(active.Report{Led: []active.Led{led}})
	time.Sleep(100 * time.Millisecond)
}

// TestNextControllerKeepsLocations: a successor knows the locations that a controller has stored, and a
// broker that still reports the old location does not undo them. A controller that was replaced
// announces no location: its successor does not know it yet, and the old directory may be destroyed as
// soon as the leader learns of it.
func TestNextControllerKeepsLocations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, err := vfs.NewMem(1 << 20).OpenDir(".")
		if err != nil {
			t.Fatal(err)
		}
		var newest atomic.Int32
		topic := &assignment.Topic{Name: "orders", ID: uuid.New(), State: assignment.Live, Partitions: unled(2)}
		key := assignment.Key{Topic: topic.ID, Partition: 1}
		location, later := assignment.Location{Volume: "bulk", Copy: 7}, assignment.Location{Volume: "premium", Copy: 8}
		expect := func(who string, a *assignment.Assignment, want assignment.Location) {
			t.Helper()
			if got := locationOf(a, key); got != want {
				t.Errorf("%s: %+v, want %+v", who, got, want)
			}
		}

		first := begin(t, dir, 1, &newest)
		_, err = first.assignments.Change(t.Context(), func(d *assignment.Draft) error { d.Put(topic); return nil })
		if err != nil {
			t.Fatal(err)
		}
		first.report(active.Led{Key: key, Epoch: 8, Location: location})
		expect("the first", first.assignments.Current(), location)

		second := begin(t, dir, 2, &newest)
		second.report(active.Led{Key: key, Epoch: 6, Location: assignment.Location{Volume: assignment.DefaultVolume}})
		expect("the second", second.assignments.Current(), location)
		first.report(active.Led{Key: key, Epoch: 9, Location: later})
		expect("the first, replaced", first.assignments.Current(), location)
		read, err := assignment.Read(dir)
		if err != nil {
			t.Fatal(err)
		}
		expect("the file", read, location)
		second.report(active.Led{Key: key, Epoch: 9, Location: later})
		expect("the second, told later", second.assignments.Current(), later)
	})
}
