package api

// DeleteTopics, key 20, v0-v6 (KIP-516: by id from v6).
//
// Success means that the deletion is durable and the name is free. The directories are removed
// afterwards. A topic that is named twice, by name, by id or by both, is not deleted. Internal
// topics may be deleted, as in Kafka.
//
// Deviations:
//   - With kaas.topic.soft.delete.ms the records stay for that time, and the topic can be restored.
//   - A topic that is named both by name and by id gets two results (Kafka: one).

import (
	"cmp"
	"context"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// oldestWithDeletionDisabled is the first version whose clients know TOPIC_DELETION_DISABLED.
const oldestWithDeletionDisabled = 3

// removal is one topic of a request that is to be deleted.
type removal struct {
	name  *string   // as the client gave it, or as the id says if the client may know
	id    uuid.UUID // zero while it is not known
	topic *catalog.Topic
	err   error
}

func (h *Handlers) deleteTopics(ctx context.Context, r *protocol.Request, request *kmsg.DeleteTopicsRequest) (kmsg.Response, error) {
	removals := removalsOf(request)
	h.resolveRemovals(ctx, r.Conn, removals)
	client := deadlineOf(r, request.TimeoutMillis)
	if h.Config.Topics.DeleteEnabled {
		h.remove(ctx, client, removals)
	} else {
		disabled := kerr.TopicDeletionDisabled
		if request.Version < oldestWithDeletionDisabled {
			disabled = kerr.InvalidRequest
		}
		for _, one := range removals {
			one.err = refuse(disabled, "delete.topic.enable is false")
		}
	}
	response := responseTo[*kmsg.DeleteTopicsResponse](request)
	for _, one := range removals {
		row := kmsg.NewDeleteTopicsResponseTopic()
		row.Topic, row.TopicID = one.name, one.id
		row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "topic "+one.label(), one.err)
		response.Topics = append(response.Topics, row)
	}
	if check, found, err := adminapi.Get[adminapi.CheckDeletion](&request.UnknownTags); found && err == nil {
		adminapi.Put(&response.UnknownTags, h.checkDeletions(ctx, r.Conn, client, check))
	}
	return response, ctx.Err()
}

// checkDeletions is the dry run of `kaas topics delete`.
func (h *Handlers) checkDeletions(ctx context.Context, conn *protocol.Conn, client requestDeadline, check adminapi.CheckDeletion) adminapi.DeletionOutcomes {
	outcomes := adminapi.DeletionOutcomes{Outcome: outcomeOf(h.checkDeletion(ctx, conn, client, check.Topic))}
	for _, name := range check.More[:min(len(check.More), adminapi.MaxDeletionChecks-1)] {
		outcomes.More = append(outcomes.More, outcomeOf(h.checkDeletion(ctx, conn, client, name)))
	}
	return outcomes
}

func (h *Handlers) checkDeletion(ctx context.Context, conn *protocol.Conn, client requestDeadline, name string) error {
	if !h.Config.Topics.DeleteEnabled {
		return refuse(kerr.TopicDeletionDisabled, "delete.topic.enable is false")
	}
	one := &removal{name: &name}
	h.resolveRemovals(ctx, conn, []*removal{one})
	if one.err != nil {
		return one.err
	}
	ctx, cancel := context.WithDeadline(ctx, client.until)
	defer cancel()
	return h.Topics.CheckDeletion(ctx, one.id)
}

func (o *removal) label() string {
	if o.name != nil {
		return *o.name
	}
	return o.id.String()
}

// removalsOf lists what the request names, each name and each id once.
func removalsOf(request *kmsg.DeleteTopicsRequest) []*removal {
	topics := request.Topics
	if request.Version < 6 {
		topics = make([]kmsg.DeleteTopicsRequestTopic, len(request.TopicNames))
		for i := range topics {
			topics[i].Topic = &request.TopicNames[i]
		}
	}
	var removals []*removal
	byName, byID := map[string]*removal{}, map[uuid.UUID]*removal{}
	for i := range topics {
		one := &removal{name: topics[i].Topic, id: topics[i].TopicID}
		switch {
		case one.name != nil && one.id != uuid.Nil:
			one.err = refuse(kerr.InvalidRequest, "a topic is named by its name or by its id, not by both")
		case one.name == nil && one.id == uuid.Nil:
			one.err = refuse(kerr.InvalidRequest, "neither a name nor an id is given")
		case one.name != nil && byName[*one.name] != nil:
			byName[*one.name].err = errTopicTwice
			continue
		case one.name == nil && byID[one.id] != nil:
			byID[one.id].err = refuse(kerr.InvalidRequest, "the request names the topic id more than once")
			continue
		case one.name != nil:
			byName[*one.name] = one
		default:
			byID[one.id] = one
		}
		removals = append(removals, one)
	}
	return removals
}

// resolveRemovals finds the topics. What does not exist, and what the client may not delete, gets
// its error here.
func (h *Handlers) resolveRemovals(ctx context.Context, conn *protocol.Conn, removals []*removal) {
	access := deletionAccess{h, conn, h.hasClusterACL(conn, auth.Delete)}
	snapshot := h.Catalog.Snapshot()
	first := map[*catalog.Topic]*removal{}
	for _, one := range removals {
		if one.err != nil {
			continue
		}
		if h.alreadyRemoved(ctx, one) {
			continue
		}
		if one.name != nil {
			access.resolveByName(snapshot, one)
		} else {
			access.resolveByID(snapshot, one)
		}
		if other := first[one.topic]; one.topic != nil && other != nil {
			one.err = refuse(kerr.InvalidRequest, "the request names the topic by its name and by its id")
			other.err = one.err
		}
		first[one.topic] = one
	}
}

// alreadyRemoved finds what an earlier attempt of the same request has deleted. A namesake that was
// made since is not what the client meant.
func (h *Handlers) alreadyRemoved(ctx context.Context, one *removal) bool {
	var name string
	if one.name != nil {
		name = *one.name
	}
	id, deleted := h.Topics.Deleted(ctx, name, one.id)
	if deleted {
		one.id = id
	}
	return deleted
}

// deletionAccess says which topics a client may delete. Who may delete on the cluster may delete
// all.
type deletionAccess struct {
	*Handlers
	conn       *protocol.Conn
	everyTopic bool
}

func (a *deletionAccess) may(operation auth.Operation, topic string) bool {
	return a.everyTopic || a.mayTopic(a.conn, operation, topic)
}

func (a *deletionAccess) resolveByName(snapshot *catalog.Snapshot, one *removal) {
	topic, known := snapshot.ByName(*one.name)
	switch {
	case !a.may(auth.Describe, *one.name):
		one.err = kerr.TopicAuthorizationFailed
	case !known:
		one.err = kerr.UnknownTopicOrPartition
	case !a.may(auth.Delete, topic.Name):
		one.err = kerr.TopicAuthorizationFailed
	default:
		one.id, one.topic = topic.ID, topic
	}
}

// resolveByID tells the topic's name only to who may describe it.
func (a *deletionAccess) resolveByID(snapshot *catalog.Snapshot, one *removal) {
	topic, known := snapshot.ByID(one.id)
	if !known {
		one.err = kerr.UnknownTopicID
		return
	}
	if a.everyTopic || a.seesTopic(a.conn, topic.Name) {
		one.name = &topic.Name
	}
	if !a.may(auth.Delete, topic.Name) {
		one.err = kerr.TopicAuthorizationFailed
		return
	}
	one.topic = topic
}

// remove deletes all topics that nothing speaks against, as one change. It names them by their ids:
// a topic that was made since under one of their names is not what the client meant.
func (h *Handlers) remove(ctx context.Context, client requestDeadline, removals []*removal) {
	var ids []uuid.UUID
	var planned []*removal
	for _, one := range removals {
		if one.err == nil && one.topic != nil {
			ids, planned = append(ids, one.topic.ID), append(planned, one)
		}
	}
	if len(ids) == 0 {
		return
	}
	err := client.change(ctx, func(ctx context.Context) {
		for i, failed := range h.Topics.DeleteTopics(ctx, ids) {
			planned[i].err = timely(ctx, failed)
		}
	})
	for _, one := range planned {
		one.err = cmp.Or(err, one.err)
	}
}

func outcomeOf(err error) adminapi.Outcome {
	if err == nil {
		return adminapi.Outcome{}
	}
	return adminapi.Outcome{ErrorCode: codeOf(err), ErrorMessage: err.Error()}
}
