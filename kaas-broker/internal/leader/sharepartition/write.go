package sharepartition

import (
	"context"
	"errors"

	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// storeLocked has the current state written.
func (p *Partition) storeLocked() {
	p.sequence++
	p.queueWriteLocked()
}

// queueWriteLocked asks for a write. If all is stored by then, it only checks the state epoch.
func (p *Partition) queueWriteLocked() {
	if !p.queued {
		p.queued = true
		p.manager.push(&p.group.writes, p)
	}
}

func (m *Manager) write(ctx context.Context, q *queue) bool {
	var partitions []*Partition
	var writes []share.Write
	size := 0
	m.take(q, func(p *Partition) bool {
		if w, needed := p.beginWrite(); needed {
			partitions, writes = append(partitions, p), append(writes, w)
			size += p.source.storedBytes(len(w.Progress.Unfinished))
		}
		return size < slot.PieceBytes
	})
	if len(writes) == 0 {
		return true
	}
	results, failure := m.options.Store.WriteShares(ctx, partitions[0].source.Group, writes)
	succeeded := false
	for i, p := range partitions {
		err := failure
		if err == nil {
			err = results[i]
		}
		succeeded = p.endWrite(&writes[i], err) || succeeded
	}
	return succeeded
}

func (p *Partition) beginWrite() (w share.Write, needed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.queued, p.sent = false, p.manager.Mark()
	w = share.Write{Partition: p.source.Partition, Epoch: p.epoch}
	if p.sequence > p.stored {
		w.Sequence, w.Progress = p.sequence, p.ranges.progress()
		w.Progress.DeadLetters = p.letters
	}
	return w, p.phase == loaded
}

// endWrite returns false if the write must be retried.
func (p *Partition) endWrite(w *share.Write, err error) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.phase != loaded:
	case err == nil:
		if w.Sequence > p.stored {
			p.stored, p.due = w.Sequence, w.Progress.Waiting().Unfinished
			p.queueLettersLocked()
		}
		p.confirmLocked(p.sent)
	case errors.Is(err, share.ErrFenced), p.manager.ctx.Err() != nil:
		p.unloadLocked()
	default:
		p.manager.failLog.Warn().Err(err).Func(p.source.describe).Msg("state of a share-partition could not be stored; retrying")
		p.queueWriteLocked()
		return false
	}
	return true
}

func (p *Partition) confirmLocked(sent Mark) {
	close(p.progressed)
	p.confirmed, p.progressed = sent, make(chan struct{})
	if p.awaited {
		p.wakeLocked()
	}
}
