package sharepartition

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/deadletter"
)

// parallelLetters is how many partitions of one group write their dead letters at a time.
const parallelLetters = 16

// DeadLetters is a *deadletter.Writer.
type DeadLetters interface {
	Write(ctx context.Context, r deadletter.Request) deadletter.Result
}

// queueLettersLocked must follow each change of due, and each attempt to write letters.
func (p *Partition) queueLettersLocked() {
	if !p.sending && len(p.due) > 0 && len(p.ranges.waitingWithin(p.due)) > 0 {
		p.sending = true
		p.manager.push(&p.group.letters, p)
	}
}

func (m *Manager) writeLetters(ctx context.Context, q *queue) bool {
	var work sync.WaitGroup
	var advanced atomic.Bool
	count := 0
	m.take(q, func(p *Partition) bool {
		work.Go(func() {
			if p.writeLetters(ctx) {
				advanced.Store(true)
			}
		})
		count++
		return count < parallelLetters
	})
	work.Wait()
	return advanced.Load()
}

// writeLetters makes one attempt, and returns false if that has finished no record.
func (p *Partition) writeLetters(ctx context.Context) bool {
	p.mu.Lock()
	due := p.due
	waiting := p.ranges.waitingWithin(due)
	p.mu.Unlock()
	if len(waiting) == 0 || p.source.Log.Err() != nil {
		return true // it is unloaded, or the next leader writes them
	}
	o := &p.manager.options
	result := o.DeadLetters.Write(ctx, deadletter.Request{
		Group: p.source.Group, Settings: o.Settings(p.source.Group).DeadLetters, Source: p.source.Partition, Log: p.source.Log, Ranges: waiting,
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	advanced := p.phase == loaded && result.Next > waiting[0].First
	if advanced {
		p.ranges.finishWaiting(due, result.Next)
		p.letters.Add(result.DeadLetters)
		p.changedLocked(tally{})
		p.storeLocked()
	}
	p.sending = false
	p.queueLettersLocked()
	return advanced
}

// waitingWithin returns the waiting records that are in due.
func (r *ranges) waitingWithin(due cursor) (waiting []deadletter.Range) {
	r.rewrite(func(s *span) bool {
		if s.waiting() && due.clip(s) {
			waiting = append(waiting, deadletter.Range{Range: s.Range, Cause: s.cause})
		}
		return false
	})
	return waiting
}

// finishWaiting finishes the waiting records that are in due and below next.
func (r *ranges) finishWaiting(due cursor, next int64) {
	*r = r.rewrite(func(s *span) bool {
		return !s.waiting() || s.First >= next || !due.clip(s) || !s.clip(s.First, next-1)
	})
}
