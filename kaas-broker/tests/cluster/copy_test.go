package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// transactionTimeout is longer than any fault: no transaction is aborted because its coordinator
// moves.
const transactionTimeout = 15 * time.Second

// transform has two programs copy a topic in transactions, each record into the partition of the
// same number.
func (l *faultRun) transform(ctx context.Context, from, to string) {
	w := l.add("copies")
	for n := range 2 {
		l.others.Go(func() {
			for ctx.Err() == nil {
				l.copyUntilError(ctx, w, from, to, fmt.Sprintf("%s-%d", to, n))
			}
		})
	}
}

// copyUntilError is one process of a program. After an error it ends, and the next one goes on from
// what is committed.
func (l *faultRun) copyUntilError(ctx context.Context, w *worker, from, to, id string) {
	program, err := kgo.NewGroupTransactSession(options(l.cluster.Bootstrap(),
		kgo.DefaultProduceTopic(to), kgo.TransactionalID(id), kgo.TransactionTimeout(transactionTimeout),
		kgo.ConsumerGroup(to), kgo.ConsumeTopics(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.SessionTimeout(session), kgo.HeartbeatInterval(500*time.Millisecond))...)
	if err != nil {
		l.t.Error(err)
		return
	}
	defer program.Close()
	for ctx.Err() == nil {
		fetches := program.PollRecords(ctx, 200)
		if fetches.NumRecords() == 0 {
			continue
		}
		committed, err := transact(program, fetches)
		if err != nil {
			l.reached(id, err)
			return
		}
		if committed {
			w.progress.Add(int64(fetches.NumRecords()))
		}
	}
}

// transact copies records in one transaction, and reports whether it was committed.
func transact(program *kgo.GroupTransactSession, fetches kgo.Fetches) (bool, error) {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if err := program.Begin(); err != nil {
		return false, fmt.Errorf("begin a transaction: %w", err)
	}
	var failure atomic.Pointer[error]
	fetches.EachRecord(func(r *kgo.Record) {
		program.Produce(ctx, &kgo.Record{Partition: r.Partition, Value: r.Value}, func(_ *kgo.Record, err error) {
			if err != nil {
				failure.Store(&err)
			}
		})
	})
	if err := program.Client().Flush(ctx); err != nil {
		return false, fmt.Errorf("flush: %w", err)
	}
	committing := failure.Load() == nil && harness.StillHeld(program.Client(), fetches)
	committed, err := program.End(ctx, kgo.TransactionEndTry(committing))
	if err == nil && failure.Load() != nil {
		err = *failure.Load()
	}
	if err != nil {
		return committed, fmt.Errorf("end a transaction: %w", err)
	}
	return committed, nil
}

// judgeCopies waits until the copies are complete and compares.
func (l *faultRun) judgeCopies(from, to string) {
	l.t.Helper()
	var originals, copies [][]string
	l.await("everything is copied", func() bool {
		originals, copies = l.values(from), l.values(to)
		return count(copies) >= count(originals)
	})
	for partition := range originals {
		if !slices.Equal(originals[partition], copies[partition]) {
			at := 0
			for at < min(len(originals[partition]), len(copies[partition])) && originals[partition][at] == copies[partition][at] {
				at++
			}
			l.t.Errorf("partition %d has %d records and %d copies, which differ from %d on", partition, len(originals[partition]), len(copies[partition]), at)
		}
	}
	l.t.Logf("%d records copied exactly once", count(originals))
}

// values are the committed records of a topic.
func (l *faultRun) values(topic string) [][]string {
	l.t.Helper()
	values := make([][]string, partitions)
	for partition, log := range readAll(l.t, l.cluster.Bootstrap(), topic, kgo.FetchIsolationLevel(kgo.ReadCommitted())) {
		for _, r := range log {
			if !r.Attrs.IsControl() {
				values[partition] = append(values[partition], string(r.Value))
			}
		}
	}
	return values
}

func count(logs [][]string) (total int) {
	for _, log := range logs {
		total += len(log)
	}
	return total
}
