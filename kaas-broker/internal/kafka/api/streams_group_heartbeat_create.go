package api

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/streamsapps"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

const (
	// internalTopicsTimeout bounds one attempt's wait for the active controller.
	internalTopicsTimeout = 30 * time.Second
	// How many topics a status names.
	maxListedDenials  = 10
	maxListedFailures = 3
)

// createInternalTopics starts to create a streams group's missing topics, whatever
// auto.create.topics.enable says, and does not wait. It returns a sentence about a recent failure.
func (h *Handlers) createInternalTopics(
	ctx context.Context, conn *protocol.Conn, group string, missing []streams.InternalTopic, backoff time.Duration,
) string {
	// The active controller sees this broker as the sender, so all checks of the member happen
	// here.
	if denied := h.deniedCreations(conn, missing); len(denied) > 0 {
		text := "Unauthorized to CREATE on topics " + abridge(denied, maxListedDenials) + "."
		h.StreamsApps.Deny(group, text)
		return text
	}
	previous, backingOff := h.StreamsApps.Failure(group)
	if backingOff {
		return previous
	}
	h.StreamsApps.Create(group, backoff, func() streamsapps.Attempt {
		creations := h.planInternalTopics(ctx, missing)
		return func(ctx context.Context) string {
			failure := h.executeInternalTopics(ctx, conn, creations)
			if failure != "" && failure != previous && ctx.Err() == nil {
				h.Logger.Warn().Str("group", group).Str("reason", failure).Msg("cannot create the internal topics of a streams group")
			}
			return failure
		}
	})
	return ""
}

func (h *Handlers) deniedCreations(conn *protocol.Conn, topics []streams.InternalTopic) (denied []string) {
	if h.hasClusterACL(conn, auth.Create) {
		return nil
	}
	for _, t := range topics {
		if !h.mayTopic(conn, auth.Create, t.Name) {
			denied = append(denied, t.Name)
		}
	}
	return denied
}

// planInternalTopics validates topics, and charges them to the quota in the heartbeat's context.
// Those that do not fit into one CreateTopics request are left to the next attempt.
func (h *Handlers) planInternalTopics(ctx context.Context, topics []streams.InternalTopic) (creations []*creation) {
	snapshot := h.Catalog.Snapshot()
	var total partitionCount
	for _, t := range topics {
		c := &creation{wanted: &kmsg.CreateTopicsRequestTopic{
			Topic: t.Name, NumPartitions: t.Partitions, ReplicationFactor: cmp.Or(t.ReplicationFactor, -1),
			Configs: convert(t.Configs, func(c streams.KeyValue) kmsg.CreateTopicsRequestTopicConfig {
				return kmsg.CreateTopicsRequestTopicConfig{Name: c.Key, Value: &c.Value}
			}),
		}}
		c.new, c.err = h.planTopic(snapshot, c.wanted)
		if c.err == nil && c.new.Partitions > maxNewPartitions {
			c.err = errTooManyPartitions
		}
		if c.err == nil {
			total.add(c.new.Partitions)
			if total.tooMany() {
				break
			}
			c.err = metastore.TakeQuota(ctx, c.new.Partitions, false)
		}
		creations = append(creations, c)
	}
	return creations
}

func (h *Handlers) executeInternalTopics(ctx context.Context, conn *protocol.Conn, creations []*creation) string {
	h.executeCreations(metastore.Automatically(ctx), requestDeadline{time.Now().Add(internalTopicsTimeout)}, creations, false)
	var failures []string
	for _, c := range creations {
		switch code, message := h.refusalOf(ctx, c.wanted.Topic, c.err); code {
		case 0:
			h.Audit.AutoCreated(conn, c.wanted.Topic)
		case kerr.TopicAlreadyExists.Code: // the coordinator has not seen it yet
		default:
			failures = append(failures, fmt.Sprintf("%s (%s)", c.wanted.Topic, textOf(message)))
		}
	}
	if len(failures) == 0 {
		return ""
	}
	return "Creation failed: " + abridge(failures, maxListedFailures) + "."
}

func abridge(items []string, limit int) string {
	if len(items) <= limit {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:limit], ", "), len(items)-limit)
}
