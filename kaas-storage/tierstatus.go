package storage

// This file reports the state of tiered storage: how many bytes each tier has (Tiers), how long
// records have waited for their upload (CopyAge), and what keeps failing (RemoteError). A pass is
// one round of a partition's background uploads and deletions; tiering defines the other terms.

import (
	"errors"
	"slices"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/object"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// Tiers says where a partition's records are. A record can be in both tiers.
type Tiers struct {
	LocalStart int64 // first offset in the local files
	TieredEnd  int64 // offset after the last one in the store; -1 if it has none
	// The sizes are those of the batches. After a takeover or a change of the log start, RemoteBytes
	// and CopyLagBytes are estimates until the next pass.
	LocalBytes, RemoteBytes int64
	CopyLagBytes            int64 // not uploaded yet; 0 if uploads are disabled
	// Remote means that the manifest has a RemoteState, so versions of kaas without tiered storage
	// refuse it.
	Remote bool
}

// Tiers reports where the records are now. It takes no lock, and calls neither the volume nor the
// store.
func (p *Partition) Tiers() Tiers {
	v := p.tier.current()
	t := Tiers{LocalStart: v.FirstLocal(), TieredEnd: -1, LocalBytes: p.Size(), Remote: v.InUse}
	for _, run := range v.Runs {
		t.TieredEnd = run.End
		t.RemoteBytes += run.Bytes
	}
	// A run's size includes the segments that have expired. Their size is the position of the
	// oldest remaining segment in the run.
	if oldest := p.tier.oldest.Load(); oldest != nil && len(v.Runs) > 0 && oldest.Run == v.Runs[0].ID {
		t.RemoteBytes -= min(oldest.Position, v.Runs[0].Bytes)
	}
	if p.config.Load().uploads() {
		// NextUpload is the first offset that is not uploaded. It may lie inside a file, and finding
		// its byte would take a read. So the place that untieredBytes last found stands in for it,
		// although that may belong to an earlier offset.
		at := logPosition{offset: v.NextUpload()}
		if known := p.tier.boundary.Load(); known != nil {
			at.segment = known.segment
			at.position = known.position
		}
		t.CopyLagBytes = p.tier.bytesFrom(at)
	}
	return t
}

// logPosition is the place of an offset in the local files. segment is nil at the start of a file.
type logPosition struct {
	offset   int64
	segment  *segment.Segment
	position int64 // in bytes, within the log file of segment
}

// bytesFrom is the size of the local batches from a position on. If at.offset lies inside a segment
// other than at.segment, as it can in the estimate of Tiers, that segment is left out.
func (t *tiering) bytesFrom(at logPosition) (size int64) {
	for _, s := range segment.From(*t.p.segments.Load(), at.offset) {
		if s.Base >= at.offset {
			size += s.Committed.Load()
		} else if s == at.segment && s.End.Load() > at.offset {
			size += s.Committed.Load() - at.position
		}
	}
	return size
}

// positionOf finds the place of an offset in the local files. It may read a file.
func (t *tiering) positionOf(offset int64) (logPosition, error) {
	at := logPosition{offset: offset}
	err := t.p.withFiles(func() error {
		segments := segment.From(*t.p.segments.Load(), offset)
		if len(segments) == 0 || segments[0].Base >= offset {
			return nil
		}
		s := segments[0]
		file, err := s.Log.Acquire()
		if err != nil {
			return s.WrapError("open segment", err)
		}
		defer s.Log.Release()
		at.segment = s
		// The size of the batches below offset is the position of the batch at offset.
		at.position, err = s.Readable(file, offset, true)
		return err
	})
	return at, err
}

// untieredBytes is the size of the batches that only the volume has. It remembers where they begin
// in t.boundary, from which Tiers estimates that size without reading a file.
func (t *tiering) untieredBytes(v manifest.TierView) (int64, error) {
	at := t.boundary.Load()
	// The remembered position is outdated after an upload or a new log start. While the log has no
	// runs, compaction may also have rewritten its file.
	if at == nil || at.offset != v.NextUpload() || (len(v.Runs) == 0 && t.p.cleaned.Load() > at.offset) {
		found, err := t.positionOf(v.NextUpload())
		if err != nil {
			return 0, err
		}
		at = &found
		t.boundary.Store(at)
	}
	return t.bytesFrom(*at), nil
}

// maxArrivals bounds the memory of a backlog. Beyond it, two neighboring arrivals are merged, and
// keep the earlier time.
const maxArrivals = 32

// backlog knows since when records have waited for their upload. Record timestamps cannot tell,
// because producers choose them.
type backlog struct {
	mu       sync.Mutex
	arrivals []arrival // by offset
}

// arrival is the time of the records from the previous arrival's end to this one's.
type arrival struct {
	end int64
	at  time.Time
}

// add notes that the log has grown to end, and forgets the records below uploaded.
func (b *backlog) add(uploaded, end int64, at time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.arrivals = slices.DeleteFunc(b.arrivals, func(a arrival) bool { return a.end <= uploaded })
	if n := len(b.arrivals); end <= uploaded || (n > 0 && end <= b.arrivals[n-1].end) {
		return
	}
	b.arrivals = append(b.arrivals, arrival{end, at})
	if len(b.arrivals) <= maxArrivals {
		return
	}
	// There is one arrival too many. The one whose neighbors are closest in time is merged into its
	// predecessor, so its records only appear to have waited longer.
	span := func(i int) time.Duration { return b.arrivals[i+1].at.Sub(b.arrivals[i-1].at) }
	closest := 1
	for i := 2; i < maxArrivals; i++ {
		if span(i) < span(closest) {
			closest = i
		}
	}
	b.arrivals[closest-1].end = b.arrivals[closest].end
	b.arrivals = slices.Delete(b.arrivals, closest, closest+1)
}

// age is how long the record at offset has waited, or 0 if there is none.
func (b *backlog) age(offset int64) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, a := range b.arrivals {
		if a.end > offset {
			return max(time.Since(a.at), 0)
		}
	}
	return 0
}

// CopyAge returns how long the oldest record that is not uploaded has waited, or 0 if there is none
// or uploads are disabled. Records of an earlier leader count from that leader's last upload. It
// calls neither the volume nor the store.
func (p *Partition) CopyAge() time.Duration {
	if !p.config.Load().uploads() {
		return 0
	}
	return p.tier.backlog.age(p.tier.current().NextUpload())
}

// noteArrivals adds the records below the high watermark that the backlog lacks, with the time at.
func (t *tiering) noteArrivals(at time.Time) {
	t.backlog.add(t.current().NextUpload(), t.p.watermark.Load(), at)
}

// overdue reports whether a record that can be uploaded has waited for RemoteOptions.CopyMaxAge.
func (t *tiering) overdue() bool {
	limit := t.p.engine.remote.options.CopyMaxAge
	return limit > 0 && t.p.CopyAge() >= limit && t.current().NextUpload() < t.p.Offsets().LastStable
}

const (
	// reportedFailures is how many passes must fail in a row before Partition.RemoteError reports it.
	// Even a healthy store fails some requests.
	reportedFailures = 3
	// readFailureAge is how long Partition.RemoteError reports a failed read that is not retried.
	readFailureAge = 5 * time.Minute
)

type readFailure struct {
	offset int64
	at     time.Time
	err    error
}

// RemoteError returns why the partition's background uploads and deletions keep failing, or else
// why a remote read has failed, or nil. A read's error ends when its offset is downloaded or
// deleted, or five minutes after the last attempt. It takes no lock, and calls neither the volume
// nor the store.
func (p *Partition) RemoteError() error {
	v := p.tier.current()
	if err := p.tier.passError.Load(); err != nil && (v.InUse || p.config.Load().Remote.Enabled) {
		return *err
	}
	if f := p.tier.reader.failure.Load(); f != nil && f.offset >= v.LogStart && time.Since(f.at) < readFailureAge {
		return f.err
	}
	return nil
}

// reportFailedRead keeps the error for Partition.RemoteError. It also counts damage in the metrics,
// where it would not show otherwise: the requests that find it can all succeed.
func (r *remoteReader) reportFailedRead(offset int64, err error) {
	r.failure.Store(&readFailure{offset, time.Now(), err})
	if isDamagedObject(err) {
		r.p.engine.remote.store.metrics.requests.Add(r.tier.ctx, 1,
			metric.WithAttributes(attribute.String("operation", storeGet.name), attribute.String("outcome", "damaged")))
	}
}

func isDamagedObject(err error) bool {
	return errors.Is(err, object.ErrDamaged) || errors.Is(err, errMissingSegment) ||
		errors.Is(err, remote.ErrNotFound) || errors.Is(err, remote.ErrRange)
}

// clearFailure forgets a failed read whose offset has now been downloaded.
func (r *remoteReader) clearFailure(downloaded object.Block) {
	if f := r.failure.Load(); f != nil && downloaded.First <= f.offset && f.offset < downloaded.End {
		r.failure.CompareAndSwap(f, nil)
	}
}
