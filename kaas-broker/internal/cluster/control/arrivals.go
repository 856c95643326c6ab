package control

import (
	"context"
	"sync"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// arrivals queues the partitions that brokers report on a new volume, until the store records them.
// It has a buffer of one.
type arrivals chan []active.Led

// offer never blocks. It drops reports while earlier ones are being written, because they are
// repeated until they are recorded.
func (a arrivals) offer(moved []active.Led) {
	select {
	case a <- moved:
	default:
	}
}

// record writes until ctx ends.
func (a arrivals) record(ctx context.Context, store *metastore.Store, log zerolog.Logger) {
	for {
		var moved []active.Led
		select {
		case <-ctx.Done():
			return
		case moved = <-a:
		}
		var changes sync.WaitGroup // they share one write of the assignment
		for _, led := range moved {
			changes.Go(func() {
				if err := store.Arrived(ctx, led.Topic, led.Partition, led.Location); err != nil {
					log.Debug().Err(err).Stringer("topic", led.Topic).Int32("partition", led.Partition).Str("volume", led.Location.Volume).
						Msg("the new volume of a partition could not be recorded, which is tried again")
				}
			})
		}
		changes.Wait()
	}
}
