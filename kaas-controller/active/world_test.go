package active_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// memoryStore keeps the assignment in memory.
type memoryStore struct {
	t        *testing.T
	mu       sync.Mutex
	current  *assignment.Assignment
	watchers map[*chan<- struct{}]chan<- struct{}
	hang     time.Duration // how long the next Tell blocks
}

func (l *memoryStore) Current() *assignment.Assignment {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current
}

func (l *memoryStore) Tell(edit func(*assignment.Draft)) *assignment.Assignment {
	l.mu.Lock()
	hang := l.hang
	l.hang = 0
	l.mu.Unlock()
	time.Sleep(hang)
	l.mu.Lock()
	defer l.mu.Unlock()
	next := l.current.Edit(edit)
	if again := next.Edit(edit); !sameRows(next, again) {
		l.t.Error("an edit that runs twice does something else the second time")
	}
	l.current = next
	for _, ch := range l.watchers {
		select {
		case ch <- struct{}{}:
		default:
		}
	}
	return next
}

func (l *memoryStore) Watch(ch chan<- struct{}) (stop func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.watchers[&ch] = ch
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.watchers, &ch)
	}
}

// sameRows says whether the same brokers lead, whatever has been in between.
func sameRows(a, b *assignment.Assignment) bool {
	same := func(a, b assignment.Partition) bool {
		a.Moved, b.Moved = nil, nil
		return a == b
	}
	return slices.EqualFunc(a.Slots, b.Slots, same) && slices.EqualFunc(a.Topics(), b.Topics(), func(a, b *assignment.Topic) bool {
		return slices.EqualFunc(a.Partitions, b.Partitions, same)
	})
}

// world is a directory with claims, brokers that work on it, and at most one controller.
type world struct {
	t           *testing.T
	assignments *memoryStore
	work        sync.WaitGroup

	mu        sync.Mutex
	active    *active.Controller
	resign    func() // ends the term
	result    error  // of its Run, when it has ended
	options   active.Options
	claims    map[assignment.Key]claim
	locations map[assignment.Key]assignment.Location // of partitions that were moved
	brokers   map[int32]*process                     // the newest of each node id
	started   []*process                             // all of them
	ctx       context.Context                        // of the test
}

type claim struct {
	holder *process
	epoch  int32
}

const slots = 4

// newWorld has slots, topics with 3, 6, 9... partitions that no broker leads, brokers from 0 on,
// and the first of them as controller.
func newWorld(t *testing.T, topics, brokers int) *world {
	w := &world{
		t: t, ctx: t.Context(), assignments: &memoryStore{t: t, current: assignment.Empty(), watchers: map[*chan<- struct{}]chan<- struct{}{}},
		claims: map[assignment.Key]claim{}, locations: map[assignment.Key]assignment.Location{}, brokers: map[int32]*process{},
	}
	w.assignments.Tell(func(d *assignment.Draft) { d.SetSlots(unled(slots)) })
	for i := range topics {
		w.addTopic(fmt.Sprint("topic-", i), 3*(i+1))
	}
	w.startTerm(active.Options{})
	for i := range brokers {
		w.start(int32(i), 1)
	}
	return w
}

func unled(partitions int) []assignment.Partition {
	return slices.Repeat([]assignment.Partition{{Assigned: assignment.NoBroker, Leader: assignment.NoBroker}}, partitions)
}

func (w *world) addTopic(name string, partitions int) uuid.UUID {
	id := uuid.NewSHA1(uuid.NameSpaceDNS, []byte(name))
	w.assignments.Tell(func(d *assignment.Draft) {
		d.Put(&assignment.Topic{Name: name, ID: id, State: assignment.Live, Partitions: unled(partitions)})
	})
	return id
}

// startTerm ends the current term, and begins a new controller epoch.
func (w *world) startTerm(o active.Options) {
	w.endTerm()
	w.assignments.mu.Lock()
	next := *w.assignments.current
	next.Epoch++
	w.assignments.current = &next
	w.assignments.mu.Unlock()
	o.Assignments, o.DirectoryHeartbeats, o.Refuses = w.assignments, w.dirHeartbeats, w.refuses
	ctx, cancel := context.WithCancel(w.ctx)
	made := active.New(o)
	done := make(chan struct{})
	w.mu.Lock()
	w.active, w.options, w.result = made, o, nil
	w.resign = func() { cancel(); <-done }
	w.mu.Unlock()
	w.work.Go(func() {
		defer close(done)
		err := made.Run(ctx)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.result = err
	})
}

func (w *world) endTerm() {
	w.mu.Lock()
	resign := w.resign
	w.mu.Unlock()
	if resign != nil {
		resign()
	}
}

// end stops everything. synctest wants no goroutine to be left.
func (w *world) end() {
	w.endTerm()
	w.mu.Lock()
	started := w.started
	w.mu.Unlock()
	for _, p := range started {
		p.kill()
	}
	w.work.Wait()
}

func (w *world) all() []*process {
	w.mu.Lock()
	defer w.mu.Unlock()
	var all []*process
	for _, p := range w.brokers {
		all = append(all, p)
	}
	slices.SortFunc(all, func(a, b *process) int { return cmp.Compare(a.hello.Node, b.hello.Node) })
	return all
}

func (w *world) broker(id int32) *process {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.brokers[id]
}

func (w *world) present() *active.Controller {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.active
}

func (w *world) outcome() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.result
}

// dying is how long the port of a killed process still accepts connections after its sessions have
// ended: the kernel closes its sockets one after the other.
const dying = 30 * time.Millisecond

func (w *world) refuses(_ context.Context, address string) bool {
	for _, p := range w.all() {
		if p.hello.Peer == address {
			w.mu.Lock()
			defer w.mu.Unlock()
			return p.flags[dead] && time.Since(p.stood) >= dying
		}
	}
	return true
}

// dirHeartbeats simulates the election's listings of the directory heartbeats.
func (w *world) dirHeartbeats() []active.DirectoryHeartbeat {
	all, now := w.all(), time.Now()
	var dirHeartbeats []active.DirectoryHeartbeat
	for _, p := range all {
		othersBeat := slices.ContainsFunc(all, func(other *process) bool { return other != p && other.beats() })
		w.mu.Lock()
		s := active.DirectoryHeartbeat{Node: p.hello.Node, Incarnation: p.hello.Incarnation, Reached: !p.flags[unreached], Changed: now}
		if !p.stood.IsZero() {
			s.Changed, s.Still = p.stood, othersBeat && now.Sub(p.stood) >= 3*time.Second
		}
		if !p.flags[finished] {
			dirHeartbeats = append(dirHeartbeats, s)
		}
		w.mu.Unlock()
	}
	return dirHeartbeats
}

// leaders counts the actual leaderships, and reports whether the assignment agrees.
func (w *world) leaders() (count map[int32]int, agrees bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	count, agrees = map[int32]int{}, true
	for key, row := range rows(w.assignments.Current()) {
		c := w.claims[key]
		if c.holder == nil || c.holder.flags[dead] {
			agrees = false
			continue
		}
		id := c.holder.hello.Node
		count[id]++
		agrees = agrees && row.Assigned == id && row.Leader == id && row.Epoch == c.epoch
	}
	return count, agrees
}

func rows(a *assignment.Assignment) map[assignment.Key]assignment.Partition {
	all := map[assignment.Key]assignment.Partition{}
	eachRow(a, func(key assignment.Key, row assignment.Partition) { all[key] = row })
	return all
}

func eachRow(a *assignment.Assignment, visit func(assignment.Key, assignment.Partition)) {
	for i, row := range a.Slots {
		visit(active.Slot(int32(i)), row)
	}
	for _, t := range a.Topics() {
		for p, row := range t.Partitions {
			visit(assignment.Key{Topic: t.ID, Partition: int32(p)}, row)
		}
	}
}

// settle waits until each partition is led by its assigned broker, and returns how long that took.
func (w *world) settle(within time.Duration) time.Duration {
	w.t.Helper()
	began := time.Now()
	for {
		count, agrees := w.leaders()
		took := time.Since(began)
		if agrees {
			return took
		}
		if took > within {
			w.t.Fatalf("not settled after %v: %v lead, %+v", took, count, w.assignments.Current().Brokers)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func (w *world) state(id int32) assignment.BrokerState {
	b, _ := w.assignments.Current().Broker(id)
	return b.State
}

func (w *world) expectEven() {
	w.t.Helper()
	a := w.assignments.Current()
	counts := map[bool]map[int32]int{true: {}, false: {}} // of slots, and of partitions
	for key, row := range rows(a) {
		counts[key.IsSlot()][row.Leader]++
	}
	for ofSlots, count := range counts {
		least, most := 1<<30, 0
		for _, b := range a.Brokers {
			if b.State == assignment.Alive {
				least, most = min(least, count[b.ID]), max(most, count[b.ID])
			}
		}
		if most-least > 1 {
			w.t.Errorf("brokers are not even (slots: %t): %v", ofSlots, count)
		}
	}
}
