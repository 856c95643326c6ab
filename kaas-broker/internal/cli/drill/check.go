package drill

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	staleLeaderTime = 5 * time.Second
	// damageInterval is the time between two questions for damage during a read.
	damageInterval = time.Second
)

// check compares the history of a workload with its logs. After an error the findings are incomplete.
func (s *session) check(ctx context.Context, w *workload) (findings, error) {
	found := w.history.takeRewound()
	events := w.history.snapshot()
	judged, err := s.compare(ctx, w, events)
	// A replaced leader of Apache Kafka that wakes up can briefly give an outdated end of the log.
	if judged.Lost > 0 && !s.isKaas && retry.Sleep(ctx, staleLeaderTime) == nil {
		judged, err = s.compare(ctx, w, events)
	}
	found.add(judged)
	return found, err
}

func (s *session) compare(ctx context.Context, w *workload, events []event) (findings, error) {
	ctx, stop := s.untilDamaged(ctx)
	defer stop()
	var logs [][]*kgo.Record
	// A transaction that a fault has left open holds the reader up until its timeout.
	err := s.await(ctx, s.Timeout+transactionTimeout, "reading "+w.topic, func(ctx context.Context) (err error) {
		logs, err = w.readLogs(ctx, firstOffsets(events))
		return err
	})
	if err != nil {
		return findings{}, cmp.Or(context.Cause(ctx), err)
	}
	return judge(w.topic, events, logs), nil
}

// untilDamaged returns a context that ends with errDamaged when a broker reports damage. A broker may
// find that only when it is read, and the reading client then retries in silence.
func (s *session) untilDamaged(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for retry.Sleep(ctx, damageInterval) == nil {
			if s.damage(ctx).Damaged > 0 {
				cancel(errDamaged)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		watcher.Wait()
	}
}

// readLogs returns the committed records from the first offsets to at least the current ends.
func (w *workload) readLogs(ctx context.Context, first map[int32]int64) ([][]*kgo.Record, error) {
	// The markers show that the reader has passed an aborted transaction at the end of a log.
	client, err := w.connect(kgo.KeepControlRecords())
	if err != nil {
		return nil, err
	}
	defer client.Close()
	listed, err := kadm.NewClient(client).ListEndOffsets(ctx, w.topic)
	if err = cmp.Or(err, listed.Error()); err != nil {
		return nil, err
	}
	starts, ends := map[int32]kgo.Offset{}, map[int32]int64{}
	for partition, start := range first {
		end, is := listed.Lookup(w.topic, partition)
		if !is {
			return nil, fmt.Errorf("partition %d is not listed", partition)
		}
		if start < end.Offset {
			starts[partition], ends[partition] = kgo.NewOffset().At(start), end.Offset
		}
	}
	client.AddConsumePartitions(map[string]map[int32]kgo.Offset{w.topic: starts})
	logs := make([][]*kgo.Record, w.partitions)
	for len(ends) > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("%d partitions were not read to their end: %w", len(ends), err)
		}
		for r := range fetches.RecordsAll() {
			if !r.Attrs.IsControl() {
				logs[r.Partition] = append(logs[r.Partition], r)
			}
			if r.Offset+1 >= ends[r.Partition] {
				delete(ends, r.Partition)
			}
		}
	}
	return logs, nil
}

// damage returns the session's partitions that their brokers report as damaged. kaas stops such a
// partition, so that no reader can see what it has lost.
func (s *session) damage(ctx context.Context) (found findings) {
	ctx, cancel := context.WithTimeout(ctx, min(s.Timeout, 10*time.Second))
	defer cancel()
	for _, p := range s.admin.Problems(ctx) {
		if s.isDamage(p) {
			found.Damaged++
			found.messages = append(found.messages, p.Topic+": damaged: "+p.Message)
		}
	}
	return found
}

func (s *session) isDamage(p declare.Problem) bool {
	return p.Kind == declare.PartitionDamaged && slices.Contains(s.topics(), p.Topic)
}
