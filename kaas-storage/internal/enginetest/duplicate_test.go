package enginetest_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// attempt describes a batch of producer 7 with two records, of which the second can vary.
type attempt struct {
	sequence    int32
	times       [2]int64
	key, value  []byte
	headers     []batch.Header
	compression batch.Compression
}

func firstAttempt() attempt {
	now := time.Now().UnixMilli()
	return attempt{times: [2]int64{now, now + 1}, key: []byte("k"), value: []byte{}, headers: []batch.Header{{Key: "h", Value: []byte("1")}}}
}

func (a attempt) with(change func(*attempt)) attempt {
	change(&a)
	return a
}

func (a attempt) build(t *testing.T) batch.Batch {
	t.Helper()
	builder := batch.NewBuilder()
	builder.ProducerID = 7
	builder.ProducerEpoch = 0
	builder.BaseSequence = a.sequence
	builder.Compression = a.compression
	builder.Add(a.times[0], []byte("first"), []byte("v"))
	builder.Add(a.times[1], a.key, a.value, a.headers...)
	built, err := builder.Build()
	must.Succeed(t, err)
	return built
}

func sendAndWait(t *testing.T, p *storage.Partition, b batch.Batch) (storage.AppendResult, error) {
	t.Helper()
	ticket, err := p.Append(b, storage.AppendOptions{})
	if err == nil {
		err = ticket.WaitDurable(t.Context())
	}
	return ticket.Result(), err
}

// proof is what can show that a second attempt has the records of the first.
type proof int

const (
	noProof proof = iota
	byOriginal
	byShiftedChecksum // unless the log has replaced the timestamps
	byChecksum
)

type secondAttempt struct {
	change func(*attempt)
	proof  proof
}

func secondAttempts() map[string]secondAttempt {
	return map[string]secondAttempt{
		"same bytes":         {func(*attempt) {}, byChecksum},
		"later":              {func(a *attempt) { a.times = [2]int64{a.times[0] + 300, a.times[1] + 300} }, byShiftedChecksum},
		"other intervals":    {func(a *attempt) { a.times[1] += 300 }, byOriginal},
		"compressed":         {func(a *attempt) { a.compression = batch.Gzip }, byOriginal},
		"other key":          {func(a *attempt) { a.key = []byte("l") }, noProof},
		"other value":        {func(a *attempt) { a.value = []byte("w") }, noProof},
		"tombstone":          {func(a *attempt) { a.value = nil }, noProof},
		"no headers":         {func(a *attempt) { a.headers = nil }, noProof},
		"other header value": {func(a *attempt) { a.headers = []batch.Header{{Key: "h", Value: []byte("2")}} }, noProof},
		"other header split": {func(a *attempt) { a.headers = []batch.Header{{Key: "h1", Value: []byte{}}} }, noProof},
	}
}

// expectSecondAttempts requires a duplicate for each attempt that has at least the given proof, and
// a refusal for all others.
func expectSecondAttempts(t *testing.T, p *storage.Partition, first attempt, least proof) {
	t.Helper()
	end := p.Offsets().LogEnd
	for name, second := range secondAttempts() {
		result, err := sendAndWait(t, p, first.with(second.change).build(t))
		if second.proof >= least && (err != nil || !result.Duplicate || result.BaseOffset != 0) {
			t.Errorf("%s: %+v, %v; want a duplicate", name, result, err)
		}
		if second.proof < least && !errors.Is(err, storage.ErrOutOfOrderSequence) {
			t.Errorf("%s: %+v, %v; want a refusal", name, result, err)
		}
	}
	if now := p.Offsets().LogEnd; now != end {
		t.Errorf("the log has grown from %d to %d", end, now)
	}
	next := first.with(func(a *attempt) { a.sequence = 2 })
	if result := appendDurable(t, p, next.build(t)); result.BaseOffset != end {
		t.Errorf("the next batch is %+v", result)
	}
}

func TestDuplicateHasTheSameRecords(t *testing.T) {
	trim := func(offset int64) func(*bench, *storage.Partition) *storage.Partition {
		return func(b *bench, p *storage.Partition) *storage.Partition {
			_, err := p.DeleteRecords(b.t.Context(), offset)
			must.Succeed(b.t, err)
			must.Succeed(b.t, p.Handover(b.t.Context()))
			return b.take()
		}
	}
	keep := func(_ *bench, p *storage.Partition) *storage.Partition { return p }
	for name, c := range map[string]struct {
		configure func(*storage.Config)
		meanwhile func(*bench, *storage.Partition) *storage.Partition
		least     proof
	}{
		"same leader":                {nil, keep, byOriginal},
		"append time":                {func(c *storage.Config) { c.AppendTime = true }, keep, byOriginal},
		"failover":                   {nil, func(b *bench, _ *storage.Partition) *storage.Partition { return b.take() }, byOriginal},
		"log start within the batch": {nil, trim(1), byOriginal},
		"deleted":                    {nil, trim(2), byShiftedChecksum},
		"deleted, append time":       {func(c *storage.Config) { c.AppendTime = true }, trim(2), byChecksum},
		"manifest without checksums": {nil, func(b *bench, p *storage.Partition) *storage.Partition {
			must.Succeed(b.t, p.Handover(b.t.Context()))
			m := b.storedManifest()
			m.Producers[0].Batches[0].CRC = 0
			dir := b.dir()
			defer dir.Close()
			_, err := m.Write(dir)
			must.Succeed(b.t, err)
			return b.take()
		}, byOriginal},
		"compacted": {func(c *storage.Config) {
			c.Compact = true
			c.SegmentBytes = 14
		}, func(b *bench, p *storage.Partition) *storage.Partition {
			for range 2 {
				builder := batch.NewBuilder()
				builder.Add(time.Now().UnixMilli(), []byte("k"), []byte("newer"))
				newer, err := builder.Build()
				must.Succeed(b.t, err)
				appendDurable(b.t, p, newer)
			}
			must.Succeed(b.t, p.Compact(b.t.Context()))
			return p
		}, byShiftedChecksum},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, vfs.NewMem(16<<20), storage.Options{RetentionInterval: -1, CompactionMemory: 1 << 10})
			if c.configure != nil {
				c.configure(&b.config)
			}
			p := b.take()
			first := firstAttempt()
			appendDurable(t, p, first.build(t))
			expectSecondAttempts(t, c.meanwhile(b, p), first, c.least)
		})
	}
}

func TestDuplicateOfATieredBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		first := firstAttempt()
		f.add(first.build(t))
		f.upload(first.times[0], first.times[0])
		if local := f.Tiers().LocalStart; local < 2 {
			t.Fatalf("the local files begin at %d", local)
		}
		expectSecondAttempts(t, f.Partition, first, byOriginal)
	})
}

// A comparison that fails or hangs is neither an acknowledgement nor a lasting refusal.
func TestDuplicateWhoseOriginalCannotBeRead(t *testing.T) {
	for _, name := range []string{"error", "hang"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFaulty(16 << 20)
				b := newBench(t, f, storage.Options{})
				p := b.take()
				first := firstAttempt()
				appendDurable(t, p, first.build(t))
				release := make(chan struct{})
				defer close(release)
				f.set(func(op vfs.Op) error {
					if op.Kind != vfs.OpReadAt || !strings.HasSuffix(op.Name, ".log") {
						return nil
					}
					if name == "hang" {
						<-release
					}
					return errors.New("unreadable")
				})
				_, err := sendAndWait(t, p, first.with(secondAttempts()["compressed"].change).build(t))
				if err == nil || errors.Is(err, storage.ErrOutOfOrderSequence) {
					t.Errorf("the retry gets %v", err)
				}
			})
		})
	}
}

func TestComparedDuplicateWaitsForItsOriginal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(16 << 20)
		p := newBench(t, f, storage.Options{}).take()
		release := holdSyncs(f)
		first := firstAttempt()
		_, err := p.Append(first.build(t), storage.AppendOptions{})
		must.Succeed(t, err)
		retry, err := p.Append(first.with(secondAttempts()["compressed"].change).build(t), storage.AppendOptions{})
		must.Succeed(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := retry.WaitDurable(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the retry was answered first: %v", err)
		}
		release()
		must.Succeed(t, retry.WaitDurable(t.Context()))
	})
}

func TestBatchOfAnEndedTransactionIsNoDuplicate(t *testing.T) {
	for _, commit := range []bool{false, true} {
		b := newBench(t, vfs.NewMem(16<<20), storage.Options{})
		p := b.take()
		sendTransactional(t, p, 7, 0)
		must.Succeed(t, sendMarker(t, p, 7, commit, 1).WaitDurable(t.Context()))
		p = b.take()
		repeat := func() {
			t.Helper()
			verified, _ := p.Verify(7, 0)
			_, err := p.Append(storagetest.Transactional(t, 7, 0, 0, 1), storage.AppendOptions{Verified: verified})
			if !errors.Is(err, storage.ErrOutOfOrderSequence) {
				t.Errorf("commit %t: the repeated batch gets %v", commit, err)
			}
		}
		repeat()
		must.Succeed(t, sendTransactional(t, p, 7, 1).WaitDurable(t.Context()))
		repeat()
		if state, _ := p.Producer(7); state.TransactionStart != 2 {
			t.Errorf("commit %t: a late copy has ended the next transaction: %+v", commit, state)
		}
	}
}
