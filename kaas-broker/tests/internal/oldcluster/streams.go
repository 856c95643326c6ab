package oldcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

const (
	// streamsShare says that each tenth group is that of a stopped Kafka Streams application.
	streamsShare   = 10
	streamsThreads = 4
)

// runStreamsApplication lets members join a group and leave it. It stays as an empty streams group
// with its topology, and their records stay in the coordinator's log.
func runStreamsApplication(ctx context.Context, c *coordinator.Coordinator, group, source string) error {
	topology := &streams.Topology{Subtopologies: []streams.Subtopology{{ID: "0", SourceTopics: []string{source}}}}
	none := []streams.Tasks{}
	for thread := range streamsThreads {
		joined, err := c.StreamsHeartbeat(ctx, group, streams.Heartbeat{
			MemberID: fmt.Sprint("thread-", thread), ProcessID: new(fmt.Sprint("process-", thread/2)), RebalanceTimeout: time.Minute,
			Topology: topology, Active: none, Standby: none, Warmup: none,
		})
		if err != nil || thread == 0 && len(joined.Assignment.Active) == 0 {
			return fmt.Errorf("join a streams group: %w", cmp.Or(err, errors.New("its first member has no tasks")))
		}
	}
	for thread := range streamsThreads {
		leave := streams.Heartbeat{MemberID: fmt.Sprint("thread-", thread), Epoch: consumer.LeaveEpoch, RebalanceTimeout: -time.Millisecond}
		if _, err := c.StreamsHeartbeat(ctx, group, leave); err != nil {
			return fmt.Errorf("leave a streams group: %w", err)
		}
	}
	return nil
}

// catalog shows the topics to the coordinator.
type catalog struct{ topics []topicdir.Topic }

func (c *catalog) Lookup(name string) (id uuid.UUID, partitions int32, found bool) {
	for _, t := range c.topics {
		if t.Name == name {
			return t.ID, t.Partitions, true
		}
	}
	return uuid.Nil, 0, false
}

func (c *catalog) Name(id uuid.UUID) (name string, found bool) {
	for _, t := range c.topics {
		if t.ID == id {
			return t.Name, true
		}
	}
	return "", false
}

func (c *catalog) Names() iter.Seq[string] {
	var names []string
	for _, t := range c.topics {
		names = append(names, t.Name)
	}
	return slices.Values(names)
}

// withStreams assigns tasks without any delay.
func (w *writer) withStreams(o coordinator.Options) coordinator.Options {
	topics := &catalog{w.topics}
	o.Consumers.Topics = func() consumer.Topics { return topics }
	o.Streams.Settings = func(string) streams.Settings { return streams.Settings{} }
	o.Features = func() coordinator.Features { return coordinator.Features{StreamsGroups: true} }
	return o
}
