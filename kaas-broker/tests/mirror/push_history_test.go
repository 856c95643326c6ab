package mirror

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// The topics of a history. The last two are transactional, and are created on kaas.
const (
	plainTopic         = "plain"
	tableTopic         = "table"
	transactionalTopic = "transactional"
	freshTopic         = "fresh"
	movedTopic         = "moved"

	historyPartitions = 3
)

// history is each committed record, as its producer has seen it. A value is "TOPIC-PARTITION KEY
// NUMBER".
type history struct {
	t      *testing.T
	topics []string
	logs   map[string][]entry // by TOPIC-PARTITION
	number int
	// next is the value with which a group must continue in partition 0, by topic.
	next map[string]string
}

type entry struct {
	offset int64
	value  string
}

func (e entry) field(i int) string { return strings.Fields(e.value)[i] }

func newHistory(t *testing.T) *history {
	return &history{t: t, logs: map[string][]entry{}, next: map[string]string{}}
}

func (h *history) create(s *site, topics ...string) {
	for _, topic := range topics {
		settings := map[string]*string{}
		if topic == tableTopic {
			settings = map[string]*string{"cleanup.policy": new("compact"), "segment.ms": new("2000"), "min.cleanable.dirty.ratio": new("0")}
		}
		_, err := s.admin.CreateTopic(h.t.Context(), historyPartitions, -1, settings, topic)
		must.Succeed(h.t, err)
		s.ends(topic)
	}
	h.topics = append(h.topics, topics...)
}

// write adds some rounds of records to all partitions. Every third transaction is aborted.
func (h *history) write(s *site, rounds int) {
	h.writeWhile(s, func(round int) bool { return round < rounds })
}

func (h *history) keepWriting(s *site) (stop func()) {
	ctx, cancel := context.WithCancel(h.t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		h.writeWhile(s, func(round int) bool {
			time.Sleep(time.Duration(1+round/2) * 100 * time.Millisecond) // a slow machine must not get a long backlog
			return ctx.Err() == nil
		})
	})
	stop = func() {
		cancel()
		writer.Wait()
	}
	h.t.Cleanup(stop)
	return stop
}

func (h *history) writeWhile(s *site, more func(round int) bool) {
	ctx := context.WithoutCancel(h.t.Context())
	plain, transactional := s.newClient(kgo.ProducerLinger(0)), s.newClient(kgo.TransactionalID("history"), kgo.ProducerLinger(0))
	defer plain.Close()
	defer transactional.Close()
	for round := 0; more(round); round++ {
		direct, inTransaction, commit := h.newRecords(h.topics[:2]), h.newRecords(h.topics[2:]), kgo.TransactionEndTry(round%3 != 1)
		for _, err := range []error{
			plain.ProduceSync(ctx, direct...).FirstErr(), transactional.BeginTransaction(),
			transactional.ProduceSync(ctx, inTransaction...).FirstErr(), transactional.EndTransaction(ctx, commit),
		} {
			if err != nil {
				h.t.Errorf("write round %d: %v", round, err)
				return
			}
		}
		if commit {
			direct = append(direct, inTransaction...)
		}
		for _, r := range direct {
			e := entry{r.Offset, string(r.Value)}
			h.logs[e.field(0)] = append(h.logs[e.field(0)], e)
		}
	}
}

func (h *history) newRecords(topics []string) (records []*kgo.Record) {
	for _, topic := range topics {
		for i := range int32(3 * historyPartitions) {
			h.number++
			key := fmt.Sprint("hot", h.number%7)
			if h.number%5 == 0 {
				key = fmt.Sprint("cold", h.number)
			}
			value := fmt.Sprintf("%s-%d %s %d", topic, i%historyPartitions, key, h.number)
			records = append(records, &kgo.Record{Topic: topic, Partition: i % historyPartitions, Key: []byte(key), Value: []byte(value)})
		}
	}
	return records
}

// commitGroups lets a group named after each topic stop in the middle of partition 0.
func (h *history) commitGroups(s *site) {
	for _, topic := range h.topics {
		log := h.logs[topic+"-0"]
		next := len(log) * 2 / 3
		for topic == tableTopic && !strings.HasPrefix(log[next].field(1), "cold") { // which compaction keeps
			next--
		}
		s.commit(topic, topic, log[next-1].offset+1)
		h.next[topic] = log[next].value
	}
}

func (h *history) checkGroups(s *site) {
	h.t.Helper()
	for topic, want := range h.next {
		offset, log := s.committed(topic, topic), s.records(topic)[0]
		if next := slices.IndexFunc(log, func(r *kgo.Record) bool { return r.Offset >= offset }); next < 0 || string(log[next].Value) != want {
			h.t.Errorf("group %s is at offset %d, where it does not continue with %q", topic, offset, want)
		}
	}
}

// check requires each record once and in order, at its offset unless the topic is named. Compaction
// may have removed a record whose key has a later one.
func (h *history) check(reader string, read []entry, named []string) {
	h.t.Helper()
	byPartition := map[string][]entry{}
	for _, e := range read {
		byPartition[e.field(0)] = append(byPartition[e.field(0)], e)
	}
	for partition, log := range h.logs {
		topic, _, _ := strings.Cut(partition, "-")
		got, latest := byPartition[partition], map[string]entry{}
		for _, e := range log {
			latest[e.field(1)] = e
		}
		for _, want := range log {
			switch {
			case len(got) > 0 && got[0].value == want.value && (got[0].offset == want.offset || slices.Contains(named, topic)):
				got = got[1:]
			case topic != tableTopic || latest[want.field(1)] == want:
				h.t.Fatalf("%s has read %v in place of %v", reader, got[:min(len(got), 1)], want)
			}
		}
		if len(got) > 0 {
			h.t.Fatalf("%s has read %v after the last record", reader, got[0])
		}
	}
	h.t.Logf("%s has read %d records", reader, len(read))
}

func (h *history) readWithKcat(s *site) (read []entry) {
	for _, topic := range h.topics {
		arguments := []string{"-C", "-b", s.address, "-t", topic, "-e", "-q", "-X", "isolation.level=read_committed", "-f", "%o\t%s\n"}
		for line := range strings.Lines(harness.Command{Program: harness.Find(h.t, "kcat"), Arguments: arguments}.Run(h.t)) {
			read = append(read, h.parse(line))
		}
	}
	return read
}

func (h *history) readWithJava(s *site, version string) (read []entry) {
	var mutex sync.Mutex
	missing := map[string]bool{}
	for log := range maps.Values(h.logs) {
		missing[log[len(log)-1].value] = true
	}
	consumer := harness.Launch(h.t, harness.Command{
		Program: filepath.Join(harness.ShellTools(h.t, version), "kafka-console-consumer.sh"), Env: []string{"KAFKA_JIT=1", "KAFKA_HEAP=128m"},
		Arguments: []string{
			"--bootstrap-server", s.address, "--include", strings.Join(h.topics, "|"), "--from-beginning", "--isolation-level", "read_committed",
			"--property", "print.offset=true",
		},
	}, func(line string) {
		mutex.Lock()
		defer mutex.Unlock()
		if line, is := strings.CutPrefix(line, "Offset:"); is {
			read = append(read, h.parse(line))
			delete(missing, read[len(read)-1].value)
		}
	})
	testwait.Until(h.t, mirrorcli.Timeout, "Java has read the last records", func() bool {
		mutex.Lock()
		defer mutex.Unlock()
		return len(missing) == 0
	})
	consumer.Terminate(h.t, mirrorcli.Timeout)
	return read
}

func (h *history) parse(line string) (e entry) {
	offset, value, _ := strings.Cut(strings.TrimSpace(line), "\t")
	if _, err := fmt.Sscan(offset, &e.offset); err != nil {
		h.t.Errorf("%q: %v", line, err)
	}
	e.value = value
	return e
}
