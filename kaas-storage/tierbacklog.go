package storage

import (
	"slices"
	"sync"
	"time"
)

// maxArrivals bounds the memory of a backlog. Beyond it, neighbors share the earlier time.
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
	if n := len(b.arrivals); end <= uploaded || n > 0 && end <= b.arrivals[n-1].end {
		return
	}
	if b.arrivals = append(b.arrivals, arrival{end, at}); len(b.arrivals) <= maxArrivals {
		return
	}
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
// makes no call.
func (p *Partition) CopyAge() time.Duration {
	if !p.config.Load().uploads() {
		return 0
	}
	return p.tier.backlog.age(p.tier.current().nextUpload())
}

func (t *tiering) noteArrivals(at time.Time) {
	t.backlog.add(t.current().nextUpload(), t.p.watermark.Load(), at)
}

// overdue reports whether a record that can be uploaded has waited for RemoteOptions.CopyMaxAge.
func (t *tiering) overdue() bool {
	limit := t.p.engine.remote.options.CopyMaxAge
	return limit > 0 && t.p.CopyAge() >= limit && t.current().nextUpload() < t.p.Offsets().LastStable
}
