package storage

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/compaction"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
)

// This file has three subjects. It first shows the state of a partition's idempotent producers to
// callers. Verification to mayJoinLocked then decide whether a batch may join a transaction. The
// rest bounds the memory for that state, by a limit and by expiry.
//
// An epoch here is a producer's epoch, and a marker is the control batch that ends a transaction.

// ProducerState is what a partition knows of one idempotent producer (Kafka's ProducerStateEntry).
// Its fields are listed at [producers.ProducerState].
type ProducerState = producers.ProducerState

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

// Verification guards a batch that opens a transaction in this partition (KIP-890). The broker
// calls Verify, asks the coordinator whether the transaction includes the partition, and then calls
// Append. The answer can be outdated by then:
//
//  1. Verify notes the log end.
//  2. The coordinator confirms the transaction.
//  3. The transaction times out, and its abort marker is appended here.
//  4. Append gets the batch, which would open a transaction that no coordinator ends.
//
// So a marker of the producer at or after the noted offset invalidates the verification. The zero
// value verifies nothing.
type Verification struct {
	partition  *Partition // of this leadership only
	producerID int64
	epoch      int16
	began      int64 // the log end at Verify; a marker from there on may have ended the transaction
	added      bool  // the coordinator added the partition, see Added
	openAt     int64 // with added: a lower batch.Marker.Identity is of an earlier transaction
}

// Added returns the verification for a partition that the coordinator has added to the transaction
// on behalf of the batch (the second protocol of KIP-890). Before it answers, the coordinator waits
// for the markers of the previous transaction. These can arrive after Verify, but must not
// invalidate the verification. They are recognized by batch.Marker.Identity, a number that rises
// from each marker of a producer to the next. openAt comes with the coordinator's answer: a marker
// whose identity is below it ends an earlier transaction.
//
// The result is checked even if Config.VerifyTransactions is off. It admits only sequence 0 from an
// unknown producer, because each transaction has its own epoch.
func (v Verification) Added(openAt int64) Verification {
	v.added = true
	v.openAt = openAt
	return v
}

// Verify begins a verification. Ask the coordinator afterwards, and if it confirms the transaction,
// pass the result to Append. open means that this producer and epoch already have an open
// transaction here, so the coordinator need not be asked.
func (p *Partition) Verify(producerID int64, epoch int16) (v Verification, open bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Verification{partition: p, producerID: producerID, epoch: epoch, began: p.logEnd.Load()}, p.producers.InTransaction(producerID, epoch)
}

// unverified is the earliest batch of a producer that NotVerified has recorded, and that the
// producer has yet to send again.
type unverified struct {
	epoch    int16
	sequence int32 // the first one, of the lowest such batch
	at       time.Time
}

// NotVerified records that an idempotent producer's batch was refused with a retriable error before
// it reached Append. For example, its transaction could not be verified, or the partition is a
// mirror that is not promoted yet. Until the producer retries it, later batches are refused as out
// of order.
//
// Otherwise a later batch of an unknown producer would be accepted as its first, and the retry
// would fail permanently (Kafka's VerificationStateEntry).
func (p *Partition) NotVerified(b batch.Batch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last, known := p.unverified[b.ProducerID()]
	// The entry to keep is the lowest sequence of the newest epoch.
	if known && (last.epoch > b.ProducerEpoch() || (last.epoch == b.ProducerEpoch() && last.sequence <= b.BaseSequence())) {
		return
	}
	p.unverified[b.ProducerID()] = unverified{b.ProducerEpoch(), b.BaseSequence(), time.Now()}
}

// endRefusalLocked forgets what NotVerified has recorded of a producer, once a batch of it is
// accepted or found to be a duplicate. From then on, the producer's own state checks the order.
func (p *Partition) endRefusalLocked(b batch.Batch) {
	if len(p.unverified) > 0 {
		delete(p.unverified, b.ProducerID())
	}
}

// skipsLocked reports whether a batch would overtake one that NotVerified has recorded.
func (p *Partition) skipsLocked(b batch.Batch) bool {
	missing, known := p.unverified[b.ProducerID()]
	return known && missing.epoch == b.ProducerEpoch() && missing.sequence < b.BaseSequence()
}

// verifiedLocked reports whether v still verifies the batch. It must be for this leadership and for
// the batch's producer and epoch. It is void if a marker of the producer was appended since it
// began, unless Verification.Added excuses that marker. It is also void if a producer with such a
// recent marker has expired, because that may have been this one.
func (p *Partition) verifiedLocked(v Verification, b batch.Batch) bool {
	forBatch := v.partition == p && v.producerID == b.ProducerID() && v.epoch == b.ProducerEpoch()
	// Forgotten is the offset of the latest marker of any producer whose state was dropped.
	markerForgotten := p.transactions.Forgotten >= v.began
	if !forBatch || markerForgotten {
		return false
	}
	known := p.producers[v.producerID]
	return known == nil || known.TransactionState().Marker < v.began || (v.added && known.TransactionState().Identity < v.openAt)
}

// mayJoinLocked checks a new batch against its producer's transaction, and returns the error for
// the append. sequence is the result of the check of the batch's epoch and sequence number.
//
// If both checks fail, a wrong producer epoch takes precedence. Otherwise, as in Kafka, a
// transactional batch without a verified transaction gets ErrInvalidTransaction instead of the
// sequence error. A batch that passes both is still refused if it skips one (see NotVerified).
//
// A transactional batch needs no verification if its transaction is already open here, because a
// marker would have closed it. A plain batch is refused while its producer has a transaction open.
func (p *Partition) mayJoinLocked(b batch.Batch, v Verification, config *Config, sequence error) error {
	switch {
	case b.ProducerID() < 0 || b.Control() || errors.Is(sequence, ErrProducerEpoch):
		return sequence
	case b.Transactional():
		mustVerify := config.VerifyTransactions || v.added
		if mustVerify && !p.producers.InTransaction(b.ProducerID(), b.ProducerEpoch()) && !p.verifiedLocked(v, b) {
			return fmt.Errorf("producer %d has no transaction here that is verified: %w", b.ProducerID(), ErrInvalidTransaction)
		}
		if v.added && p.producers[b.ProducerID()] == nil && b.BaseSequence() != 0 {
			return fmt.Errorf("producer %d begins its transaction at sequence %d: %w", b.ProducerID(), b.BaseSequence(), ErrOutOfOrderSequence)
		}
	case sequence == nil && p.producers[b.ProducerID()] != nil && p.producers[b.ProducerID()].TransactionState().Start >= 0:
		return fmt.Errorf("producer %d has a transaction open, its batch is not part of it: %w", b.ProducerID(), ErrInvalidTransaction)
	}
	if sequence == nil && p.skipsLocked(b) {
		return fmt.Errorf("an earlier batch of producer %d must be sent again first: %w", b.ProducerID(), ErrOutOfOrderSequence)
	}
	return sequence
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

const (
	// defaultMaxProducers takes about 400 MB when each has sent five batches.
	defaultMaxProducers = 1_000_000
	// maxPartitionProducers takes 25 MB of one manifest, which is written at every recovery point
	// and read at a takeover.
	maxPartitionProducers = 250_000
)

// boundProducers limits the number of remembered producers, in each partition and in all together,
// because a client can make up a new id for each batch. A partition above its fair share forgets
// the producers that have been silent longest, but none with an open transaction.
//
// To a producer that is the same as an expiry of its state: a retry that comes that late is taken
// for a new batch.
func (e *Engine) boundProducers(partitions []*Partition) {
	total := 0
	most := 0
	for _, p := range partitions {
		count := p.producerCount()
		total += count
		most = max(most, count)
	}
	if total <= e.options.MaxProducers && most <= maxPartitionProducers {
		return
	}
	counts := make([]int, len(partitions))
	for i, p := range partitions {
		counts[i] = p.producerCount()
	}
	share := min(fairShare(slices.Clone(counts), e.options.MaxProducers), maxPartitionProducers)
	for i, p := range partitions {
		if counts[i] > share {
			p.forgetProducers(share)
		}
	}
}

// fairShare returns the largest cap on each count that keeps their sum at or below most. It is
// math.MaxInt if the sum needs no cap. It sorts counts.
func fairShare(counts []int, most int) int {
	slices.Sort(counts)
	for i, count := range counts {
		// The smaller counts stay whole, and the remaining ones share what is left of most equally.
		share := most / (len(counts) - i)
		if count > share {
			return share
		}
		most -= count
	}
	return math.MaxInt
}

// expireProducers drops the producers that have been silent for Config.ProducerExpiry. A checkpoint
// does that too, but a partition without appends has no checkpoints.
func (p *Partition) expireProducers() {
	now := p.now().UnixMilli()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.expireProducersLocked(now)
}

func (p *Partition) expireProducersLocked(now int64) {
	age := p.Config().ProducerExpiry
	before := len(p.producers)
	// Expire returns the last marker of the dropped producers, which verifiedLocked still needs.
	p.transactions.Forget(p.producers.Expire(now, age.Milliseconds()))
	// A Go map never gives memory back. So it is rebuilt once more than half of the producers have
	// gone, in this call or since the last manifest.
	left := len(p.producers)
	if left < before && 2*left < max(before, p.checkpointer.stored.producers) {
		p.producers = maps.Collect(maps.All(p.producers))
	}
	maps.DeleteFunc(p.unverified, func(_ int64, u unverified) bool { return time.Since(u.at) >= age })
}

func (p *Partition) producerCount() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.producers)
}

// forgetProducers reduces the number of producers to keep, if it can. It warns once in each
// leadership.
func (p *Partition) forgetProducers(keep int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.forgetful {
		p.forgetful = true
		p.logger().Warn().Int("producers", len(p.producers)).Int("remembered", keep).
			Msg("more idempotent producers than are remembered; of those that were heard of longest ago a late retry may be stored twice")
	}
	p.transactions.Forget(p.producers.Trim(keep))
}
