package fetcher

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// metadataMaxAge is how long a replaced leader can go unnoticed that still answers fetches.
	metadataMaxAge = 30 * time.Second
	// A change of leader takes a few attempts, and is not worth a warning.
	warnAfterAttempts = 5
	warnInterval      = time.Minute
)

// definition is the part of a policy.Mirror that affects fetching.
type definition struct {
	properties     string
	clusterID      string
	bytesPerSecond int64
	paused         bool
}

func definitionOf(m policy.Mirror) definition {
	return definition{m.Source, m.ClusterID, m.MaxBytesPerSecond, m.Paused}
}

// mirror gives each partition to the link of its leader in one source cluster.
type mirror struct {
	definition
	fetcher *Fetcher
	client  *source.Client
	limit   rateLimit
	turns   atomic.Int64 // counts appends, to order the partitions

	stop  context.CancelFunc
	ended atomic.Bool
	woken chan struct{}
	work  sync.WaitGroup

	mu sync.Mutex
	// due says when each partition is looked up. It is zero while a link has the partition.
	due    map[*partition]time.Time
	links  map[string]*link // by address
	warned time.Time
}

func (f *Fetcher) startMirror(ctx context.Context, d definition) *mirror {
	m := &mirror{
		definition: d, fetcher: f, limit: rateLimit{bytesPerSecond: d.bytesPerSecond},
		woken: make(chan struct{}, 1), due: map[*partition]time.Time{}, links: map[string]*link{},
	}
	ctx, m.stop = context.WithCancel(ctx)
	f.work.Go(func() {
		m.run(ctx)
		m.close()
		wake(f.changed)
	})
	return m
}

func (m *mirror) run(ctx context.Context) {
	refreshAt := time.Now().Add(metadataMaxAge)
	for ctx.Err() == nil {
		due, linked, next := m.schedule(refreshAt)
		if time.Now().Before(refreshAt) {
			linked = nil
		} else {
			refreshAt = time.Now().Add(metadataMaxAge)
		}
		m.route(ctx, due, linked)
		_ = retry.Sleep(ctx, changeInterval)
		await(ctx, m.woken, time.Until(next))
	}
}

func (m *mirror) close() {
	m.work.Wait()
	if m.client != nil {
		m.client.Close()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for p := range m.due {
		p.interrupt(nil)
	}
	m.ended.Store(true)
}

// add ignores the partitions that the mirror has already.
func (m *mirror) add(partitions []*partition) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range partitions {
		if _, known := m.due[p]; !known && !p.stopped() {
			m.due[p] = time.Now()
			wake(m.woken)
		}
	}
}

// schedule returns the partitions to look up now, those that links have, and when to ask again.
func (m *mirror) schedule(latest time.Time) (due, linked []*partition, next time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now, next := time.Now(), latest
	for p, at := range m.due {
		switch {
		case p.stopped():
			delete(m.due, p)
		case at.IsZero():
			linked = append(linked, p)
		case !at.After(now):
			due = append(due, p)
		case at.Before(next):
			next = at
		}
	}
	return due, linked, next
}

// retry takes partitions back, and looks them up after a backoff unless err is final. err is nil if
// nothing is wrong. The caller must not use them afterwards.
func (m *mirror) retry(err error, partitions ...*partition) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	for _, p := range partitions {
		p.interrupt(err)
		p.attempts++
		// Rounding keeps partitions that fail at different times in one request.
		backoff := retry.Delay(firstBackoff, maxBackoff, p.attempts)
		m.due[p] = now.Add(backoff - now.Sub(now.Truncate(backoff/2)))
		if err != nil && p.attempts >= warnAfterAttempts && now.Sub(m.warned) >= warnInterval {
			m.warned = now
			p.logger.Warn().Err(err).Int("attempts", p.attempts).Msg("cannot mirror; retrying")
		}
		wake(m.woken)
	}
}

// assign gives partitions to the link for an address.
func (m *mirror) assign(ctx context.Context, address string, partitions []*partition) {
	m.mu.Lock()
	defer m.mu.Unlock()
	l := m.links[address]
	if l == nil {
		l = newLink(m, address)
		m.links[address] = l
		m.work.Go(func() { l.run(ctx) })
	}
	for _, p := range partitions {
		m.due[p] = time.Time{}
	}
	l.assigned = append(l.assigned, partitions...)
	wake(l.woken)
}

// takeAssigned returns a link's new partitions. If an idle link has none, it must end.
func (m *mirror) takeAssigned(l *link, idle bool) (partitions []*partition, end bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	partitions, l.assigned = l.assigned, nil
	end = idle && len(partitions) == 0
	if end {
		delete(m.links, l.address)
	}
	return partitions, end
}
