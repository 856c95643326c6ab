// Package ledger records the responses that clients got for the records of one topic, and compares
// that with the log. It is the checker of kaas drill and of the project's own tests, and works with
// any Kafka. All methods are safe for concurrent use.
package ledger

import (
	"errors"
	"fmt"
	"maps"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Stamp is a record's value. A producer without transactions leaves Transaction 0.
type Stamp struct{ Producer, Transaction, Number int }

func (s Stamp) String() string { return fmt.Sprintf("%d/%d/%d", s.Producer, s.Transaction, s.Number) }

// In returns the transaction of the record.
func (s Stamp) In() Transaction { return Transaction{s.Producer, s.Transaction} }

// Parse reads the stamp at the start of a value.
func Parse(value []byte) (s Stamp, err error) {
	_, err = fmt.Sscanf(string(value), "%d/%d/%d", &s.Producer, &s.Transaction, &s.Number)
	return s, err
}

// Kind classifies a violation.
type Kind string

// The kinds of violations.
const (
	Lost      Kind = "lost"
	Misplaced Kind = "misplaced" // an offset or a partition holds another record than it should
	Doubled   Kind = "doubled"
	Reordered Kind = "reordered"
	Visible   Kind = "visible" // a record that no reader may get
	Broken    Kind = "broken"  // a gap, an offset that goes back, or a value that is no stamp
	Torn      Kind = "torn"    // a part of a transaction, or a value that differs from what was sent
)

// Transaction identifies a transaction of a producer.
type Transaction struct{ Producer, Number int }

// Outcome is what a producer knows about the end of a transaction.
type Outcome int

// The outcomes.
const (
	Open      Outcome = iota // no commit was requested: no record is visible
	InDoubt                  // a commit got no response: all records are visible, or none
	Committed                // all records are visible
	Aborted                  // no record is visible
)

type transaction struct {
	records int
	outcome Outcome
}

type position struct {
	partition int32
	offset    int64
}

// entry is a record that a client was told of.
type entry struct {
	at    position
	stamp Stamp
}

type span struct {
	first, last int64
	why         string
}

// Ledger holds the responses that the clients of one topic got.
type Ledger struct {
	topic  string
	report func(format string, arguments ...any)

	mu           sync.Mutex
	observed     map[position]Stamp // by an acknowledgement or a fetch
	contradicted []entry            // by a later entry of observed
	missing      map[Stamp]bool
	absent       map[int32][]span
	transactions map[Transaction]transaction
	acks         int
	violations   map[Kind]int
}

// New returns a ledger that passes the first violations of each kind to report, such as t.Errorf.
func New(topic string, report func(format string, arguments ...any)) *Ledger {
	return &Ledger{
		topic: topic, report: report,
		observed: map[position]Stamp{}, missing: map[Stamp]bool{}, absent: map[int32][]span{},
		transactions: map[Transaction]transaction{}, violations: map[Kind]int{},
	}
}

// Acknowledge records the response to a producer.
func (l *Ledger) Acknowledge(partition int32, offset int64, s Stamp) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acks++
	l.tellLocked(position{partition, offset}, s)
}

// Read records what a consumer has read.
func (l *Ledger) Read(r *kgo.Record) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s, valid := l.parseLocked(r); valid {
		l.tellLocked(position{r.Partition, r.Offset}, s)
	}
}

// Consumer returns a function for the fetches of one consumer. It reads their records, and reports
// a truncated log, a high watermark that goes back, and a record that is not below it.
func (l *Ledger) Consumer() func(kgo.FetchTopicPartition) {
	watermarks := map[int32]int64{}
	return func(p kgo.FetchTopicPartition) {
		p.EachRecord(l.Read)
		l.mu.Lock()
		defer l.mu.Unlock()
		at := position{p.Partition, watermarks[p.Partition]}
		if loss := new(kgo.ErrDataLoss); errors.As(p.Err, &loss) || errors.Is(p.Err, kerr.OffsetOutOfRange) {
			l.violatedLockedf(Lost, "%v: %v", at, p.Err)
		} else if p.Err == nil && p.HighWatermark < at.offset {
			l.violatedLockedf(Lost, "%v: the high watermark went back to %d", at, p.HighWatermark)
		}
		if n := len(p.Records); n > 0 && p.Records[n-1].Offset >= p.HighWatermark {
			l.violatedLockedf(Visible, "%v: the high watermark is %d", position{p.Partition, p.Records[n-1].Offset}, p.HighWatermark)
		}
		watermarks[p.Partition] = max(at.offset, p.HighWatermark)
	}
}

// Absent records that the offsets from first to last are said to hold no record, and why.
func (l *Ledger) Absent(partition int32, first, last int64, why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.absent[partition] = append(l.absent[partition], span{first, last, why})
}

// Expect records the latest outcome of a transaction whose records are numbered from 0. All that
// an idempotent producer has sent can be expected as its committed transaction 0.
func (l *Ledger) Expect(t Transaction, records int, outcome Outcome) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.transactions[t] = transaction{records, outcome}
}

// Acks counts the acknowledgements so far.
func (l *Ledger) Acks() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.acks
}

// Missing counts the records that Check has not found where a client was told.
func (l *Ledger) Missing() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.missing)
}

// Violations counts the violations so far, also those that were not reported.
func (l *Ledger) Violations() map[Kind]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.violations)
}

// String counts the outcomes of transactions.
func (l *Ledger) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	counts := map[Outcome]int{}
	for _, t := range l.transactions {
		counts[t.outcome]++
	}
	return fmt.Sprintf("%d committed, %d aborted, %d unknown, %d left open", counts[Committed], counts[Aborted], counts[InDoubt], counts[Open])
}

func (p position) String() string {
	return fmt.Sprintf("partition %d offset %d", p.partition, p.offset)
}

func (l *Ledger) tellLocked(at position, s Stamp) {
	if before, known := l.observed[at]; known && before != s {
		l.violatedLockedf(Misplaced, "%v: clients were told both %v and %v", at, before, s)
		l.contradicted = append(l.contradicted, entry{at, before})
	}
	l.observed[at] = s
}

func (l *Ledger) parseLocked(r *kgo.Record) (s Stamp, valid bool) {
	s, err := Parse(r.Value)
	if err != nil {
		l.violatedLockedf(Broken, "%v holds %.100q", position{r.Partition, r.Offset}, r.Value)
	}
	return s, err == nil
}

func (l *Ledger) violatedLockedf(kind Kind, format string, arguments ...any) {
	const reported = 10
	if l.violations[kind]++; l.violations[kind] <= reported {
		l.report("%s: %s: %s", l.topic, kind, fmt.Sprintf(format, arguments...))
	}
}
