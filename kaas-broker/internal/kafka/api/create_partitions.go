package api

// CreatePartitions, key 37, v0-v3 (KIP-195).
//
// The count is the new total and must exceed the current one. Each topic gets one result. The
// response is sent once the new partitions are durable and in Metadata, and are served or the
// request has timed out. The first replica of a manual assignment leads the partition until that
// broker stops or fails.
//
// Deviations:
//   - A topic has at most 10,000 partitions, and a request adds at most 10,000. More get
//     POLICY_VIOLATION (Kafka: UNKNOWN_SERVER_ERROR).
//   - The replica lists of a manual assignment may have any length.

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// growth is one topic of a request that is to get more partitions.
type growth struct {
	wanted *kmsg.CreatePartitionsRequestTopic
	before int32
	topic  *catalog.Topic // what became of it
	err    error
}

func (h *Handlers) createPartitions(ctx context.Context, r *protocol.Request, request *kmsg.CreatePartitionsRequest) (kmsg.Response, error) {
	growths := h.planGrowth(r.Conn, request)
	client := deadlineOf(r, request.TimeoutMillis)
	h.grow(withPlanned(ctx, &request.UnknownTags, request.ValidateOnly), client, growths, request.ValidateOnly)
	response := responseTo[*kmsg.CreatePartitionsResponse](request)
	for _, g := range growths {
		if g.err == nil && !request.ValidateOnly {
			h.awaitServed(ctx, g.topic, g.before, client.until)
		}
		row := kmsg.NewCreatePartitionsResponseTopic()
		row.Topic = g.wanted.Topic
		row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "topic "+g.wanted.Topic, g.err)
		response.Topics = append(response.Topics, row)
	}
	return response, ctx.Err()
}

// planGrowth judges what can be judged without changing anything. A name that is given twice gets
// one row.
func (h *Handlers) planGrowth(conn *protocol.Conn, request *kmsg.CreatePartitionsRequest) []*growth {
	twice := repeated(request.Topics, func(t *kmsg.CreatePartitionsRequestTopic) string { return t.Topic })
	snapshot := h.Catalog.Snapshot()
	answered := map[string]bool{}
	var growths []*growth
	var total partitionCount
	for i := range request.Topics {
		g := &growth{wanted: &request.Topics[i]}
		switch name := g.wanted.Topic; {
		case answered[name]:
			continue
		case twice[name]:
			answered[name] = true
			g.err = errTopicTwice
		default:
			g.before, g.err = h.checkGrowth(conn, snapshot, g.wanted)
		}
		if g.err == nil {
			total.add(g.wanted.Count - g.before)
		}
		growths = append(growths, g)
	}
	if total.tooMany() {
		for _, g := range growths {
			if g.err == nil {
				g.err = errTooManyPartitions
			}
		}
	}
	return growths
}

// checkGrowth returns the present number of partitions.
func (h *Handlers) checkGrowth(conn *protocol.Conn, snapshot *catalog.Snapshot, wanted *kmsg.CreatePartitionsRequestTopic) (int32, error) {
	topic, err := h.topicFor(conn, snapshot, auth.Alter, wanted.Topic)
	switch {
	case err != nil:
		return 0, err
	case wanted.Count == topic.Partitions:
		return 0, refuse(kerr.InvalidPartitions, "Topic already has %d partition(s).", topic.Partitions) // scripts search for Kafka's text
	case wanted.Count < topic.Partitions:
		return 0, refuse(kerr.InvalidPartitions, "the topic has %d partitions; %d would be fewer", topic.Partitions, wanted.Count)
	case wanted.Assignment == nil:
		return topic.Partitions, nil
	}
	if added := wanted.Count - topic.Partitions; int64(len(wanted.Assignment)) != int64(added) {
		return 0, refuse(kerr.InvalidReplicaAssignment, "%d partitions are to be added, but %d are assigned", added, len(wanted.Assignment))
	}
	for _, partition := range wanted.Assignment {
		if err := h.checkReplicas(partition.Replicas); err != nil {
			return 0, err
		}
	}
	return topic.Partitions, nil
}

// grow applies all valid partition increases, as one change.
func (h *Handlers) grow(ctx context.Context, client requestDeadline, growths []*growth, validateOnly bool) {
	var wanted []metastore.Growth
	var planned []*growth
	for _, g := range growths {
		if g.err == nil {
			planned = append(planned, g)
			growth := metastore.Growth{Topic: g.wanted.Topic, Total: g.wanted.Count}
			for _, partition := range g.wanted.Assignment {
				growth.Replicas = append(growth.Replicas, partition.Replicas)
			}
			wanted = append(wanted, growth)
		}
	}
	if len(wanted) == 0 {
		return
	}
	err := client.change(ctx, func(ctx context.Context) {
		for i, outcome := range h.Topics.CreatePartitions(ctx, wanted, validateOnly) {
			planned[i].topic, planned[i].err = outcome.Topic, timely(ctx, outcome.Err)
		}
	})
	for _, g := range planned {
		g.err = cmp.Or(err, g.err)
	}
}
