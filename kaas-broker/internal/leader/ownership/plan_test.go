package ownership_test

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var errNotAssigned = errors.New("another broker shall lead it by now")

// plan assigns partitions to this broker as the test says.
type plan struct {
	mu         sync.Mutex
	mine       map[assignment.Key]bool
	epoch      int32 // of the current leader, as far as is known
	refused    bool  // by CheckAssigned
	moved      bool  // CheckAssigned finds out that another broker shall lead by now
	vacated    []assignment.Key
	handover   time.Duration   // how long Vacate takes
	leaderless bool            // Vacate finds no leader to ask
	loads      map[int32]int64 // by partition number
	watchers   []chan<- struct{}
	changed    []uuid.UUID // by assign, since the last TakeChanges
	lookups    int         // calls of Shall
}

func (p *plan) Shall(k assignment.Key) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lookups++
	return p.mine[k]
}

func (p *plan) Epoch(assignment.Key) int32 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.epoch
}

func (p *plan) Load(k assignment.Key) int64 { return p.loads[k.Partition] }

func (*plan) Outdated(assignment.Key, int32) bool { return false }

func (p *plan) TakeChanges() (topics []uuid.UUID, all bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	topics, p.changed = p.changed, nil
	return topics, false
}

func (p *plan) Watch(ch chan<- struct{}) (stop func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchers = append(p.watchers, ch)
	return func() {}
}

func (p *plan) Vacate(_ context.Context, k assignment.Key) bool {
	time.Sleep(p.handover)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.vacated = append(p.vacated, k)
	return !p.leaderless
}

func (p *plan) CheckAssigned(assignment.Key) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.moved {
		p.mine = map[assignment.Key]bool{}
	}
	if p.refused || p.moved {
		return errNotAssigned
	}
	return nil
}

func (p *plan) AwaitLeader(context.Context, assignment.Key) error { return nil }

// assign changes who shall lead a partition, and returns when the manager has acted on it.
func (p *plan) assign(k assignment.Key, mine bool) {
	p.mu.Lock()
	p.mine[k] = mine
	p.changed = append(p.changed, k.Topic)
	for _, ch := range p.watchers {
		select {
		case ch <- struct{}{}:
		default:
		}
	}
	p.mu.Unlock()
	synctest.Wait()
}

func key(topic *catalog.Topic, partition int32) assignment.Key {
	return assignment.Key{Topic: topic.ID, Partition: partition}
}

func planned(t *testing.T, test func(b *bench, p *plan)) {
	t.Helper()
	p := &plan{mine: map[assignment.Key]bool{}}
	bubble(t, ownership.Options{Plan: p}, func(b *bench) { test(b, p) })
}

func TestOnlyAssignedPartitionsAreTaken(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topic := b.publish("events", 2)
		p.assign(key(topic, 1), true)
		b.expect(topic, 0, ownership.ErrElsewhere)
		b.led(topic, 1)
		if led := b.Led(); len(led) != 1 || led[0].Key != key(topic, 1) {
			b.t.Errorf("led %v, want partition 1 alone", led)
		}
		if len(p.vacated) != 1 || p.vacated[0] != key(topic, 1) {
			b.t.Errorf("others were asked to hand over %v, want partition 1 alone", p.vacated)
		}
	})
}

// A partition without a writer is worse than one on the wrong broker.
func TestLeaderServesUntilItIsAskedToRelease(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topic := b.publish("events", 1)
		p.assign(key(topic, 0), true)
		led := b.led(topic, 0)
		p.assign(key(topic, 0), false)
		must.Succeed(b.t, write(b.t, b.led(topic, 0)))

		// A late request names a leadership that has ended.
		if err := b.Release(b.t.Context(), key(topic, 0), led.Epoch()-1); !errors.Is(err, ownership.ErrElsewhere) {
			b.t.Errorf("release of an older epoch: %v", err)
		}
		must.Succeed(b.t, write(b.t, b.led(topic, 0)))

		must.Succeed(b.t, b.Release(b.t.Context(), key(topic, 0), led.Epoch()))
		b.expect(topic, 0, ownership.ErrElsewhere)
		if epoch, leads := b.Own(key(topic, 0)); leads {
			b.t.Errorf("leads at epoch %d behind its release", epoch)
		}
		next := b.steal(topic, 0)
		if at := next.Offsets().HighWatermark; at != 2 {
			b.t.Errorf("the next leader begins at %d, want 2", at)
		}
		next.Abandon()
		<-next.Closed()
	})
}

func TestReleaseWaitsForTheAssignment(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topic := b.publish("events", 1)
		p.assign(key(topic, 0), true)
		led := b.led(topic, 0)
		ctx, cancel := context.WithTimeout(b.t.Context(), time.Second)
		defer cancel()
		if err := b.Release(ctx, key(topic, 0), led.Epoch()); !errors.Is(err, context.DeadlineExceeded) {
			b.t.Fatalf("release without a new assignment: %v", err)
		}

		released := make(chan error, 1)
		go func() { released <- b.Release(b.t.Context(), key(topic, 0), led.Epoch()) }()
		synctest.Wait()
		must.Succeed(b.t, write(b.t, led))
		p.assign(key(topic, 0), false)
		must.Succeed(b.t, <-released)
		next := b.steal(topic, 0)
		b.expect(topic, 0, ownership.ErrElsewhere)
		must.Succeed(b.t, write(b.t, next))
		next.Abandon()
		<-next.Closed()
	})
}

func TestFencedLeaderDoesNotTakeBackWhatIsElsewhere(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topic := b.publish("events", 1)
		p.assign(key(topic, 0), true)
		old := b.led(topic, 0)
		p.assign(key(topic, 0), false)
		next := b.steal(topic, 0)
		if err := write(b.t, old); !errors.Is(err, storage.ErrFenced) {
			b.t.Fatalf("write of a fenced leader: %v", err)
		}
		b.expect(topic, 0, ownership.ErrElsewhere)
		must.Succeed(b.t, write(b.t, next))
		next.Abandon()
		<-next.Closed()
	})
}

// No client writes to a partition that another broker has taken: its leader hears of it from the
// plan.
func TestQuietPartitionIsLeftToItsNewLeader(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topic := b.publish("events", 1)
		p.assign(key(topic, 0), true)
		b.led(topic, 0)
		next := b.steal(topic, 0)
		p.mu.Lock()
		p.epoch = int32(next.Epoch())
		p.mu.Unlock()
		p.assign(key(topic, 0), false)
		b.expect(topic, 0, ownership.ErrElsewhere)
		if led := b.Led(); len(led) > 0 {
			b.t.Errorf("still leads %v", led)
		}
		next.Abandon()
		<-next.Closed()
	})
}

// While a volume hangs its broker hears of each partition that others take from it.
func TestDoubtsDoNotPileUpWhileAVolumeHangs(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topic := b.publish("events", 1)
		p.assign(key(topic, 0), true)
		b.led(topic, 0)
		next := b.steal(topic, 0)
		hangs := make(chan struct{})
		b.onFile(func(vfs.Op) error { <-hangs; return nil })
		p.mu.Lock()
		p.epoch = int32(next.Epoch())
		p.mu.Unlock()
		p.assign(key(topic, 0), false)
		first := runtime.NumGoroutine()
		for range 100 {
			p.assign(key(topic, 0), false)
		}
		if more := runtime.NumGoroutine() - first; more > 10 {
			b.t.Errorf("%d goroutines more for one partition", more)
		}
		close(hangs)
		b.expect(topic, 0, ownership.ErrElsewhere)
		next.Abandon()
		<-next.Closed()
	})
}

// It is nothing to warn of, and nothing to try again.
func TestPartitionThatMovesOnDuringItsTakeover(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topic := b.publish("events", 1)
		p.moved = true
		p.assign(key(topic, 0), true)
		b.expect(topic, 0, ownership.ErrElsewhere)
		if failed := b.Health().Failed; len(failed) > 0 {
			b.t.Errorf("failed: %v", failed)
		}
	})
}

func TestTakeoverWithoutAssignmentChangesNothing(t *testing.T) {
	planned(t, func(b *bench, p *plan) {
		topic := b.publish("events", 1)
		other := b.steal(topic, 0)
		p.refused = true
		p.assign(key(topic, 0), true)
		b.expect(topic, 0, errNotAssigned)
		must.Succeed(b.t, write(b.t, other))
		p.assign(key(topic, 0), false)
		b.expect(topic, 0, ownership.ErrElsewhere)
		other.Abandon()
		<-other.Closed()
	})
}
