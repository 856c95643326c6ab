package storage

// To forget a producer cannot be undone: a later retry of its batch is stored again. This file has
// the two rules that do so, a limit and an expiry. Neither forgets an open transaction, or goes by
// the timestamps of records.

import (
	"maps"
	"math"
	"slices"
	"time"
)

const (
	// defaultMaxProducers takes about 400 MB when each has sent five batches.
	defaultMaxProducers = 1_000_000
	// maxPartitionProducers takes 30 MB of one manifest, which is written at every recovery point
	// and read at a takeover.
	maxPartitionProducers = 250_000
	// storedProducersFactor is how far takeovers may exceed Options.MaxProducers. It allows for the
	// partitions of failed brokers, and for estimates by a manifest's size, which can be three times too high.
	storedProducersFactor = 5
	// retryWindow is how long a producer is expected to retry a batch. It is the longest default
	// delivery timeout, that of librdkafka.
	retryWindow = 5 * time.Minute
)

// boundProducers limits the number of remembered producers, in each partition and in all together,
// because a client can make up a new id for each batch. A partition above its fair share forgets
// the producers that have been silent longest, but none of the last retryWindow. If that is not
// enough, it refuses new producers until the next call.
func (e *Engine) boundProducers(partitions recency) {
	total := 0
	most := 0
	anyCrowded := false
	for i := range partitions {
		p := &partitions[i]
		total += p.producerIDs
		most = max(most, p.producerIDs)
		anyCrowded = anyCrowded || p.crowded
	}
	e.producers.Count(total)
	if total <= e.options.MaxProducers && most <= maxPartitionProducers && !anyCrowded {
		return
	}
	counts := make([]int, len(partitions))
	for i, p := range partitions {
		counts[i], _ = p.producerLoad()
	}
	share := min(fairShare(counts, e.options.MaxProducers), maxPartitionProducers)
	for _, p := range partitions {
		p.limitProducers(share)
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

// producerLoad counts the producers that take memory, and says whether new ones are refused.
func (p *Partition) producerLoad() (count int, crowded bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.producers) + p.admission.first.Len(), p.admission.crowded
}

func (p *Partition) producerCount() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.producers)
}

// limitProducers reduces the number of producers to limit if it can, and otherwise has new ones
// refused. It warns once in each leadership.
func (p *Partition) limitProducers(limit int) {
	silentSince := p.now().Add(-retryWindow).UnixMilli()
	if p.Following() {
		silentSince = math.MaxInt64 // a mirror cannot refuse its source's producers, and gets no retries
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	a := &p.admission
	a.crowded = false
	if len(p.producers)+a.first.Len() <= limit {
		return
	}
	p.wake()
	if !a.warned {
		a.warned = true
		p.logger().Warn().Int("producers", len(p.producers)).Int("limit", limit).
			Msg("too many idempotent producers; those that have been idle for five minutes are forgotten, and new ones may have to wait")
	}
	a.first.Expire(time.Now())
	keep := limit - a.first.Len()
	p.transactions.Forget(p.producers.Trim(keep, silentSince))
	a.crowded = len(p.producers) > keep
}

// ProducerLimitError returns ErrTooManyProducers while the partition refuses new idempotent
// producers, and otherwise nil.
func (p *Partition) ProducerLimitError() error {
	if _, crowded := p.producerLoad(); crowded {
		return ErrTooManyProducers
	}
	return nil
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
	p.admission.first.Expire(time.Now())
	age := p.Config().ProducerExpiry
	// A stored time does not prove that a producer has had the chance to retry. The partition may
	// have been offline since, or its last leader's clock may have been behind. So the leadership
	// must also have lasted, by the monotonic clock.
	if age <= 0 || time.Since(p.admission.since) < min(age, retryWindow) {
		return
	}
	before := len(p.producers)
	// Expire returns the last marker of the dropped producers, which verifiedLocked still needs.
	p.transactions.Forget(p.producers.Expire(now, age.Milliseconds()))
	// A Go map never gives memory back. So it is rebuilt once more than half of the producers have
	// gone, in this call or since the last manifest.
	left := len(p.producers)
	if left < before && 2*left < max(before, p.checkpointer.stored.producers) {
		p.producers = maps.Collect(maps.All(p.producers))
	}
}
