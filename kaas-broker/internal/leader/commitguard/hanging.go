package commitguard

// The records that a coordinator partition has lost may have added partitions to a transaction. No
// marker reaches those, so they would block read_committed consumers for ever. A sweep ends them:
//
//  1. The leaders list the open transactions of all partitions.
//  2. The coordinators of all slots say what they know of these producer ids.
//  3. The leaders abort the transactions of the producer ids that are retired, or that no slot has.
//
// Such a producer id never comes back, and has no commit whose markers are still due. So the abort is
// right whenever it arrives, and any broker may repeat a sweep. The order matters: a producer that
// registered between the second step and a later first one would seem to be unknown.

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// openTransaction is a transaction in one partition.
type openTransaction struct {
	Key         assignment.Key `json:"key"`
	ProducerID  int64          `json:"producerId"`
	FirstOffset int64          `json:"firstOffset"`
}

// sweep returns the transactions that it has aborted. Beside an error, others may be left.
func (g Guard) sweep(ctx context.Context) (aborted []adminapi.HangingTransaction, _ error) {
	topics := g.Catalog.Snapshot()
	open, incomplete := gather(ask(ctx, g, openMethod, request[struct{}]{Keys: partitionsOf(topics)}, answerOpen))
	producerIDs := make([]int64, len(open))
	for i, t := range open {
		producerIDs[i] = t.ProducerID
	}
	producers, err := g.findProducers(ctx, producerIDs)
	if err != nil {
		return nil, err
	}
	var hanging request[[]int64]
	for _, t := range open {
		switch p, known := producers[t.ProducerID]; {
		case !known || p.Retired:
			hanging.Keys = append(hanging.Keys, t.Key)
			hanging.Query = append(hanging.Query, t.ProducerID)
		case p.Retiring:
			incomplete = cmp.Or(incomplete, fmt.Errorf("the transaction of %s waits for its markers", p.TransactionalID))
		}
	}
	slices.Sort(hanging.Query)
	hanging.Keys = slices.Compact(hanging.Keys) // the transactions of a partition are adjacent
	ended, err := gather(ask(ctx, g, abortMethod, hanging, answerAbort))
	for _, t := range ended {
		topic, _ := topics.ByID(t.Key.Topic)
		aborted = append(aborted, adminapi.HangingTransaction{
			Topic: topic.Name, Partition: t.Key.Partition, FirstOffset: t.FirstOffset,
			ProducerID: t.ProducerID, ID: producers[t.ProducerID].TransactionalID,
		})
	}
	return aborted, cmp.Or(err, incomplete)
}

func partitionsOf(topics *catalog.Snapshot) (keys []assignment.Key) {
	for _, topic := range topics.Topics() {
		if topic.Mirror.Follows() {
			continue // its transactions are those of the source
		}
		for index := range topic.Partitions {
			keys = append(keys, assignment.Key{Topic: topic.ID, Partition: index})
		}
	}
	return keys
}

func answerOpen(_ context.Context, local *dataplane.Plane, r request[struct{}]) partial[openTransaction] {
	return eachOpen(local, r.Keys, func(*storage.Partition, openTransaction) (bool, error) { return true, nil })
}

// answerAbort takes sorted producer ids.
func answerAbort(ctx context.Context, local *dataplane.Plane, r request[[]int64]) partial[openTransaction] {
	return eachOpen(local, r.Keys, func(p *storage.Partition, t openTransaction) (bool, error) {
		if _, chosen := slices.BinarySearch(r.Query, t.ProducerID); !chosen {
			return false, nil
		}
		// The highest epochs are accepted, whichever ones the lost records had.
		marker := storage.MarkerAppend{ProducerID: t.ProducerID, Epoch: math.MaxInt16, Marker: batch.Marker{CoordinatorEpoch: math.MaxInt32}}
		ticket, err := p.AppendMarker(marker)
		if err == nil {
			err = ticket.WaitDurable(ctx)
		}
		return err == nil, err
	})
}

// eachOpen visits the open transactions of some partitions, and returns those that visit chooses.
func eachOpen(local *dataplane.Plane, keys []assignment.Key, visit func(*storage.Partition, openTransaction) (bool, error)) (r partial[openTransaction]) {
	led := map[assignment.Key]*storage.Partition{}
	for _, l := range local.Partitions.Leaderships() {
		led[l.Key] = l.Partition
	}
	for _, k := range keys {
		p := led[k]
		if p == nil {
			r.Error = "a partition has no leader"
			continue
		}
		for _, producer := range p.Producers() {
			if producer.TransactionStart < 0 || p.Following() {
				continue
			}
			t := openTransaction{k, producer.ID, producer.TransactionStart}
			switch chosen, err := visit(p, t); {
			case err != nil:
				r.Error = err.Error()
			case chosen:
				r.Found = append(r.Found, t)
			}
		}
	}
	return r
}

// findProducers asks the coordinators of all slots. Beside an error, the result is incomplete.
func (g Guard) findProducers(ctx context.Context, producerIDs []int64) (map[int64]coordinator.FoundProducer, error) {
	all := map[int64]coordinator.FoundProducer{}
	if len(producerIDs) == 0 {
		return all, nil
	}
	found, err := gather(ask(ctx, g, producersMethod, request[[]int64]{g.slots(), producerIDs}, answerProducers))
	for _, ofSlot := range found {
		maps.Copy(all, ofSlot)
	}
	return all, err
}

type producersOfSlot = map[int64]coordinator.FoundProducer

// answerProducers takes producer ids.
func answerProducers(ctx context.Context, local *dataplane.Plane, r request[[]int64]) (response partial[producersOfSlot]) {
	for _, k := range r.Keys {
		found, err := local.Groups.FindProducers(ctx, int(k.Partition), r.Query)
		if err != nil {
			response.Error = fmt.Sprintf("coordinator partition %d: %v", k.Partition, err)
		}
		response.Found = append(response.Found, found)
	}
	return response
}
