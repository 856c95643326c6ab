package coordinator_test

import (
	"context"
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

func withTransactionsV2() coordinator.Features { return coordinator.Features{TransactionsV2: true} }

// addV2 adds a partition to transaction "tx" as a Produce request does.
func (p *process) addV2(producer coordinator.Producer, at coordinator.TransactionPartition) error {
	_, err := p.AddPartitionsV2(context.Background(), "tx", producer, []coordinator.TransactionPartition{at})
	return err
}

// stageV2 stages an offset of group "g" in transaction "tx", and adds the group.
func (p *process) stageV2(producer coordinator.Producer, n int64) error {
	results, err := p.StageOffsets(context.Background(), "g", coordinator.StageRequest{
		TransactionalID: "tx", Producer: producer, Identity: standalone(), Offsets: []coordinator.CommitOffset{commitOf("in", 0, n)}, AddGroup: true,
	})
	if err != nil {
		return err
	}
	return results[0]
}

func (p *process) endV2(producer coordinator.Producer, commit bool) coordinator.Producer {
	p.t.Helper()
	next, err := p.EndTransactionV2(context.Background(), "tx", producer, commit)
	must.Succeed(p.t, err)
	return next
}

// switchboardV2 is a switchboard whose processes know the second protocol.
type switchboardV2 struct{ *switchboard }

func (s switchboardV2) AddToTransaction(ctx context.Context, v coordinator.Verification) (openAt int64, err error) {
	err = s.ask(ctx, func(p *process) (err error) {
		openAt, err = p.AddToTransaction(ctx, v)
		return err
	})
	return openAt, err
}

func newSeveralV2(t *testing.T) *several {
	s := newSeveral(t)
	s.options.Peers, s.options.Features = switchboardV2{s.lines}, withTransactionsV2
	return s
}

// Each transaction begins while the markers of the last one are still on their way.
func TestTransactionsV2BackToBack(t *testing.T) {
	for name, skip := range map[string]bool{"with verification": false, "without verification": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSeveralV2(t)
				s.options.Transactions.SkipVerification = skip
				transactions, groups := s.start("tx"), s.start("g")
				s.lines.setBefore(func(context.Context) error { time.Sleep(10 * time.Millisecond); return nil })
				producer, in := transactions.register("tx"), partitionOf("t", 0)
				for n, commit := range []bool{true, false, true, false} {
					must.Succeed(t, groups.stageV2(producer, int64(n)))
					must.Succeed(t, groups.addV2(producer, in))
					producer = transactions.endV2(producer, commit)
				}
				time.Sleep(time.Second)
				late := coordinator.Producer{ID: producer.ID, Epoch: producer.Epoch - 1}
				wants(t, groups.stageV2(late, 9), coordinator.ErrInvalidProducerEpoch)
				wants(t, groups.addV2(late, in), coordinator.ErrProducerFenced)
				if got := groups.fetch("g", at("in", 0)).Offset; got != 2 || s.parts.outcomes(in) != "CACA" {
					t.Errorf("offset %d, markers %s", got, s.parts.outcomes(in))
				}
				for n, m := range s.parts.at(in) {
					if int(m.ProducerEpoch) != n+1 {
						t.Errorf("marker %d has epoch %d", n, m.ProducerEpoch)
					}
				}
			})
		})
	}
}

func TestAnAddSeparatesEarlierMarkersFromLaterOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeveralV2(t)
		p := s.start("tx")
		producer, in := p.register("tx"), partitionOf("t", 0)
		must.Succeed(t, p.addV2(producer, in))
		producer = p.endV2(producer, true)
		openAt, err := p.AddPartitionsV2(t.Context(), "tx", producer, []coordinator.TransactionPartition{in})
		must.Succeed(t, err)
		p.endV2(producer, true)
		synctest.Wait()
		if m := s.parts.at(in); m[0].Identity >= openAt || m[1].Identity < openAt {
			t.Errorf("open at %d, markers %+v", openAt, m)
		}
	})
}

// Offsets whose transaction ends between the add and the append would never get a marker.
func TestAMarkerVoidsAnAdd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeveralV2(t)
		transactions, groups := s.start("tx"), s.start("g")
		producer := transactions.register("tx")
		var ended atomic.Bool
		s.lines.after = func() {
			if !ended.Swap(true) {
				transactions.endV2(producer, false)
				synctest.Wait()
			}
		}
		wants(t, groups.stageV2(producer, 1), coordinator.ErrInvalidTransactionState)
	})
}

func TestPeersThatCannotAdd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeveral(t)
		s.options.Features = withTransactionsV2
		transactions, groups := s.start("tx"), s.start("g")
		producer := transactions.register("tx")
		wants(t, groups.addV2(producer, partitionOf("t", 0)), coordinator.ErrNotCoordinator)
		wants(t, groups.stageV2(producer, 1), group.ErrNotAvailable)
	})
}

func TestMarkersThatHangRefuseAnAdd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeveralV2(t)
		p := s.start("tx", "g")
		producer, in := p.register("tx"), partitionOf("t", 0)
		must.Succeed(t, p.addV2(producer, in))
		s.parts.setBefore(isUnreachable)
		producer = p.endV2(producer, true)
		wants(t, p.addV2(producer, in), coordinator.ErrConcurrentTransactions)
		wants(t, p.stageV2(producer, 1), coordinator.ErrConcurrentTransactions)
		_, err := p.EndTransactionV2(t.Context(), "tx", producer, false)
		wants(t, err, coordinator.ErrConcurrentTransactions)
		s.parts.setBefore(nil)
		time.Sleep(10 * time.Second)
		must.Succeed(t, p.addV2(producer, in))
	})
}

func TestTransactionsV2AreDisabledUnderAProducer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var enabled atomic.Bool
		s := newSeveralV2(t)
		s.options.Features = func() coordinator.Features { return coordinator.Features{TransactionsV2: enabled.Load()} }
		p := s.start("tx")
		producer, in := p.register("tx"), partitionOf("t", 0)
		wants(t, p.addV2(producer, in), coordinator.ErrFeatureDisabled)
		_, err := p.EndTransactionV2(t.Context(), "tx", producer, false)
		wants(t, err, coordinator.ErrFeatureDisabled)

		enabled.Store(true)
		must.Succeed(t, p.addV2(producer, in))
		s.parts.setBefore(isUnreachable)
		producer = p.endV2(producer, true)
		enabled.Store(false)
		s.parts.setBefore(nil)
		time.Sleep(10 * time.Second)
		must.Succeed(t, p.addV2(producer, in))
		p.endV2(producer, true)
		time.Sleep(10 * time.Second)
		wants(t, p.addV2(p.register("tx"), in), coordinator.ErrFeatureDisabled)
		if s.parts.outcomes(in) != "CC" {
			t.Errorf("markers %s", s.parts.outcomes(in))
		}
	})
}

func TestARepeatedAddAppendsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSeveralV2(t)
		p := s.start("tx")
		producer := p.register("tx")
		add := func(partition int32) int64 {
			openAt, err := p.AddPartitionsV2(t.Context(), "tx", producer, []coordinator.TransactionPartition{partitionOf("t", partition)})
			must.Succeed(t, err)
			return openAt
		}
		first, again := add(0), add(0)
		p.stop()
		p = s.start("tx")
		if replayed, other := add(0), add(1); again != first || replayed != first || other != first+1 {
			t.Errorf("added at %d, %d and %d, another partition at %d", first, again, replayed, other)
		}
	})
}

// A predecessor that recovered from the abort could keep its successor from ever registering.
func TestASuccessorFencesBeforeItIsRegistered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newSeveralV2(t).start("tx")
		zombie := p.register("tx")
		must.Succeed(t, p.addV2(zombie, partitionOf("t", 0)))
		_, err := p.InitProducerID(t.Context(), "tx", coordinator.InitProducer{Timeout: time.Minute, Producer: txn.NoProducer()})
		wants(t, err, coordinator.ErrConcurrentTransactions)
		synctest.Wait()

		_, err = p.EndTransactionV2(t.Context(), "tx", zombie, false)
		wants(t, err, coordinator.ErrProducerFenced)
		_, err = p.InitProducerID(t.Context(), "tx", coordinator.InitProducer{Timeout: time.Minute, Producer: zombie})
		wants(t, err, coordinator.ErrProducerFenced)
	})
}

func TestTransactionsV2RunOutOfEpochs(t *testing.T) {
	testtier.Change(t)
	synctest.Test(t, func(t *testing.T) {
		s := newSeveralV2(t)
		p := s.start("tx")
		old, in := p.register("tx"), partitionOf("t", 0)
		for old.Epoch < math.MaxInt16-1 {
			old = p.endV2(old, false)
		}
		must.Succeed(t, p.addV2(old, in))
		fresh := p.endV2(old, true)
		if m := s.parts.at(in); fresh.ID == old.ID || fresh.Epoch != 0 || len(m) != 1 || m[0].ProducerID != old.ID || m[0].ProducerEpoch != math.MaxInt16 {
			t.Errorf("%+v became %+v, markers %+v", old, fresh, m)
		}
		p.stop()
		p = s.start("tx")
		if again := p.endV2(old, true); again != fresh || p.state("tx").State != txn.CompleteCommit {
			t.Errorf("the next leader answers %+v, want %+v", again, fresh)
		}
		must.Succeed(t, p.addV2(fresh, in))
	})
}
