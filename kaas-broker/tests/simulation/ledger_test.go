package simulation

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// stamp is a record's value: who sent it, and as which of its records for that partition.
type stamp struct{ producer, number int }

func (s stamp) String() string { return fmt.Sprintf("%d/%d", s.producer, s.number) }

func parseStamp(value []byte) (s stamp, err error) {
	_, err = fmt.Sscanf(string(value), "%d/%d", &s.producer, &s.number)
	return s, err
}

// ledger is what clients were told of the records of one topic.
type ledger struct {
	t          Verdict
	topic      string
	partitions int32

	mu           sync.Mutex
	acknowledged []map[int64]stamp       // by partition and offset
	seen         []map[int64]stamp       // what any reader has read
	skipped      [][]storage.OffsetRange // gaps that readers have passed
}

func newLedger(t Verdict, topic string, partitions int32) *ledger {
	l := &ledger{t: t, topic: topic}
	l.grow(partitions)
	return l
}

// grow gives the topic more partitions.
func (l *ledger) grow(partitions int32) {
	for ; l.partitions < partitions; l.partitions++ {
		l.acknowledged, l.seen = append(l.acknowledged, map[int64]stamp{}), append(l.seen, map[int64]stamp{})
		l.skipped = append(l.skipped, nil)
	}
}

func (l *ledger) acknowledge(partition int32, offset int64, s stamp) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if other, taken := l.acknowledged[partition][offset]; taken && other != s {
		l.t.Errorf("%s-%d: offset %d was acknowledged for %v and for %v", l.topic, partition, offset, other, s)
	}
	l.acknowledged[partition][offset] = s
}

// read takes in what a reader has read. Nobody may read two records at one offset.
func (l *ledger) read(partition int32, offset int64, s stamp) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if other, known := l.seen[partition][offset]; known && other != s {
		l.t.Errorf("%s-%d: offset %d was read as %v and as %v", l.topic, partition, offset, other, s)
	}
	l.seen[partition][offset] = s
}

func (l *ledger) count() (acknowledged int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.acknowledged {
		acknowledged += len(p)
	}
	return acknowledged
}

// skip takes in that a reader got no records at some offsets.
func (l *ledger) skip(partition int32, first, last int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.skipped[partition] = append(l.skipped[partition], storage.OffsetRange{First: first, Last: last})
}

// judge compares with what is in a partition when all is quiet. log is by offset.
func (l *ledger) judge(partition int, log map[int64]stamp, lost losses) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for what, known := range map[string]map[int64]stamp{"acknowledged": l.acknowledged[partition], "read": l.seen[partition]} {
		for _, offset := range slices.Sorted(maps.Keys(known)) {
			if s, found := log[offset]; !found && !lost.excuses(offset) {
				l.t.Errorf("%s-%d: lost: %v was %s at offset %d, the log has %d records", l.topic, partition, known[offset], what, offset, len(log))
			} else if found && s != known[offset] {
				l.t.Errorf("%s-%d: offset %d was %s for %v, now it holds %v", l.topic, partition, offset, what, known[offset], s)
			}
		}
	}
	last, next := map[int]int{}, int64(0)
	for _, offset := range slices.Sorted(maps.Keys(log)) {
		s := log[offset]
		switch {
		case offset != next && !lost.repaired:
			l.t.Errorf("%s-%d: the log has no offsets from %d to %d", l.topic, partition, next, offset-1)
		case lost.names(offset):
			l.t.Errorf("%s-%d: a repair named offset %d as lost, but it holds %v", l.topic, partition, offset, s)
		case slices.ContainsFunc(l.skipped[partition], func(r storage.OffsetRange) bool { return covers(r, offset) }):
			l.t.Errorf("%s-%d: a reader did not get %v at offset %d", l.topic, partition, s, offset)
		}
		if before, known := last[s.producer]; known && s.number <= before {
			l.t.Errorf("%s-%d: doubled or out of order: %v at offset %d after %v", l.topic, partition, s, offset, stamp{s.producer, before})
		}
		last[s.producer], next = s.number, offset+1
	}
}
