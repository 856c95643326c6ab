package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Tombstone is how a script and a view write a null value.
const Tombstone = "-"

// Record is what a consumer reads.
type Record struct {
	Offset     int64
	Key, Value string
}

var recordRules = map[string]rule{
	"produce":                    (*step).produce,
	"send":                       (*step).send,
	"stage":                      (*step).stage,
	"end":                        (*step).end,
	"kaas produce":               (*step).produceByCommand,
	"kaas consume":               (*step).consume,
	"kaas transactions abort":    (*step).abortByCommand,
	"kaas transactions list":     (*step).listTransactions,
	"kaas transactions describe": func(s *step) error { return noEffectIf(s.Transactions[s.Args[0]] == nil) },
	"inspect":                    (*step).inspect,
}

// TransactionTimeout depends on the transactional id, so that some transactions outlast many steps.
func TransactionTimeout(id string) time.Duration {
	if strings.HasPrefix(id, "quick") {
		return 20 * time.Second
	}
	return 20 * 24 * time.Hour
}

// produce is: produce TOPIC PARTITION KEY VALUE
func (s *step) produce() error {
	r, err := s.append(s.Args[0], s.Number(1), s.Args[2], s.Args[3])
	if err == nil {
		s.prints(fmt.Sprintf("offset %d.", r.Offset))
	}
	return err
}

func (s *step) produceByCommand() error {
	value := Tombstone
	if !s.Has("tombstone") {
		value = s.Args[0]
	}
	if _, err := s.autoCreate(s.Value("topic")); err != nil {
		return err
	}
	_, err := s.append(s.Value("topic"), number(s.Value("partition")), s.Value("key"), value)
	return err
}

func (s *step) append(topic string, partition int, key, value string) (*record, error) {
	t, p, err := s.partition(topic, partition, "write")
	if err != nil {
		return nil, err
	}
	if number(cmp.Or(t.Config["internal.segment.bytes"], t.setting("segment.bytes"))) < 140 { // no two batches fit
		for _, r := range p.records {
			r.closed = true
		}
	}
	r := &record{Record: Record{p.end, key, value}, time: s.began}
	p.records, p.end, p.newest = append(p.records, r), p.end+1, s.now
	return r, t.checkWritable()
}

// send begins a transaction if none is open: send ID TOPIC PARTITION KEY VALUE
func (s *step) send() error {
	id := s.Args[0]
	r, err := s.append(s.Args[1], s.Number(2), s.Args[3], s.Args[4])
	if err = cmp.Or(s.needs("transactional-id", id, "write", "describe"), err); err != nil {
		return err
	}
	if s.Transactions[id] == nil {
		s.Transactions[id] = &Transaction{deadline: s.began.Add(TransactionTimeout(id))}
	}
	s.mayFailIf(s.Transactions[id].optional)
	r.transaction = id
	return nil
}

// stage adds an offset to an open transaction: stage ID GROUP TOPIC PARTITION OFFSET
func (s *step) stage() error {
	open, group := s.Transactions[s.Args[0]], s.Args[1]
	if open == nil {
		return errUnplayable // only send has a producer
	}
	t, _, err := s.partition(s.Args[2], s.Number(3), "read")
	if err != nil {
		return err
	}
	s.mayFailIf(open.optional)
	open.staged = append(open.staged, stagedOffset{group, t.Serial, s.Number(3), int64(s.Number(4)), s.began})
	return refuseIf(s.group(group).Share, "it is a share group")
}

// end is: end ID commit|abort
func (s *step) end() error {
	open := s.Transactions[s.Args[0]]
	if open == nil {
		return errNoEffect
	}
	s.mayFailIf(open.optional)
	s.touch(s.settle(s.Cluster, s.Args[0], s.Args[1] == "commit")...)
	return s.needs("transactional-id", s.Args[0], "write", "describe")
}

// settle ends a transaction, and returns its topics.
func (m *Model) settle(c *Cluster, id string, commit bool) (topics []*Topic) {
	c.eachPartition(func(t *Topic, p *Partition) {
		// Its records may have been deleted, so any partition can get a marker.
		if p.marked = true; m.settleIn(p, commit, func(other string) bool { return other == id }) {
			topics = append(topics, t)
		}
	})
	open := c.Transactions[id]
	delete(c.Transactions, id)
	for _, o := range open.staged {
		if t := c.withSerial(o.topic); commit && t != nil {
			c.group(o.group)
			t.Partitions[o.partition].positions[o.group] = &position{low: o.offset, high: o.offset, time: open.began(id)}
			c.unstageUntil(o.sent, o.group, t.Partitions[o.partition])
		}
	}
	return topics
}

func (t *Transaction) began(id string) time.Time { return t.deadline.Add(-TransactionTimeout(id)) }

func (m *Model) hasOldTransaction(c *Cluster) bool {
	return slices.ContainsFunc(sorted(c.Transactions), func(id string) bool { return m.since(c.Transactions[id].began(id)) > time.Hour })
}

func (m *Model) settleIn(p *Partition, commit bool, chosen func(id string) bool) (found bool) {
	for _, r := range p.records {
		if r.transaction != "" && chosen(r.transaction) {
			r.transaction, r.aborted, found = "", !commit, true
		}
	}
	return found
}

// abortAll aborts the open transactions in one topic.
func (m *Model) abortAll(t *Topic) {
	for _, p := range t.Partitions {
		p.marked = true
		m.settleIn(p, false, func(string) bool { return true })
	}
}

// End is the log end offset.
func (p *Partition) End() int64 { return p.end }

// stable is the last stable offset, as far as the remaining records show it.
func (p *Partition) stable() int64 {
	if i := slices.IndexFunc(p.records, func(r *record) bool { return r.transaction != "" }); i >= 0 {
		return p.records[i].Offset
	}
	return p.end
}

func (s *step) abortByCommand() error {
	if s.Transactions[s.Args[0]] == nil {
		return errNoEffect
	}
	s.touch(s.settle(s.Cluster, s.Args[0], false)...)
	return nil
}

func (s *step) listTransactions() error {
	for id, t := range s.Transactions {
		if !t.optional {
			s.prints(id)
		}
	}
	return nil
}

func (s *step) consume() error {
	t, err := s.topic(s.Value("topic"))
	if err != nil {
		return errNoEffect
	}
	committed := s.Value("isolation-level") != "read_uncommitted"
	for _, p := range t.Partitions {
		for _, r := range p.records {
			hidden := committed && (r.aborted || len(s.Transactions)+len(s.Model.Source.Transactions) > 0)
			if !r.optional && r.Value != Tombstone && !hidden {
				s.prints(r.Value + "\n")
			}
		}
	}
	return nil
}

// inspect sends the requests that only describe a partition: inspect TOPIC PARTITION
func (s *step) inspect() error {
	_, p, err := s.partition(s.Args[0], s.Number(1))
	if err != nil {
		return err
	}
	// A paused mirror lacks the marker of a transaction that has ended on the source.
	if len(s.Transactions)+len(s.Model.Source.Transactions) == 0 && p.stable() == p.end {
		s.prints(fmt.Sprintf("the epoch ends at %d; 0 open transactions", p.end))
	}
	return nil
}
