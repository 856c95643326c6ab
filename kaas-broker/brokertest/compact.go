package brokertest

import (
	"context"
	"errors"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Compact compacts every partition of a topic now, and returns when consumers get only the newest
// record of each key. It fails the test unless the topic's cleanup.policy includes compact.
//
// As in Kafka, the active segment is never compacted. So Compact begins a new one with a transaction
// marker, which consumers skip, but which takes one offset. Open transactions and
// min.compaction.lag.ms exempt records as usual. A tombstone stays until a later call after
// delete.retention.ms.
func (b *Broker) Compact(topic string) {
	b.t.Helper()
	done := map[int32]bool{}
	await(b.t, "compact topic "+topic, func(ctx context.Context) error {
		r, err := b.anyRunning()
		if err != nil {
			return err
		}
		view, err := r.metadata(ctx, topic)
		if err != nil {
			return err
		}
		if code := view.Topics[0].ErrorCode; code == kerr.UnknownTopicOrPartition.Code {
			return permanentError{errUnknownEverywhere}
		} else if code != 0 {
			return responseError(code, nil)
		}
		for _, p := range view.Topics[0].Partitions {
			if !done[p.Partition] {
				if err := b.compactAt(ctx, p.Leader, topic, p.Partition); err != nil {
					return err
				}
				done[p.Partition] = true
			}
		}
		return nil
	})
}

// Compact is [Broker.Compact] for the whole cluster.
func (c *Cluster) Compact(topic string) {
	c.t.Helper()
	c.brokers[0].Compact(topic)
}

func (b *Broker) compactAt(ctx context.Context, leader int32, topic string, index int32) error {
	r, err := b.runningBroker(leader)
	if err != nil {
		return err
	}
	p, err := r.hooks.Partition(ctx, topic, index)
	switch {
	case err != nil:
		return err
	case !p.Config().Compact:
		return permanentError{errors.New("its cleanup.policy does not include compact")}
	case p.Size() == 0:
		return nil
	}
	ticket, err := r.roll(p)
	if err == nil {
		err = ticket.WaitDurable(ctx)
	}
	if err == nil {
		err = p.Compact(ctx)
	}
	if err != nil && p.Err() == nil { // the next leader would fail too
		return permanentError{err}
	}
	return err
}

// roll appends a marker that ends no transaction to a new segment.
func (r *run) roll(p *storage.Partition) (storage.Ticket, error) {
	r.rolling.Lock()
	defer r.rolling.Unlock()
	usual := p.Config()
	defer p.SetConfig(usual)
	tiny := usual
	tiny.SegmentBytes = batch.HeaderSize
	p.SetConfig(tiny)
	return p.AppendMarker(storage.MarkerAppend{ProducerID: math.MaxInt64, Marker: batch.Marker{Commit: true}})
}
