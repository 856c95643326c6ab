package simulation

import (
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
)

// topicLedger is the ledger of a topic whose number of partitions may grow.
type topicLedger struct {
	*ledger.Ledger
	topic      string
	partitions int32
	stranded   int // records that checkRepaired has excused from order and uniqueness

	mu           sync.Mutex
	acknowledged map[sentRecord]time.Time
	ends         map[int32]int64 // after the highest acknowledged offset
}

type sentRecord struct {
	partition int32
	stamp     ledger.Stamp
}

func newLedger(t Verdict, topic string, partitions int32) *topicLedger {
	return &topicLedger{
		Ledger: ledger.New(topic, t.Errorf), topic: topic, partitions: partitions,
		acknowledged: map[sentRecord]time.Time{}, ends: map[int32]int64{},
	}
}

// Acknowledge also notes the time, and how far the partition reaches.
func (l *topicLedger) Acknowledge(partition int32, offset int64, s ledger.Stamp) {
	l.Ledger.Acknowledge(partition, offset, s)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acknowledged[sentRecord{partition, s}] = time.Now()
	l.ends[partition] = max(l.ends[partition], offset+1)
}

// acknowledgedAt is zero for a record whose producer got no response.
func (l *topicLedger) acknowledgedAt(record *kgo.Record) time.Time {
	s, _ := ledger.Parse(record.Value) // Check reports a value that is no stamp.
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.acknowledged[sentRecord{record.Partition, s}]
}

// acknowledgedEnds returns how far each partition reaches at least.
func (l *topicLedger) acknowledgedEnds() []int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	ends := make([]int64, l.partitions)
	for partition := range l.partitions {
		ends[partition] = l.ends[partition]
	}
	return ends
}

// checkRepaired compares the ledger with the logs, and excuses what their repairs do.
func (l *topicLedger) checkRepaired(logs [][]*kgo.Record, lossesOf func(partition int32) losses) {
	for partition := range l.partitions {
		for _, named := range lossesOf(partition).named {
			l.Absent(partition, named.First, named.Last, "a repair named it as lost")
		}
	}
	l.Check(logs, ledger.Rules{
		Gaps:    func(partition int32) bool { return lossesOf(partition).repaired },
		Excused: func(partition int32, offset int64) bool { return lossesOf(partition).excuses(offset) },
		Stranded: func(record *kgo.Record) bool {
			stranded := lossesOf(record.Partition).strands(record, l.acknowledgedAt(record))
			if stranded {
				l.stranded++
			}
			return stranded
		},
	})
}
