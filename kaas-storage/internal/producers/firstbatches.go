package producers

import (
	"maps"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

const (
	// retryWait is how long a refused batch keeps later ones out. A producer that has not retried it
	// by then may have given it up.
	retryWait = 10 * time.Second
	// refusalExpiry is how long a refusal is remembered. It must exceed every client's backoff, or
	// each retry would look like a first attempt.
	refusalExpiry = 5 * time.Minute
)

// FirstBatches keeps the batches of a producer in order until the Table knows that producer. Its
// owner serializes access. The zero value is ready for use.
//
// A sequence above 0 from an unknown producer has two explanations:
//
//   - An earlier batch has got a retriable error, perhaps from another broker. If the later one is
//     stored, the earlier one never can be.
//   - There is no earlier batch. The producer has expired, or its topic was created again, restored
//     or promoted. A lasting refusal would be fatal to librdkafka and KafkaJS.
//
// A partition cannot tell them apart, because even one that has never forgotten a producer may have
// replaced another of its name. But the producer can: it retries in order. So the batch is refused
// with a retriable error, and whichever batch comes first after that is the right one.
//
// The invariant is that an entry has the lowest sequence among the producer's recent refusals. To
// lose an entry, as in a change of leader, only costs one more retry.
type FirstBatches struct {
	refused map[int64]refusal // by producer id
}

type refusal struct {
	epoch    int16
	sequence int32
	at       time.Time
}

// MayBegin reports whether b may be stored as its producer's first batch. pipelined says that the
// producer may have sent it before an earlier batch was acknowledged.
func (f *FirstBatches) MayBegin(b batch.Batch, pipelined bool, now time.Time) bool {
	lowest, found := f.refused[b.ProducerID()]
	if found && lowest.precedes(b, now) {
		return false
	}
	retried := found && lowest.epoch == b.ProducerEpoch() && lowest.sequence == b.BaseSequence()
	return b.BaseSequence() == 0 || retried || !pipelined
}

// NoteRefusal records that b has got a retriable error.
func (f *FirstBatches) NoteRefusal(b batch.Batch, now time.Time) {
	lowest, found := f.refused[b.ProducerID()]
	if found && lowest.precedes(b, now) {
		return
	}
	if f.refused == nil {
		f.refused = make(map[int64]refusal)
	}
	f.refused[b.ProducerID()] = refusal{epoch: b.ProducerEpoch(), sequence: b.BaseSequence(), at: now}
}

// precedes reports whether b must wait for the retry of the refused batch.
func (r refusal) precedes(b batch.Batch, now time.Time) bool {
	return r.epoch == b.ProducerEpoch() && r.sequence < b.BaseSequence() && now.Sub(r.at) < retryWait
}

// Forget drops a producer whose order the Table has begun to check.
func (f *FirstBatches) Forget(id int64) { delete(f.refused, id) }

// Expire drops the producers that have stopped retrying.
func (f *FirstBatches) Expire(now time.Time) {
	maps.DeleteFunc(f.refused, func(_ int64, r refusal) bool { return now.Sub(r.at) >= refusalExpiry })
	if len(f.refused) == 0 {
		f.refused = nil // a map never gives memory back
	}
}

// Len is the number of producers whose retry is expected.
func (f *FirstBatches) Len() int { return len(f.refused) }
