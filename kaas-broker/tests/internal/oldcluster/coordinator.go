package oldcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// commits is how often each offset is written. Between two trims, a coordinator's log has one to
// four times its live size.
const commits = 2

// slots are the coordinator's partitions.
type slots []*storage.Partition

func (s slots) Acquire(_ context.Context, number int) (*storage.Partition, error) {
	return s[number], s[number].Err()
}

type producerIDs struct{ next int64 }

func (p *producerIDs) Next(context.Context) (int64, error) {
	p.next++
	return p.next - 1, nil
}

func (w *writer) writeCoordinator(ctx context.Context) error {
	led, err := w.takeSlots(ctx)
	if err != nil {
		return err
	}
	c := coordinator.New(w.withStreams(coordinator.Options{Source: led, Slots: len(led), ProducerIDs: &producerIDs{}}))
	running, stop := context.WithCancelCause(ctx)
	var work sync.WaitGroup
	work.Go(func() { stop(c.Run(running)) })
	for err == nil && c.Served() < len(led) {
		err = retry.Sleep(running, time.Millisecond)
	}
	err = cmp.Or(err, w.writeGroups(running, c), w.writeTransactionalIDs(running, c))
	stop(nil)
	work.Wait()
	for _, p := range led {
		err = errors.Join(err, p.Handover(ctx))
	}
	return err
}

func (w *writer) takeSlots(ctx context.Context) (slots, error) {
	parent := path.Join(clusterPath, path.Dir(stores.SlotPath(0)))
	if err := w.volume.FS().MkdirAll(parent); err != nil {
		return nil, err
	}
	dir, err := w.volume.OpenDir(parent)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	count, err := slot.EnsureSlots(dir, stores.ClusterSlots, 0)
	config := slot.Config()
	config.FlushMessages = offsets // a sync for each request would take minutes on a disk
	led := make(slots, count)
	for number := 0; err == nil && number < count; number++ {
		led[number], err = w.take(ctx, path.Join(clusterPath, stores.SlotPath(number)), config)
	}
	return led, err
}

// writeGroups gives each group consecutive partitions, and fewer offsets only if the cluster has
// too few of those.
func (w *writer) writeGroups(ctx context.Context, c *coordinator.Coordinator) error {
	all := len(w.topics) * w.Partitions
	for group := range w.scaled(deadGroups) {
		request, first := coordinator.StandaloneCommit(nil), w.random.IntN(all)
		for i := range min(offsets/deadGroups, all) {
			at := (first + i) % all
			topic, partition := w.topics[at/w.Partitions], at%w.Partitions
			request.Offsets = append(request.Offsets, coordinator.CommitOffset{
				Partition: offset.Partition{Topic: topic.Name, Partition: int32(partition)}, TopicID: topic.ID,
				Offset: w.random.Int64N(int64(w.Segments(partition))), LeaderEpoch: -1,
			})
		}
		name := fmt.Sprint("console-consumer-", group)
		if group%streamsShare == streamsShare-1 {
			name = fmt.Sprint("streams-application-", group)
			if err := runStreamsApplication(ctx, c, name, request.Offsets[0].Topic); err != nil {
				return err
			}
		}
		for range commits {
			errs, err := c.Commit(ctx, name, request)
			if err := cmp.Or(err, errors.Join(errs...)); err != nil {
				return fmt.Errorf("commit offsets: %w", err)
			}
		}
	}
	return nil
}

func (w *writer) writeTransactionalIDs(ctx context.Context, c *coordinator.Coordinator) error {
	request := coordinator.InitProducer{Timeout: time.Minute, Producer: coordinator.Producer{ID: -1, Epoch: -1}}
	for range w.scaled(producers) {
		if _, err := c.InitProducerID(ctx, fmt.Sprintf("job-%x", w.randomBytes(16)), request); err != nil {
			return fmt.Errorf("register a transactional id: %w", err)
		}
	}
	return nil
}
