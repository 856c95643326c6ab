package mirror

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// The isolation levels of Fetch.
const (
	readUncommitted int8 = iota
	readCommitted
)

// fetch returns a response with at least one batch.
func (s *site) fetch(topic string, partition int32, offset int64, isolation int8) (fetched *kmsg.FetchResponseTopicPartition) {
	s.t.Helper()
	asked := kmsg.NewFetchRequestTopicPartition()
	asked.Partition, asked.FetchOffset, asked.PartitionMaxBytes = partition, offset, 1<<20
	request := kmsg.NewPtrFetchRequest()
	request.MinBytes, request.MaxWaitMillis, request.IsolationLevel = 1, 500, isolation
	request.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{asked}}}
	harness.Eventually(s.t, mirrorcli.Timeout, func() error {
		response, err := request.RequestWith(s.t.Context(), s.client.Broker(int(s.leader(topic, partition))))
		if err != nil {
			return err
		}
		if fetched = &response.Topics[0].Partitions[0]; len(fetched.RecordBatches) == 0 {
			return errors.Join(fmt.Errorf("%s-%d has no batch at offset %d", topic, partition, offset), kerr.ErrorForCode(fetched.ErrorCode))
		}
		return nil
	})
	return fetched
}

// batches returns a partition's batches from an offset to the high watermark.
func (s *site) batches(topic string, partition int32, next int64) (all []batch.Batch) {
	s.t.Helper()
	for end := s.ends(topic)[partition]; next < end; {
		b, rest, err := batch.Next(s.fetch(topic, partition, next, readUncommitted).RecordBatches)
		must.Succeed(s.t, err)
		for ; err == nil; b, rest, err = batch.Next(rest) { // Kafka may cut the last batch
			if b.Count() == 0 && b.BaseSequence() == -2 {
				s.t.Fatalf("%s-%d: Fetch returned a filler at offset %d", topic, partition, b.BaseOffset())
			}
			all, next = append(all, b), b.LastOffset()+1
		}
	}
	return all
}

// records returns the committed records of each partition. It waits for open transactions.
func (s *site) records(topic string) [][]*kgo.Record {
	s.t.Helper()
	starts, ends := s.starts(topic), s.ends(topic)
	logs := make([][]*kgo.Record, len(ends))
	for p, end := range ends {
		at := kgo.ProcessFetchPartitionOpts{Topic: topic, Partition: int32(p), Offset: starts[p], IsolationLevel: kgo.ReadCommitted()}
		for at.Offset < end {
			read, next := kgo.ProcessFetchPartition(at, s.fetch(topic, at.Partition, at.Offset, readCommitted), kgo.DefaultDecompressor(), nil)
			must.Succeed(s.t, read.Err)
			logs[p], at.Offset = append(logs[p], read.Records...), next
		}
	}
	return logs
}

// wantLog compares the committed records of partition 0, each given as OFFSET:VALUE.
func (s *site) wantLog(topic string, want ...string) {
	s.t.Helper()
	var got []string
	for _, r := range s.records(topic)[0] {
		got = append(got, fmt.Sprintf("%d:%s", r.Offset, r.Value))
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("%s has %q, want %q", topic, got, want)
	}
}

// awaitGap waits until compaction has removed a batch from the middle of partition 0.
func (s *site) awaitGap(topic string) {
	s.t.Helper()
	testwait.Until(s.t, mirrorcli.Timeout, topic+" has a gap", func() bool {
		all := s.batches(topic, 0, 0)
		for i := 1; i < len(all); i++ {
			if all[i].BaseOffset() > all[i-1].LastOffset()+1 {
				return true
			}
		}
		return false
	})
}

// wantSameBytes compares all batches from the source's log start on, except those to be ignored.
func (s *site) wantSameBytes(source *site, topic string, ignore func(batch.Batch) bool) {
	s.t.Helper()
	s.catchUp(source, topic)
	for partition, start := range source.starts(topic) {
		got, want := s.batches(topic, int32(partition), start), source.batches(topic, int32(partition), start)
		if ignore != nil {
			got, want = slices.DeleteFunc(got, ignore), slices.DeleteFunc(want, ignore)
		}
		for i := range min(len(got), len(want)) {
			if !bytes.Equal(got[i], want[i]) {
				s.t.Fatalf("%s-%d differs at offset %d:\n%.100x\nthe source has\n%.100x", topic, partition, want[i].BaseOffset(), got[i], want[i])
			}
		}
		if len(got) != len(want) || len(want) == 0 {
			s.t.Fatalf("%s-%d has %d batches, and %d on the source", topic, partition, len(got), len(want))
		}
	}
}
