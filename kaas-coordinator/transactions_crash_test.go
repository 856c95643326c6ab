package coordinator_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// attempts are what became of the transactions of one producer: C or A where that was acknowledged,
// ? where it was asked for, and - where it was not.
type attempts struct {
	producer *coordinator.Producer
	outcomes string
	trimmed  bool
}

// shared is in every transaction, own(n) in the nth only.
var shared = partitionOf("shared", 0)

func own(n int) coordinator.TransactionPartition { return partitionOf("own", int32(n)) }

// bulk is metadata that lets the log grow past what is worth trimming.
var bulk = strings.Repeat("m", 1200<<10)

// populate adds the partitions and the offset of the nth transaction, and reports whether it could.
func populate(p *process, producer coordinator.Producer, n int, v2 bool) bool {
	if v2 {
		return p.addV2(producer, shared) == nil && p.addV2(producer, own(n)) == nil && p.stageV2(producer, int64(n)) == nil
	}
	ctx := context.Background()
	return p.AddPartitions(ctx, "tx", producer, []coordinator.TransactionPartition{shared}) == nil &&
		p.AddPartitions(ctx, "tx", producer, []coordinator.TransactionPartition{own(n)}) == nil &&
		p.AddOffsets(ctx, "tx", producer, "g") == nil &&
		p.stageAs("tx", "g", producer, commitOf("in", 0, int64(n))) == nil
}

// decide ends a transaction, updates the producer, and reports whether it could.
func decide(p *process, producer *coordinator.Producer, commit, v2 bool) bool {
	if !v2 {
		return p.EndTransaction(context.Background(), "tx", *producer, commit) == nil
	}
	next, err := p.EndTransactionV2(context.Background(), "tx", *producer, commit)
	if err == nil {
		*producer = next
	}
	return err == nil
}

// transact runs transactions until one fails: commits and aborts in turn, each with an offset of
// group "g", the third with a trim of both slots between its decision and its markers. Each
// character of protocols is the protocol of one transaction, 1 or 2.
func transact(p *process, parts *participants, protocols string) (done attempts) {
	ctx := context.Background()
	defer parts.setBefore(nil)
	producer, err := p.InitProducerID(ctx, "tx", newProducerInit())
	if err != nil {
		return done
	}
	done.producer = &producer
	note := func(outcome string) { done.outcomes = done.outcomes[:len(done.outcomes)-1] + outcome }
	for n, protocol := range protocols {
		done.outcomes += "-"
		if !populate(p, producer, n, protocol == '2') {
			return done
		}
		if n == 2 {
			parts.setBefore(isUnreachable)
		}
		commit := n%2 == 0
		note("?")
		if !decide(p, &producer, commit, protocol == '2') {
			return done
		}
		note(map[bool]string{true: "C", false: "A"}[commit])
		if n == 2 {
			synctest.Wait()
			if !trimBoth(p) {
				return done
			}
			done.trimmed = true
			parts.setBefore(nil)
		}
		time.Sleep(10 * time.Second)
	}
	return done
}

// trimBoth makes both slots trim themselves, and reports whether they did.
func trimBoth(p *process) bool {
	for _, id := range []string{inSlotOf("tx"), inSlotOf("g")} {
		large := commitOf("large", 0, 1)
		large.Metadata = bulk
		if p.commit(id, large) != nil || p.commit(id, commitOf("large", 0, 2)) != nil {
			return false
		}
	}
	synctest.Wait()
	return p.taken[slot.Of("tx", slot.DefaultCount)].Offsets().LogStart > 0 && p.taken[slot.Of("g", slot.DefaultCount)].Offsets().LogStart > 0
}

// hold checks that everything is decided, the same everywhere, and as it was acknowledged.
func (done attempts) hold(t *testing.T, step int64, p *process, parts *participants) {
	t.Helper()
	ctx := context.Background()
	var all string
	last := int64(-1)
	for n, reported := range done.outcomes {
		got := parts.outcomes(own(n))
		if len(got) > 1 || (strings.ContainsRune("CA", reported) && got != string(reported)) || (reported == '-' && got == "C") {
			t.Errorf("step %d: transaction %d has markers %q, acknowledged was %c", step, n, got, reported)
		}
		if got == "C" {
			last = int64(n)
		}
		all += got
	}
	// The last one may have come as far as the first partition only.
	if got := parts.outcomes(shared); got != all && got != all+"A" {
		t.Errorf("step %d: shared partition has markers %q, the others %q", step, got, all)
	}
	fetched, err := p.Fetch(ctx, "g", coordinator.FetchRequest{RequireStable: true, Partitions: []offset.Partition{at("in", 0)}})
	if err != nil || fetched[0].Err != nil || fetched[0].Offset != last {
		t.Errorf("step %d: group is at %+v, %v, want %d", step, fetched, err, last)
	}
	for _, l := range p.list(coordinator.TransactionFilter{}).Transactions {
		if !l.State.IsIdle() {
			t.Errorf("step %d: %s is %v", step, l.ID, l.State)
		}
	}
	// Life goes on: with the same producer id, if a client has received it.
	producer, err := p.InitProducerID(ctx, "tx", newProducerInit())
	if err != nil || (done.producer != nil && (producer.ID != done.producer.ID || producer.Epoch <= done.producer.Epoch)) {
		t.Errorf("step %d: producer %+v becomes %+v, %v", step, done.producer, producer, err)
	}
	p.begin("tx", "g", producer, shared)
	must.Succeed(t, p.stageAs("tx", "g", producer, commitOf("in", 0, 100)))
	must.Succeed(t, p.EndTransaction(ctx, "tx", producer, true))
	synctest.Wait()
	if p.state("tx").State != txn.CompleteCommit || p.fetch("g", at("in", 0)).Offset != 100 {
		t.Errorf("step %d: the next transaction is %v", step, p.state("tx").State)
	}
}

// TestTransactionsCrashAtEveryCall ends the power at each call to the file system, through
// registration, decision, delivery, completion and trimming, and looks at what a later coordinator
// makes of it. Without TIER=nightly it tries a sample of the calls.
func TestTransactionsCrashAtEveryCall(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	for name, survive := range map[string]func(crash *faultfs.Crash, step int64) faultfs.Choice{
		"nothing survives":    func(*faultfs.Crash, int64) faultfs.Choice { return faultfs.SurviveNone },
		"everything survives": func(*faultfs.Crash, int64) faultfs.Choice { return faultfs.SurviveAll },
		"one change survives": func(crash *faultfs.Crash, step int64) faultfs.Choice {
			return faultfs.SurviveOnly(int(step) % max(len(crash.Pending()), 1))
		},
		"some survive":        func(_ *faultfs.Crash, step int64) faultfs.Choice { return faultfs.SurviveSeeded(uint64(step)) },
		"some others survive": func(_ *faultfs.Crash, step int64) faultfs.Choice { return faultfs.SurviveSeeded(uint64(step) << 32) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			prepared := faultfs.NewCrash(64 << 20)
			prepare(t, prepared)
			stride := int64(10)
			switch {
			case testtier.Long():
				stride = 1
			case testtier.Short():
				stride = 34
			}
			for i, protocols := range []string{"11111", "22212"} {
				step := 1 + int64(i)*(stride/2)
				for !crashTransactions(t, prepared, step, protocols, survive) && !t.Failed() {
					step += stride
				}
				t.Logf("protocols %s: fewer than %d calls", protocols, step)
			}
		})
	}
}

// crashTransactions ends the power at one call, and reports that there are fewer.
func crashTransactions(t *testing.T, prepared *faultfs.Crash, step int64, protocols string, survive func(crash *faultfs.Crash, step int64) faultfs.Choice) (ended bool) {
	ids := []string{"tx", "g"}
	synctest.Test(t, func(t *testing.T) {
		crash := prepared.PowerCut(faultfs.SurviveAll)
		fuse := newFuse(step, errors.New("power cut"))
		options, parts := transactional()
		options.Offsets.MaxMetadata, options.Features = len(bulk), withTransactionsV2
		p := begin(t, faultfs.NewFault(crash, fuse.hook), options, ids...)
		synctest.Wait()
		done := transact(p, parts, protocols)
		after := crash.PowerCut(survive(crash, step))
		p.stop()
		second := start(t, after, options, ids...)
		time.Sleep(2 * time.Minute) // whatever is open times out
		done.hold(t, step, second, parts)
		ended = !fuse.blown()
		if ended && (done.outcomes != "CACAC" || !done.trimmed) {
			t.Errorf("without a crash only %+v was done", done)
		}
	})
	return ended
}
