package oldcluster

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// Bulk is a topic with real amounts of data, in closed segments of the default size. A record has
// 1 KiB, and its offset as its key, in eight bytes.
type Bulk struct {
	Topic      string
	Partitions int
	Bytes      int64 // of each partition
}

const (
	bulkRecordBytes  = 1 << 10
	bulkBatchRecords = 256
)

// writeBulk follows the steps that need all topics to be alike.
func (w *writer) writeBulk(ctx context.Context) error {
	for _, bulk := range w.Bulk {
		topic := w.addTopic(bulk.Topic, bulk.Partitions)
		for partition := range topic.Partitions {
			path, records := topicdir.PartitionPath(topic, partition, 0), bulk.Bytes/bulkRecordBytes
			if err := w.initPartition(path); err != nil {
				return err
			}
			if err := w.appendBulk(ctx, path, 0, records); err != nil {
				return err
			}
			// The record of a second leader closes the last segment.
			if err := w.appendBulk(ctx, path, records, records+1); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *writer) appendBulk(ctx context.Context, path string, offset, end int64) error {
	p, err := w.take(ctx, path, storage.DefaultConfig())
	if err != nil {
		return err
	}
	value, now := w.randomBytes(bulkRecordBytes), time.Now().UnixMilli()
	for offset < end {
		builder := batch.NewBuilder()
		for full := min(offset+bulkBatchRecords, end); offset < full; offset++ {
			builder.Add(now, binary.BigEndian.AppendUint64(nil, uint64(offset)), value)
		}
		b, err := builder.Build()
		if err != nil {
			return err
		}
		ticket, err := p.Append(b, storage.AppendOptions{})
		if err != nil {
			return err
		}
		if err := ticket.WaitDurable(ctx); err != nil {
			return err
		}
	}
	return p.Handover(ctx)
}
