package ownership

// The work of a leader change grows with a partition's age: its manifest gets larger, and a slot
// has more records for the coordinator to replay. Concurrent changes share the CPU. Pacing orders
// that work so that few clients wait for it. The former leader delays an expensive handover until
// its turn (awaitHandoverTurn), and the new leader delays the replay of a large slot until other
// takeovers have ended (awaitReplayTurn). No safety rule depends on pacing, and every wait is
// bounded.

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// handoverBudget bounds the bytes of the manifests that change their leader together.
	handoverBudget = 144 << 10
	// smallManifest is the size in bytes below which a manifest is handed over without a turn.
	smallManifest = 8 << 10
	// longReplay is the number of records from which a slot counts as large.
	longReplay = 2000

	// maxHandoverDelay is the longest that a handover waits for its turn.
	maxHandoverDelay = 2500 * time.Millisecond
	// handoverReserve is the part of a request's timeout that is kept for the handover itself.
	handoverReserve = time.Second
	// maxTurn ends the turn of a leader change that hangs, or waits for a slow file server.
	maxTurn = 400 * time.Millisecond
	// A manifest that is far above the budget gets a longer turn, of at most maxTurns times maxTurn.
	maxTurns = 3
	// A replay waits for other takeovers at most replayDelayPerRecord for each of its records, which
	// is about four times as long as it takes. That limit is kept between the next two constants.
	replayDelayPerRecord = 20 * time.Microsecond
	minReplayDelay       = 300 * time.Millisecond
	maxReplayDelay       = 2 * time.Second
	// requestTime is about how long requests that are under way need to arrive, or to be answered.
	requestTime = 30 * time.Millisecond
	// Handovers are paced for the first 1/pacingParts of the time until a shutdown's deadline.
	pacingParts = 5
)

// replayLength is the number of offsets that the coordinator reads when it loads a slot.
func replayLength(p *storage.Partition) int64 {
	offsets := p.Offsets()
	return offsets.LogEnd - offsets.LogStart
}

// LimitPacing prepares for a shutdown. After a fifth of the time until its deadline, handovers no
// longer wait for a turn. Turns may hand over fewer than ten partitions a second, and a partition
// that is still here at the deadline has to fail over.
func (m *Manager) LimitPacing(deadline time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pacingEnds = time.Now().Add(time.Until(deadline) / pacingParts)
}

// awaitHandoverTurn delays an expensive handover until its turn, and returns at once for any other.
// The partition is served meanwhile. A large slot goes after the partitions that the controller has
// reassigned together with it.
func (m *Manager) awaitHandoverTurn(ctx context.Context, k assignment.Key, epoch storage.Epoch) {
	m.mu.Lock()
	e := m.ledAtLocked(k, epoch)
	pacingOver := !m.pacingEnds.IsZero() && !time.Now().Before(m.pacingEnds)
	if e == nil || pacingOver {
		m.mu.Unlock()
		return
	}
	p := e.partition
	m.work.Add(1) // Shutdown waits for this call, so queueHandover may still start a goroutine
	m.mu.Unlock()
	defer m.work.Done()
	limit := maxHandoverDelay
	if deadline, has := ctx.Deadline(); has {
		limit = min(limit, time.Until(deadline)-handoverReserve)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	defer context.AfterFunc(m.ctx, cancel)()
	switch size := p.ManifestSize(); {
	case m.options.Plan == nil: // only a cluster paces its handovers
	case k.IsSlot() && replayLength(p) >= longReplay:
		// The requests to hand those other partitions over may not have arrived yet.
		if retry.Sleep(ctx, requestTime) == nil {
			m.queueHandover(ctx, &queuedHandover{key: k, epoch: epoch, size: sizeOfLargeSlot})
		}
	case size >= smallManifest:
		m.queueHandover(ctx, &queuedHandover{key: k, epoch: epoch, size: size})
	}
}

// awaitReplayTurn lets the takeovers that clients wait for go before the replay of a large slot.
// The slot loses little: it would have shared the CPU with them.
func (m *Manager) awaitReplayTurn(ctx context.Context, p *storage.Partition) {
	records := replayLength(p)
	if records < longReplay {
		return
	}
	m.noteLeaderChange()
	takeovers := m.awaitedTakeovers()
	if len(takeovers) == 0 {
		return
	}
	limit := min(max(minReplayDelay, time.Duration(records)*replayDelayPerRecord), maxReplayDelay)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for _, done := range takeovers {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
	// Those clients need two more requests: one to look the leader up, and one to write.
	_ = retry.Sleep(ctx, 2*requestTime)
}

// awaitedTakeovers returns the done channels of the running takeovers that clients wait for, except
// those of slots.
func (m *Manager) awaitedTakeovers() (done []chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for k, e := range m.entries {
		if t := e.taking; t != nil && (t.busy || t.planned) && !k.IsSlot() {
			done = append(done, t.done)
		}
	}
	return done
}

// vacate asks a partition's leader, if there is one, to hand it over. It is a step of the entry's
// running takeover, and the new leader's side of a paced handover: the answer can take until that
// handover has had its turn. vacate records three things for the rest of the manager:
//
//   - planned says that clients probably wait for the takeover, so that awaitReplayTurn lets it go
//     first. It is set during the request, and stays set if there was a leader to ask.
//   - asking says that the answer is outstanding. The limited time for which a client's request is
//     held does not run out meanwhile; see takeoverErrorLocked.
//   - inherited says that another broker has served the partition, so that a failed takeover may be
//     this broker's fault; see reportFailureLocked.
func (m *Manager) vacate(ctx context.Context, e *entry) {
	m.mu.Lock()
	t := e.taking
	t.planned = true
	t.asking = true
	m.mu.Unlock()
	asked := m.options.Plan.Vacate(ctx, e.key)
	if asked {
		m.noteLeaderChange()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	t.planned = asked
	t.asking = false
	if asked {
		e.inherited = true
		e.since = time.Now() // requests are held for a limited time from here
	}
}

func (m *Manager) noteLeaderChange() {
	if m.options.OnLeaderChange != nil {
		m.options.OnLeaderChange()
	}
}
