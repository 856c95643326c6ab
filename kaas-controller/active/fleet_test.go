package active_test

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const mib = 1 << 20

// fleet is a cheaper world, for hours of virtual time or thousands of partitions. The test's own
// goroutine plays all brokers.
type fleet struct {
	t           *testing.T
	assignments *memoryStore
	active      *active.Controller
	stop        func()
	minLoad     int64
	nodes       map[int32]*node
	weights     map[active.Key]int64
	leaders     map[active.Key]leadership
	// A broker takes over at most this many partitions in each step.
	step      time.Duration
	takeovers int

	reportOnly atomic.Bool

	applied *assignment.Assignment
	waiting []active.Key // assigned, and not taken over yet
	moves   int          // from one broker to another
	copied  uint64       // bytes that the reports' lists of partitions have taken
}

type leadership struct{ node, epoch int32 }

type node struct {
	active.Report
	rack    string
	mute    bool // it reports neither probes nor load
	session active.Member
	changed bool
	sent    time.Time

	incarnation int64
}

// playFleet starts one broker for each letter of racks.
func playFleet(t *testing.T, racks string, play func(*testing.T, *fleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fleet{
			t: t, assignments: &memoryStore{t: t, current: assignment.Empty(), watchers: map[*chan<- struct{}]chan<- struct{}{}},
			nodes: map[int32]*node{}, weights: map[active.Key]int64{}, leaders: map[active.Key]leadership{},
			stop: func() {}, minLoad: 5 * mib, step: time.Second, takeovers: 1 << 30,
		}
		f.failOver()
		defer func() { f.stop() }()
		for id, rack := range racks {
			f.start(int32(id), string(rack))
		}
		f.run(10 * time.Second)
		play(t, f)
	})
}

// failOver starts the next controller.
func (f *fleet) failOver() {
	f.stop()
	ctx, cancel := context.WithCancel(f.t.Context())
	next := active.New(active.Options{
		Node: -1, Assignments: f.assignments, MinLoad: f.minLoad, ReportOnly: f.reportOnly.Load,
		DirectoryHeartbeats: func() []active.DirectoryHeartbeat { return nil }, Refuses: func(context.Context, string) bool { return true },
	})
	var running sync.WaitGroup
	running.Go(func() { _ = next.Run(ctx) })
	f.active, f.stop = next, func() { cancel(); running.Wait() }
	for _, n := range f.nodes {
		n.session = nil
	}
}

func (f *fleet) start(id int32, rack string) *node {
	f.nodes[id] = &node{rack: rack}
	f.setLatency(time.Millisecond, id)
	return f.nodes[id]
}

func (f *fleet) kill(id int32) {
	f.nodes[id].session.Leave(true)
	delete(f.nodes, id)
	f.run(time.Second)
}

func (f *fleet) setLatency(latency time.Duration, ids ...int32) {
	for _, id := range ids {
		f.nodes[id].Probes = []active.Probe{{Volume: assignment.DefaultVolume, Latency: latency, Streak: time.Hour}}
	}
}

func (f *fleet) setFailing(streak time.Duration, ids ...int32) {
	for _, id := range ids {
		f.nodes[id].Probes = []active.Probe{{Volume: assignment.DefaultVolume, Failing: true, Streak: streak}}
	}
}

// create adds topics, and returns the first partition of the last.
func (f *fleet) create(topics, partitions int, volume string) (first active.Key) {
	rows, existing := unled(partitions), len(f.assignments.Current().Topics())
	for i := range rows {
		rows[i].Volume = volume
	}
	f.assignments.Tell(func(d *assignment.Draft) {
		for i := range topics {
			name := fmt.Sprintf("topic-%04d", existing+i)
			first.Topic = uuid.NewSHA1(uuid.NameSpaceDNS, []byte(name))
			d.Put(&assignment.Topic{Name: name, ID: first.Topic, State: assignment.Live, Partitions: rows})
		}
	})
	f.run(2 * time.Second)
	return first
}

func (f *fleet) pin(key active.Key, id int32) {
	var assigning sync.WaitGroup
	assigning.Go(func() { _ = f.active.Assign(f.t.Context(), map[active.Key]int32{key: id}) })
	f.run(10 * time.Second)
	assigning.Wait()
}

// run plays the brokers, and returns how many partitions have moved meanwhile.
func (f *fleet) run(d time.Duration) int {
	before := f.moves
	for range d / f.step {
		f.takeOver()
		for id, n := range f.nodes {
			if n.changed || n.session == nil || time.Since(n.sent) >= time.Second {
				f.report(id, n)
			}
		}
		time.Sleep(f.step)
		synctest.Wait()
	}
	return f.moves - before
}

func (f *fleet) takeOver() {
	if a := f.assignments.Current(); a != f.applied {
		f.applied, f.waiting = a, nil
		eachRow(a, func(key active.Key, row assignment.Partition) {
			if row.Assigned != row.Leader {
				f.waiting = append(f.waiting, key)
			}
		})
	}
	taken := map[int32]int{}
	for _, key := range f.waiting {
		topic, _ := f.applied.Topic(key.Topic)
		id := topic.Partitions[key.Partition].Assigned
		old, led := f.leaders[key]
		n := f.nodes[id]
		if n == nil || led && old.node == id || taken[id] == f.takeovers {
			continue
		}
		if led {
			f.moves++
		}
		if from := f.nodes[old.node]; led && from != nil {
			from.Led, from.changed = slices.DeleteFunc(from.Led, func(l active.Led) bool { return l.Key == key }), true
		}
		taken[id]++
		f.leaders[key] = leadership{id, old.epoch + 1}
		n.Led, n.changed = append(n.Led, active.Led{Key: key, Epoch: old.epoch + 1}), true
	}
}

func (f *fleet) report(id int32, n *node) {
	if n.session == nil {
		var err error
		if n.session, err = f.active.Join(active.Hello{Node: id, Rack: n.rack, Incarnation: n.incarnation}); err != nil {
			f.t.Fatal(err)
		}
	}
	r := n.Report
	r.Applied, r.Led, r.Load = f.applied.Version, slices.Clone(n.Led), f.load(id)
	f.copied += uint64(cap(r.Led)) * uint64(reflect.TypeFor[active.Led]().Size())
	if n.mute {
		r.Probes, r.Load = nil, nil
	}
	if r.Evidence == nil {
		r.Probes, r.Evidence = measured(r.Probes)
	}
	n.session.Report(r)
	n.changed, n.sent = false, time.Now()
}

// measured adds the losses of a broker whose probes have been like this for the whole window. A
// latency of 50 ms loses the tolerated time.
func measured(probes []active.Probe) ([]active.Probe, *active.Evidence) {
	probes = slices.Clone(probes)
	for i, p := range probes {
		probes[i].Lost = 120 * p.Latency
		if p.Failing {
			probes[i].Lost = max(probes[i].Lost, p.Streak)
		}
	}
	return probes, &active.Evidence{Observed: time.Hour}
}

// longAgo is the evidence of a loss that is over four minutes old.
func longAgo(subject string, lost time.Duration) map[string][]time.Duration {
	return map[string][]time.Duration{subject: append(make([]time.Duration, 25), lost)}
}

func (f *fleet) load(id int32) *active.Load {
	load := &active.Load{}
	for key, weight := range f.weights {
		if f.leaders[key].node == id {
			load.Total += weight
			load.Heaviest = append(load.Heaviest, active.PartitionLoad{Key: key, Weight: weight})
		}
	}
	return load
}

// expectAfter checks how many partitions the running brokers lead, in order of their ids.
func (f *fleet) expectAfter(d time.Duration, want ...int) {
	f.t.Helper()
	f.run(d)
	if got := f.counts(); !slices.Equal(got, want) {
		f.t.Fatalf("the brokers lead %v partitions, want %v: %+v", got, want, f.assignments.Current().Brokers)
	}
}

func (f *fleet) counts() (all []int) {
	for _, id := range slices.Sorted(maps.Keys(f.nodes)) {
		all = append(all, len(f.nodes[id].Led))
	}
	return all
}

func (f *fleet) expectNoMoves(d time.Duration) {
	f.t.Helper()
	if moves := f.run(d); moves > 0 {
		f.t.Fatalf("%d partitions have moved: %+v", moves, f.assignments.Current().Brokers)
	}
}

func (f *fleet) expectReason(key active.Key, want string) {
	f.t.Helper()
	if moves := f.active.Moves(key); moves[len(moves)-1].Reason != want {
		f.t.Errorf("moves %+v, want the reason %q", moves, want)
	}
}
