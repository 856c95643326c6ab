package enginetest_test

import (
	"bytes"
	"crypto/md5"
	"errors"
	"io"
	"math"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func lastMonth() int64 { return time.Now().Add(-30 * day).UnixMilli() }

// result is a record of the open transaction of producer 1. All results have the same key.
func result(t *testing.T, sequence int32, timestamp int64) batch.Batch {
	t.Helper()
	return resultOf(t, 1, sequence, timestamp)
}

func resultOf(t *testing.T, producer int64, sequence int32, timestamp int64) batch.Batch {
	t.Helper()
	builder := batch.NewBuilder()
	builder.ProducerID = producer
	builder.ProducerEpoch = 0
	builder.BaseSequence = sequence
	builder.Transactional = true
	builder.Add(timestamp, []byte("key"), []byte("value"))
	b, err := builder.Build()
	must.Succeed(t, err)
	return b
}

func commitResults(t *testing.T, p *storage.Partition) {
	t.Helper()
	ticket, err := p.AppendMarker(storage.MarkerAppend{ProducerID: 1, Marker: batch.Marker{Commit: true}})
	must.Succeed(t, err)
	must.Succeed(t, ticket.WaitDurable(t.Context()))
}

// replayLastMonth commits ten transactions of one record each, whose event times are a month old.
func replayLastMonth(t *testing.T, p *storage.Partition) {
	t.Helper()
	for sequence := range int32(10) {
		appendDurable(t, p, result(t, sequence, lastMonth()))
		commitResults(t, p)
	}
}

// newRetained is a bench with a retention of one hour.
func newRetained(t *testing.T, o storage.Options) *bench {
	t.Helper()
	o.CompactionInterval = -1
	b := newBench(t, vfs.NewMem(16<<20), o)
	b.config.VerifyTransactions = false
	b.config.RetentionAge = time.Hour
	return b
}

// leaderChanges are the ways in which a leader may come by a segment. After a handover, it has only
// the manifest's row and the indexes, which have no time of a marker.
var leaderChanges = map[string]func(*testing.T, *bench, *storage.Partition) *storage.Partition{
	"same leader": func(_ *testing.T, _ *bench, p *storage.Partition) *storage.Partition { return p },
	"handover": func(t *testing.T, b *bench, p *storage.Partition) *storage.Partition {
		must.Succeed(t, p.Handover(t.Context()))
		return b.take()
	},
	"crash": func(_ *testing.T, b *bench, p *storage.Partition) *storage.Partition {
		p.Abandon()
		return b.take()
	},
}

func TestCommittedRecordsAreAsOldAsTheirMarker(t *testing.T) {
	for name, change := range leaderChanges {
		inBubble(t, name, func(t *testing.T) {
			b := newRetained(t, storage.Options{})
			p := b.take()
			replayLastMonth(t, p)
			appendDurable(t, p, stamped(t, lastMonth()+1)) // the largest record timestamp follows the markers
			p = change(t, b, p)
			time.Sleep(55 * time.Minute)
			expectStart(t, p, 0)
			time.Sleep(15 * time.Minute)
			expectStart(t, p, 21)
		})
	}
}

// A new leader begins a new segment, so the marker is not in that of the records.
func TestCommittedRecordsStayIfTheirMarkerIsInALaterSegment(t *testing.T) {
	for name, change := range leaderChanges {
		inBubble(t, name, func(t *testing.T) {
			b := newRetained(t, storage.Options{})
			b.config.SegmentBytes = 14
			p := b.take()
			appendDurable(t, p, result(t, 0, lastMonth()))
			p = change(t, b, p)
			commitResults(t, p)
			time.Sleep(55 * time.Minute)
			expectStart(t, p, 0)
			time.Sleep(15 * time.Minute)
			expectStart(t, p, 2)
		})
	}
}

func TestRemoteRecordsStayIfTheirMarkerIsInALaterSegment(t *testing.T) {
	inBubble(t, "another open transaction ends the upload", func(t *testing.T) {
		f := newTiered(t)
		f.set(func(c *storage.Config) {
			c.SegmentBytes = 14
			c.VerifyTransactions = false
		})
		appendDurable(t, f.Partition, result(t, 0, lastMonth()))
		appendDurable(t, f.Partition, resultOf(t, 2, 0, lastMonth()))
		commitResults(t, f.Partition)
		f.tier()
		f.has("0 1 1 1")
		f.set(func(c *storage.Config) {
			c.Delete = true
			c.RetentionAge = time.Hour
		})
		time.Sleep(55 * time.Minute)
		f.tier()
		expectStart(t, f.Partition, 0)
	})
}

func TestPlainRecordsAreAsOldAsTheirTimestamps(t *testing.T) {
	for name, change := range leaderChanges {
		inBubble(t, name, func(t *testing.T) {
			b := newRetained(t, storage.Options{})
			p := b.take()
			appendDurable(t, p, stamped(t, lastMonth()))
			p = change(t, b, p)
			time.Sleep(6 * time.Minute)
			expectStart(t, p, 1)
		})
	}
}

// As in Kafka, a timestamp before 1970 counts as none, so the time of the append decides.
func TestNegativeTimestampsAreNoAge(t *testing.T) {
	for name, timestamp := range map[string]int64{"1969": -day.Milliseconds(), "smallest": math.MinInt64} {
		inBubble(t, name, func(t *testing.T) {
			p := newRetained(t, storage.Options{}).take()
			b := stamped(t, timestamp)
			b.SetMaxTimestamp(timestamp)
			appendDurable(t, p, b)
			time.Sleep(55 * time.Minute)
			expectStart(t, p, 0)
			time.Sleep(15 * time.Minute)
			expectStart(t, p, 1)
		})
	}
}

func TestOpenTransactionIsAsOldAsItsLastAppend(t *testing.T) {
	inBubble(t, "never ended", func(t *testing.T) {
		p := newRetained(t, storage.Options{}).take()
		appendDurable(t, p, result(t, 0, lastMonth()))
		time.Sleep(55 * time.Minute)
		expectStart(t, p, 0)
		time.Sleep(15 * time.Minute)
		expectStart(t, p, 1)
	})
}

func firstRecord(t *testing.T, p *storage.Partition) int64 {
	t.Helper()
	first, err := p.OffsetForTimestamp(t.Context(), 0, p.Offsets().HighWatermark)
	must.Succeed(t, err)
	return first.Offset
}

func TestCompactionLagCountsFromTheMarker(t *testing.T) {
	for name, change := range leaderChanges {
		inBubble(t, name, func(t *testing.T) {
			b := newRetained(t, storage.Options{})
			b.config.Delete = false
			b.config.Compact = true
			b.config.MinCompactionLag = time.Hour
			b.config.SegmentBytes = 500
			p := b.take()
			replayLastMonth(t, p)
			p = change(t, b, p)
			appendDurable(t, p, keyed(t, "other=value"))
			must.Succeed(t, p.Compact(t.Context()))
			if got := firstRecord(t, p); got != 0 {
				t.Errorf("within the lag, the first record is %d", got)
			}
			time.Sleep(61 * time.Minute)
			must.Succeed(t, p.Compact(t.Context()))
			if firstRecord(t, p) == 0 {
				t.Error("after the lag, nothing is compacted")
			}
		})
	}
}

// A segment that begins with a timestamp in microseconds must still end, or its keys are never erased.
func TestFutureTimestampDoesNotKeepItsSegmentActive(t *testing.T) {
	inBubble(t, "compacted", func(t *testing.T) {
		b := newCompacted(t)
		b.config.SegmentBytes = 1 << 20
		b.config.SegmentAge = time.Hour
		p := b.take()
		appendDurable(t, p, stamped(t, time.Now().UnixMicro()))
		appendDurable(t, p, keyed(t, "a=secret"))
		appendDurable(t, p, keyed(t, "a="))
		time.Sleep(61 * time.Minute)
		appendDurable(t, p, keyed(t, "b=1"))
		must.Succeed(t, p.Compact(t.Context()))
		if got := readKeyed(t, p, 0); len(got) != 2 {
			t.Errorf("the log has %q, want the tombstone and b", got)
		}
	})
}

// newTieredHistory has the 20 offsets of write only in the store, as a run of one segment.
func newTieredHistory(t *testing.T, write func(*testing.T, *storage.Partition)) *tiered {
	t.Helper()
	f := newTiered(t)
	f.set(func(c *storage.Config) { c.SegmentBytes = 1 << 20 })
	write(t, f.Partition)
	f.set(func(c *storage.Config) { c.SegmentBytes = 14 })
	f.tier()
	must.Succeed(t, f.Handover(t.Context()))
	f.take()
	f.upload(time.Now().Add(day).UnixMilli())
	f.has("0 20 21 2")
	f.set(func(c *storage.Config) {
		c.Delete = true
		c.RetentionAge = time.Hour
	})
	return f
}

// forgetMarkerTimes gives the first remote segment the key and the run that v0.0.10 has written.
func (f *tiered) forgetMarkerTimes(newestRecord int64) {
	t := f.t
	t.Helper()
	must.Succeed(t, f.Handover(t.Context()))
	s := f.objects()[0]
	key := f.options.RemotePrefix + s.String()
	body, err := f.store.Get(t.Context(), key, 0, s.Size)
	must.Succeed(t, err)
	data, err := io.ReadAll(body)
	must.Succeed(t, errors.Join(err, body.Close()))
	must.Succeed(t, f.store.Delete(t.Context(), key))
	s.Timestamp = newestRecord
	renamed := remote.Body{Reader: bytes.NewReader(data), Size: s.Size, MD5: md5.Sum(data)}
	must.Succeed(t, f.store.Put(t.Context(), f.options.RemotePrefix+s.String(), renamed))

	dir := f.dir()
	defer dir.Close()
	_, m, err := manifest.ReadHighest(dir)
	must.Succeed(t, err)
	m.Remote.Runs[0].MaxTimestamp = newestRecord
	m.Remote.Runs[0].MarkerTimes = false
	_, err = m.Write(dir)
	must.Succeed(t, err)
	f.take()
}

func TestRemoteSegmentIsAsOldAsItsMarkers(t *testing.T) {
	for name, legacy := range map[string]bool{"this release": false, "v0.0.10": true} {
		inBubble(t, name, func(t *testing.T) {
			f := newTieredHistory(t, replayLastMonth)
			if legacy {
				f.forgetMarkerTimes(lastMonth())
			}
			time.Sleep(55 * time.Minute)
			f.tier()
			expectStart(t, f.Partition, 0)
			time.Sleep(6 * time.Minute)
			f.tier()
			expectStart(t, f.Partition, 20)
		})
	}
}

func TestRemoteSegmentOfPlainRecordsIsAsOldAsTheirTimestamps(t *testing.T) {
	for name, legacy := range map[string]bool{"this release": false, "v0.0.10": true} {
		inBubble(t, name, func(t *testing.T) {
			f := newTieredHistory(t, func(t *testing.T, p *storage.Partition) { appendDurable(t, p, records(t, "a", 20, lastMonth())) })
			if legacy {
				f.forgetMarkerTimes(lastMonth())
			}
			f.tier()
			expectStart(t, f.Partition, 20)
		})
	}
}

func TestFirstSegmentAfter(t *testing.T) {
	expect := func(t *testing.T, p *storage.Partition, want int64) {
		t.Helper()
		timestamp, end, found := p.FirstSegmentAfter(time.Now().Add(day).UnixMilli())
		if end != want || found != (want > 0) || (found && timestamp != math.MaxInt64) {
			t.Errorf("got the timestamp %d below %d (%v), want the end %d", timestamp, end, found, want)
		}
	}
	for name, change := range leaderChanges {
		inBubble(t, name, func(t *testing.T) {
			b := newRetained(t, storage.Options{})
			b.config.SegmentBytes = 14
			p := b.take()
			appendDurable(t, p, stamped(t, time.Now().UnixMilli()))
			expect(t, p, 0)
			appendDurable(t, p, stamped(t, math.MaxInt64))
			p = change(t, b, p)
			expect(t, p, 2)
			_, err := p.DeleteRecords(t.Context(), 2)
			must.Succeed(t, err)
			expect(t, p, 0)
		})
	}
	inBubble(t, "remote", func(t *testing.T) {
		f := newTiered(t)
		f.upload(math.MaxInt64, 1, 2)
		expect(t, f.Partition, 1)
	})
}
