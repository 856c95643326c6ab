package coordinator_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// switchboard lets processes reach the leader of a slot.
type switchboard struct {
	mu        sync.Mutex
	processes []*process
	// before is asked first; an error fails the call. It may block until ctx ends.
	before func(ctx context.Context) error
	after  func() // is called when the answer is made, before it arrives
}

func (s *switchboard) add(p *process) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.processes = append(s.processes, p)
}

func (s *switchboard) setBefore(before func(context.Context) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.before = before
}

// ask calls the newest process that knows more than that it does not lead the slot.
func (s *switchboard) ask(ctx context.Context, call func(*process) error) error {
	s.mu.Lock()
	processes, before, after := slices.Clone(s.processes), s.before, s.after
	s.mu.Unlock()
	if before != nil {
		if err := before(ctx); err != nil {
			return err
		}
	}
	err := coordinator.ErrNotCoordinator
	for _, p := range slices.Backward(processes) {
		if err = call(p); !errors.Is(err, coordinator.ErrNotCoordinator) {
			break
		}
	}
	if after != nil {
		after()
	}
	return err
}

func (s *switchboard) MarkOffsets(ctx context.Context, number int, m coordinator.Marker) error {
	return s.ask(ctx, func(p *process) error { return p.MarkOffsets(ctx, number, m) })
}

func (s *switchboard) VerifyTransaction(ctx context.Context, v coordinator.Verification) (results []error, err error) {
	err = s.ask(ctx, func(p *process) (err error) {
		results, err = p.VerifyTransaction(ctx, v)
		return err
	})
	return results, err
}

func (s *switchboard) ForgetTopic(ctx context.Context, numbers []int, topic string, id uuid.UUID) error {
	var errs []error
	for _, number := range numbers {
		errs = append(errs, s.ask(ctx, func(p *process) error { return p.ForgetTopic(ctx, []int{number}, topic, id) }))
	}
	return errors.Join(errs...)
}

// several are processes that share one directory.
type several struct {
	t          *testing.T
	filesystem vfs.FS
	options    coordinator.Options
	parts      *participants
	lines      *switchboard
}

func newSeveral(t *testing.T) *several {
	if slot.Of("tx", slot.DefaultCount) == slot.Of("g", slot.DefaultCount) {
		t.Fatal("the group must be of another slot")
	}
	s := &several{t: t, filesystem: prepared(t), lines: &switchboard{}}
	s.options, s.parts = transactional()
	s.options.Peers = s.lines
	return s
}

// start starts one that leads the slots of these ids. Their previous leader learns of it later.
func (s *several) start(ids ...string) *process {
	p := start(s.t, s.filesystem, s.options, ids...)
	s.lines.add(p)
	return p
}

// A transaction, the group whose offsets it commits and the producer's partitions may each be led
// by another process.
func TestTransactionOverTwoCoordinators(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeveral(t)
		transactions, groups := s.start("tx"), s.start("g")
		ctx := context.Background()
		producer := transactions.register("tx")
		in := partitionOf("t", 0)
		for n, commit := range []bool{true, false, true} {
			transactions.begin("tx", "", producer, in)
			wants(t, groups.stageAs("tx", "g", producer, commitOf("in", 0, int64(n))), coordinator.ErrInvalidTransactionState)
			must.Succeed(t, transactions.AddOffsets(ctx, "tx", producer, "g"))
			must.Succeed(t, groups.stageAs("tx", "g", producer, commitOf("in", 0, int64(n))))
			results, err := groups.VerifyPartitions(ctx, "tx", producer, []coordinator.TransactionPartition{in, partitionOf("t", 1)})
			must.Succeed(t, err)
			must.Succeed(t, results[0])
			wants(t, results[1], coordinator.ErrInvalidTransactionState)
			must.Succeed(t, transactions.EndTransaction(ctx, "tx", producer, commit))
			synctest.Wait()
		}
		if got := groups.fetch("g", at("in", 0)).Offset; got != 2 || s.parts.outcomes(in) != "CAC" {
			t.Errorf("offset %d, markers %s", got, s.parts.outcomes(in))
		}
		// What the other coordinator refuses is refused as if it were here.
		transactions.register("tx")
		wants(t, groups.stageAs("tx", "g", producer, commitOf("in", 0, 9)), coordinator.ErrInvalidProducerEpoch)
		_, err := groups.VerifyPartitions(ctx, "tx", producer, nil)
		wants(t, err, coordinator.ErrProducerFenced)
		_, err = groups.VerifyPartitions(ctx, "tx", coordinator.Producer{ID: 99}, nil)
		wants(t, err, coordinator.ErrInvalidProducerIDMapping)
	})
}

// A peer that does not answer is waited for ten seconds, and then the client shall try again.
func TestVerificationByASilentPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeveral(t)
		transactions, groups := s.start("tx"), s.start("g")
		producer := transactions.register("tx")
		transactions.begin("tx", "g", producer, partitionOf("t", 0))
		for name, before := range map[string]func(context.Context) error{
			"silent":      func(ctx context.Context) error { <-ctx.Done(); return context.Cause(ctx) },
			"unreachable": func(context.Context) error { return errUnreachable },
		} {
			s.lines.setBefore(before)
			began := time.Now()
			err := groups.stageAs("tx", "g", producer, commitOf("in", 0, 1))
			wants(t, err, group.ErrNotAvailable)
			_, err = groups.VerifyPartitions(context.Background(), "tx", producer, nil)
			wants(t, err, coordinator.ErrNotCoordinator)
			if took := time.Since(began); took != map[string]time.Duration{"silent": 20 * time.Second}[name] {
				t.Errorf("%s: two questions took %v", name, took)
			}
		}
		s.lines.setBefore(func(ctx context.Context) error { <-ctx.Done(); return context.Cause(ctx) })
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Millisecond)
		defer cancel()
		_, err := groups.VerifyPartitions(ctx, "tx", producer, nil)
		if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, coordinator.ErrNotCoordinator) {
			t.Errorf("the caller's own timeout ended with %v", err)
		}
		s.lines.setBefore(nil)
		must.Succeed(t, groups.stageAs("tx", "g", producer, commitOf("in", 0, 1)))
	})
}

// The answer of a peer is overtaken by the marker that ends the transaction: offsets staged now
// would never be committed or aborted.
func TestMarkerOvertakesTheAnswerOfAPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeveral(t)
		transactions, groups := s.start("tx"), s.start("g")
		producer := transactions.register("tx")
		transactions.begin("tx", "g", producer, partitionOf("t", 0))
		s.lines.after = func() {
			s.lines.mu.Lock()
			s.lines.after = nil
			s.lines.mu.Unlock()
			must.Succeed(t, transactions.EndTransaction(context.Background(), "tx", producer, true))
			synctest.Wait()
		}
		wants(t, groups.stageAs("tx", "g", producer, commitOf("in", 0, 1)), coordinator.ErrInvalidTransactionState)
		if got := groups.fetch("g", at("in", 0)); got.Offset != -1 || transactions.state("tx").State != txn.CompleteCommit {
			t.Errorf("offset %d, transaction %v", got.Offset, transactions.state("tx").State)
		}
	})
}

// The group's slot moves while a transaction is open, and the transaction's slot when it is
// decided: the markers find the new leaders.
func TestSlotsMoveDuringATransaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeveral(t)
		transactions, groups := s.start("tx"), s.start("g")
		ctx := context.Background()
		producer := transactions.register("tx")
		transactions.begin("tx", "g", producer, partitionOf("t", 0))
		must.Succeed(t, groups.stageAs("tx", "g", producer, commitOf("in", 0, 1)))
		groups.stop()
		moved := s.start("g")
		must.Succeed(t, moved.stageAs("tx", "g", producer, commitOf("in", 1, 2)))
		s.lines.setBefore(func(context.Context) error { return errUnreachable })
		must.Succeed(t, transactions.EndTransaction(ctx, "tx", producer, true))
		synctest.Wait()
		if got := transactions.state("tx").State; got != txn.PrepareCommit {
			t.Errorf("without a marker in the group it is %v", got)
		}
		next := s.start("tx") // the first one does not know
		s.lines.setBefore(nil)
		time.Sleep(10 * time.Second)
		if got := next.state("tx").State; got != txn.CompleteCommit || moved.fetch("g", at("in", 0)).Offset != 1 || moved.fetch("g", at("in", 1)).Offset != 2 {
			t.Errorf("after the moves it is %v", got)
		}
		if markers := s.parts.at(partitionOf("t", 0)); len(markers) != 1 {
			t.Errorf("markers %+v", markers)
		}
	})
}

// A deleted topic is forgotten when every slot has forgotten it, and a leader that was replaced
// does not speak for its successor.
func TestForgetTopicEverywhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeveral(t)
		rest := slices.DeleteFunc(everySlot(), func(id string) bool {
			return slot.Of(id, slot.DefaultCount) == slot.Of("g", slot.DefaultCount)
		})
		others, first := s.start(rest...), s.start("g")
		ctx := context.Background()
		id := uuid.New()
		offset := commitOf("t", 0, 1)
		offset.TopicID = id
		second := s.start("g")
		must.Succeed(t, second.commit("g", offset))
		must.Succeed(t, others.commit(rest[0], offset))
		time.Sleep(time.Second)
		wants(t, first.ForgetTopic(ctx, []int{slot.Of("g", slot.DefaultCount)}, "t", id), coordinator.ErrNotCoordinator)
		s.lines.setBefore(func(context.Context) error { return errUnreachable })
		wants(t, others.DeleteTopic(ctx, "t", id), errUnreachable)
		if second.fetch("g", at("t", 0)).Offset != 1 {
			t.Error("the offset is gone without anybody having been asked")
		}
		s.lines.setBefore(nil)
		must.Succeed(t, others.DeleteTopic(ctx, "t", id))
		if second.fetch("g", at("t", 0)).Offset != -1 || others.fetch(rest[0], at("t", 0)).Offset != -1 {
			t.Error("offsets are left")
		}
		second.stop()
		wants(t, others.DeleteTopic(ctx, "t", id), coordinator.ErrNotCoordinator)
	})
}

// everySlot returns an id of each slot.
func everySlot() []string {
	ids := make([]string, slot.DefaultCount)
	for number := range ids {
		ids[number] = idOf(number)
	}
	return ids
}

// idOf returns an id of the slot with this number.
func idOf(number int) string {
	for n := 0; ; n++ {
		if id := "id" + string(rune('a'+n)); slot.Of(id, slot.DefaultCount) == number {
			return id
		}
	}
}
