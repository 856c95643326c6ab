// Package offsetecho copies committed offsets to the topic __consumer_offsets, in Kafka's format, for
// tools that read it. No broker reads that topic: the coordinator partitions remain the truth.
package offsetecho

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

const (
	batchBytes = 512 << 10
	// recordOverhead is an upper bound of a record's size beside its key and value.
	recordOverhead = 32
	// longFailure is longer than a failover of the topic's leaders. A partition that no slot has tried
	// for that long no longer counts as failing.
	longFailure = 30 * time.Second
)

// Options are what an Echo works with. All are required.
type Options struct {
	Catalog  *catalog.Catalog
	Appender peer.Appender
	Now      func() time.Time
}

// Echo implements coordinator.OffsetEcho. It is safe for concurrent use.
type Echo struct {
	options Options

	mu       sync.Mutex
	failures map[int32]failure // by partition
}

type failure struct {
	err         error
	first, last time.Time
}

// New returns an Echo.
func New(o Options) *Echo { return &Echo{options: o, failures: map[int32]failure{}} }

// Destination is the id of the topic, which the active controller creates.
func (e *Echo) Destination() uuid.UUID {
	id, _ := e.options.Catalog.TopicID(catalog.OffsetsTopic)
	return id
}

// Send writes to all partitions at once, and to each up to its first failure.
func (e *Echo) Send(ctx context.Context, changes []coordinator.OffsetChange) (failed []coordinator.OffsetChange) {
	topic, known := e.options.Catalog.Snapshot().ByName(catalog.OffsetsTopic)
	if !known {
		return changes
	}
	byPartition := map[int32][]coordinator.OffsetChange{}
	for i := range changes {
		index := partitionOf(changes[i].Group, topic.Partitions)
		byPartition[index] = append(byPartition[index], changes[i])
	}
	var work sync.WaitGroup
	for index, own := range byPartition {
		work.Go(func() {
			rest, err := e.write(ctx, topic, index, own)
			e.mu.Lock()
			defer e.mu.Unlock()
			failed = append(failed, rest...)
			e.noteLocked(index, err)
		})
	}
	work.Wait()
	return failed
}

// write returns the changes that it has not written. The records have the present time, because
// retention would delete those of old commits.
func (e *Echo) write(ctx context.Context, topic *catalog.Topic, index int32, changes []coordinator.OffsetChange) ([]coordinator.OffsetChange, error) {
	limit := int(min(batchBytes, int64(topic.Effective.MaxMessageBytes), topic.Effective.SegmentBytes))
	for len(changes) > 0 {
		builder, now, size, taken := batch.NewBuilder(), e.options.Now().UnixMilli(), batch.HeaderSize, 0
		for ; taken < len(changes); taken++ {
			key, value := encode(&changes[taken])
			size += recordOverhead + len(key) + len(value)
			if size > limit && taken > 0 {
				break
			}
			builder.Add(now, key, value)
		}
		records, err := builder.Build()
		if err == nil {
			err = e.options.Appender.Append(ctx, peer.Key{Topic: topic.ID, Partition: index}, records)
		}
		if err != nil {
			return changes, err
		}
		changes = changes[taken:]
	}
	return nil, nil
}

func (e *Echo) noteLocked(index int32, err error) {
	now := time.Now()
	switch before := e.failures[index]; {
	case err == nil:
		delete(e.failures, index)
	case now.Sub(before.last) >= longFailure:
		e.failures[index] = failure{err, now, now}
	default:
		e.failures[index] = failure{err, before.first, now}
	}
}

// Problems lists the partitions to which writes keep failing. A nil Echo has none.
func (e *Echo) Problems() (all []declare.Problem) {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for index, f := range e.failures {
		if time.Since(f.last) < longFailure && f.last.Sub(f.first) >= longFailure {
			all = append(all, declare.Problem{
				Kind: declare.OffsetsTopicBehind, Topic: catalog.OffsetsTopic,
				Message: fmt.Sprintf("offsets cannot be copied to %s-%d, so tools that read it show old ones: %v", catalog.OffsetsTopic, index, f.err),
			})
		}
	}
	return all
}
