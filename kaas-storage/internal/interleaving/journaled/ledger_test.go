package journaled

import (
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// record is the content of one offset. Every batch has one record.
type record struct {
	producer int64
	sequence int32
	value    string
	marker   bool
	commit   bool
}

func markerRecord(commit bool) record {
	return record{producer: transactional, marker: true, commit: commit}
}

func (r record) batch() (batch.Batch, error) {
	builder := batch.NewBuilder()
	builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = r.producer, 0, r.sequence
	builder.Transactional = r.producer == transactional
	builder.Add(time.Now().UnixMilli(), nil, []byte(r.value)) // after an older record, a marker would roll the segment
	return builder.Build()
}

// ledger holds what was promised about one partition. A record is promised once it is acknowledged
// as durable, is visible in a topic with flush.messages=1, or is served after a takeover.
type ledger struct {
	number       int
	promised     map[int64]record
	leaderships  []*leadership
	deletedBelow int64 // the highest offset given to DeleteRecords
	// From the start of a deletion on, the only promise is that nothing is acknowledged after it.
	deleting, deleted bool
}

// leadership is one successful takeover.
type leadership struct {
	broker    *broker
	ledger    *ledger
	partition *storage.Partition
	volume    string
	start     int64 // the high watermark after the takeover

	// world.mu guards the rest.
	known   map[int64]record // appended or read by this leader
	durable int64            // everything below is promised
	moved   bool
}

func (l *leadership) String() string {
	return fmt.Sprintf("%s (partition %d, epoch %d)", l.broker.name, l.ledger.number, l.partition.Epoch())
}

func (l *leadership) syncsEveryCommit() bool { return l.partition.Config().FlushMessages <= 1 }

func (l *leadership) deleted() (deleted bool) {
	l.broker.change(func() { deleted = l.ledger.deleted })
	return deleted
}

// superseded reports whether a later leader has taken over, or the partition is deleted.
func (l *leadership) superseded() (superseded bool) {
	l.broker.change(func() {
		superseded = l.ledger.deleted || !l.ledger.deleting && slices.ContainsFunc(l.ledger.leaderships, l.precedes)
	})
	return superseded
}

func (l *leadership) precedes(other *leadership) bool {
	return l.partition.Epoch() < other.partition.Epoch()
}

func (l *leadership) failLockedf(format string, values ...any) {
	if !l.ledger.deleting {
		l.broker.world.failLockedf("%v: %s", l, fmt.Sprintf(format, values...))
	}
}

func (l *leadership) failf(format string, values ...any) {
	l.broker.change(func() { l.failLockedf(format, values...) })
}

func (w *world) tookOver(b *broker, number int, volume string, p *storage.Partition) *leadership {
	w.mu.Lock()
	defer w.mu.Unlock()
	offsets := p.Offsets()
	l := &leadership{broker: b, ledger: w.ledgers[number], partition: p, volume: volume, start: offsets.HighWatermark, known: map[int64]record{}}
	if offsets.LogStart > l.ledger.deletedBelow {
		l.failLockedf("the log starts at %d, but records were deleted only below %d", offsets.LogStart, l.ledger.deletedBelow)
	}
	for _, other := range l.ledger.leaderships {
		if other.partition.Epoch() == p.Epoch() {
			l.failLockedf("%v has the same epoch", other)
		}
		other.checkSuccessorLocked(l)
	}
	l.ledger.leaderships = append(l.ledger.leaderships, l)
	l.promiseLocked(l.start)
	return l
}

// checkSuccessorLocked requires a later leader to begin with everything that this one promises,
// before or after that takeover.
func (l *leadership) checkSuccessorLocked(other *leadership) {
	if l.precedes(other) && other.start < l.durable {
		l.failLockedf("records are LOST: it promised offsets below %d, but %v began at %d", l.durable, other, other.start)
	}
}

// promiseLocked records that this leader's log is durable below end.
func (l *leadership) promiseLocked(end int64) {
	if end <= l.durable {
		return
	}
	for ; l.durable < end; l.durable++ {
		if r, known := l.known[l.durable]; known {
			l.agreeLocked(l.durable, r)
		}
	}
	for _, other := range l.ledger.leaderships {
		l.checkSuccessorLocked(other)
	}
}

// learn records what this leader has appended or returned at an offset.
func (l *leadership) learn(offset int64, r record) {
	l.broker.change(func() {
		if before, known := l.known[offset]; known && before != r {
			l.failLockedf("offset %d changes from %+v to %+v", offset, before, r)
		}
		if l.known[offset] = r; offset < l.durable {
			l.agreeLocked(offset, r)
		}
	})
}

func (l *leadership) agreeLocked(offset int64, r record) {
	if before, known := l.ledger.promised[offset]; known && before != r {
		l.failLockedf("offset %d holds %+v, but %+v was promised", offset, r, before)
	}
	l.ledger.promised[offset] = r
}

// observeLocked runs between any two calls. Consumers see what is below the high watermark, so that
// is promised even if no producer waits for it.
func (w *world) observeLocked() {
	for _, ledger := range w.ledgers {
		for _, l := range ledger.leaderships {
			if l.syncsEveryCommit() {
				l.promiseLocked(l.partition.Offsets().HighWatermark)
			}
		}
	}
}
