package storage

import (
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/compaction"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
)

// ProducerState is what a partition knows of one idempotent producer (Kafka's ProducerStateEntry).
// Its fields are listed at [producers.ProducerState].
type ProducerState = producers.ProducerState

// producerAdmission is what one leadership knows of producers besides their stored state.
// Partition.mu guards it.
type producerAdmission struct {
	since   time.Time // when the leadership began
	first   producers.FirstBatches
	crowded bool // new producers are refused; see Engine.boundProducers
	warned  bool // the limit has been logged
}

// Producers lists the idempotent producers that have state here, in order of their ids.
func (p *Partition) Producers() []ProducerState {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.producers.States()
}

// Producer returns the state of one producer. found is false if the partition has none.
func (p *Partition) Producer(id int64) (state ProducerState, found bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	known := p.producers[id]
	if known == nil {
		return ProducerState{}, false
	}
	return known.State(), true
}

// admitProducerLocked decides on a new batch whose order the producers' state cannot check, usually
// because it is its producer's first. Both errors are retriable.
func (p *Partition) admitProducerLocked(b batch.Batch, pipelined bool, now time.Time) error {
	if !p.isFirstBatchLocked(b) {
		return nil
	}
	if p.admission.crowded {
		return fmt.Errorf("producer %d must wait: %w", b.ProducerID(), ErrTooManyProducers)
	}
	if !p.admission.first.MayBegin(b, pipelined, now) {
		p.noteRefusalLocked(b, now)
		return fmt.Errorf("producer %d begins at sequence %d: %w", b.ProducerID(), b.BaseSequence(), ErrFirstSequence)
	}
	p.admission.first.Forget(b.ProducerID())
	return nil
}

// noteRefusalLocked follows a retriable error, so that no later batch overtakes a producer's first.
// A crowded partition refuses those anyway, and must not remember more.
func (p *Partition) noteRefusalLocked(b batch.Batch, now time.Time) {
	if p.isFirstBatchLocked(b) && !p.admission.crowded && p.err == nil {
		p.admission.first.NoteRefusal(b, now)
	}
}

func (p *Partition) isFirstBatchLocked(b batch.Batch) bool {
	return b.ProducerID() >= 0 && !b.Control() && !p.producers.ChecksOrder(b)
}

// compactionProducers lists the producers whose last batch a compaction must keep.
func (p *Partition) compactionProducers() map[int64]compaction.Producer {
	p.mu.Lock()
	defer p.mu.Unlock()
	live := make(map[int64]compaction.Producer)
	for id, known := range p.producers {
		last := int64(-1)
		if mark, found := known.Last(); found {
			last = mark.LastOffset
		}
		live[id] = compaction.Producer{LastOffset: last, Epoch: known.Epoch}
	}
	return live
}
