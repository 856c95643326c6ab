package drill

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
)

// valueOf returns the value of a record: its stamp, and random bytes that follow from it. Every
// sixteenth value is longer than a page, so that a partial write shows.
func valueOf(s ledger.Stamp) []byte {
	size := 64
	if (s.Transaction+s.Number)%16 == 15 {
		size = 5000
	}
	var seed [32]byte
	copy(seed[:], s.String())
	filler := make([]byte, size)
	_, _ = rand.NewChaCha8(seed).Read(filler) // it does not fail
	return append([]byte(s.String()+" "), filler...)
}

// written is a record at the offset that its producer was told.
type written struct {
	partition int32
	offset    int64
	stamp     ledger.Stamp
}

// event is one response that a client got: to a record, to a whole transaction, or to a fetch.
type event struct {
	time    time.Time
	written []written
	// transaction is zero for other events. Its outcome is final.
	transaction ledger.Transaction
	outcome     ledger.Outcome
	read        *kgo.Record
}

// acknowledged returns the records of the event that must be in the log.
func (e *event) acknowledged() []written {
	if e.transaction.Number != 0 && e.outcome != ledger.Committed {
		return nil
	}
	return e.written
}

// history holds the responses that the clients of one topic got. It is safe for concurrent use.
type history struct {
	topic   string
	commits *ledger.Commits

	mu           sync.Mutex
	events       []event
	acknowledged int
	rewound      findings // since the last check
}

// describedCommits bounds the messages about commits between two checks.
const describedCommits = 10

func newHistory(topic string) *history {
	h := &history{topic: topic}
	h.commits = ledger.NewCommits(func(format string, arguments ...any) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.rewound.RewoundCommits++
		if h.rewound.RewoundCommits <= describedCommits {
			h.rewound.messages = append(h.rewound.messages, topic+": rewound commit: "+fmt.Sprintf(format, arguments...))
		}
	})
	return h
}

func (h *history) add(e event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	e.time = time.Now()
	h.events = append(h.events, e)
	h.acknowledged += len(e.acknowledged())
}

func (h *history) acknowledge(w written) { h.add(event{written: []written{w}}) }

// read keeps only the start of the value, which has the stamp.
func (h *history) read(r *kgo.Record) {
	stamp, _, _ := bytes.Cut(r.Value[:min(len(r.Value), 64)], []byte(" "))
	h.add(event{read: &kgo.Record{Partition: r.Partition, Offset: r.Offset, Value: bytes.Clone(stamp)}})
}

// snapshot returns the events so far. Later calls do not change it.
func (h *history) snapshot() []event {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clip(h.events)
}

// takeAcknowledged counts the records that were acknowledged since the last call.
func (h *history) takeAcknowledged() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	count := h.acknowledged
	h.acknowledged = 0
	return count
}

// takeRewound returns the commits that went back since the last call.
func (h *history) takeRewound() findings {
	h.mu.Lock()
	defer h.mu.Unlock()
	found := h.rewound
	h.rewound = findings{}
	return found
}

// forget drops the events before a time, and the commits of their records.
func (h *history) forget(before time.Time) {
	h.mu.Lock()
	first, _ := slices.BinarySearchFunc(h.events, before, func(e event, t time.Time) int { return e.time.Compare(t) })
	h.events = slices.Clone(h.events[first:])
	h.mu.Unlock()
	if starts := slices.Collect(maps.Values(firstOffsets(h.snapshot()))); len(starts) > 0 {
		h.commits.Forget(slices.Min(starts))
	}
}

// firstOffsets returns from where the logs must be read to check the events.
func firstOffsets(events []event) map[int32]int64 {
	first := map[int32]int64{}
	lower := func(partition int32, offset int64) {
		if known, is := first[partition]; !is || offset < known {
			first[partition] = offset
		}
	}
	for i := range events {
		for _, w := range events[i].written {
			lower(w.partition, w.offset)
		}
		if r := events[i].read; r != nil {
			lower(r.Partition, r.Offset)
		}
	}
	return first
}

// judge compares events with the committed records that the logs had afterwards.
func judge(topic string, events []event, logs [][]*kgo.Record) (found findings) {
	l := ledger.New(topic, func(format string, arguments ...any) {
		found.messages = append(found.messages, fmt.Sprintf(format, arguments...))
	})
	for i := range events {
		e := &events[i]
		for _, w := range e.acknowledged() {
			l.Acknowledge(w.partition, w.offset, w.stamp)
		}
		if e.transaction.Number != 0 {
			l.Expect(e.transaction, transactionRecords, e.outcome)
		}
		if e.read != nil {
			l.Read(e.read)
		}
	}
	l.Check(logs, ledger.Rules{Gaps: ledger.AnyPartition, Value: valueOf})
	violations := l.Violations()
	found.Counts = Counts{
		Lost: l.Missing(), Repeated: violations[ledger.Doubled], Reordered: violations[ledger.Reordered],
		Torn: violations[ledger.Torn] + violations[ledger.Broken], ReusedOffsets: violations[ledger.Misplaced], Uncommitted: violations[ledger.Visible],
	}
	return found
}
