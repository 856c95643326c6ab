package api

// ConsumerGroupHeartbeat, key 68, v0-v1 (KIP-848; v1: regular expressions, and member ids chosen by
// the client, KIP-1082).
//
// A response with an assignment is sent once that is durable and this
// broker is confirmed as the group's coordinator. A member that joins a classic group converts it,
// if group.consumer.migration.policy allows that.
//
// Deviations:
//   - A static member may join again with the same member id, as after a lost response (Kafka:
//     UNRELEASED_INSTANCE_ID).
//   - A regular expression is filtered by the ACLs of each member's own principal (Kafka: of the
//     member that triggered the refresh), and resolved again a second after topics or ACLs change
//     (Kafka: 10 s for new topics, group.consumer.regex.refresh.interval.ms for ACLs).
//   - A regular expression is limited to 8 KiB and 10,000 instructions, and a group to 100
//     different ones (INVALID_REGULAR_EXPRESSION).
//   - Member id, instance id and rack are limited to 1,024 bytes, a subscription to 100,000
//     topics and 4 MiB, and the owned partitions to 1,000,000 (INVALID_REQUEST).
//   - The ids and subscriptions of a group are limited to 64 MiB (GROUP_MAX_SIZE_REACHED). Members
//     count against the memory budget (COORDINATOR_NOT_AVAILABLE).
//   - In an upgrade, a classic member revokes partitions that this broker does not know before
//     other members get any of that topic (Kafka forgets them).
//   - A member that joins without topics gets no share of the target assignment (Kafka may give it
//     one).
//   - In a downgrade to the classic protocol, members keep their assignment (Kafka: get their
//     target).
//   - Where the protocol is disabled, the API is not advertised (Kafka: UNSUPPORTED_VERSION).

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// heartbeatWithOwnID is the first version in which the client chooses its member id.
const heartbeatWithOwnID = 1

func (h *Handlers) consumerGroupHeartbeat(
	ctx context.Context, r *protocol.Request, request *kmsg.ConsumerGroupHeartbeatRequest,
) (kmsg.Response, error) {
	response := responseTo[*kmsg.ConsumerGroupHeartbeatResponse](request)
	var result consumer.HeartbeatResult
	err := h.mayGroup(r.Conn, auth.Read, request.Group)
	if err == nil && slices.ContainsFunc(request.SubscribedTopicNames, func(topic string) bool { return !h.mayTopic(r.Conn, auth.Describe, topic) }) {
		err = kerr.TopicAuthorizationFailed
	}
	if err == nil {
		result, err = h.Groups.ConsumerHeartbeat(ctx, request.Group, h.consumerHeartbeat(r, request))
	}
	if err != nil {
		response.ErrorCode, response.ErrorMessage = codeOf(err), groupMessage(err)
		return response, ctx.Err()
	}
	response.MemberID, response.MemberEpoch = &result.MemberID, result.Epoch
	response.HeartbeatIntervalMillis = int32(result.Interval.Milliseconds())
	if result.Assignment != nil {
		topics := make([]kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic, len(result.Assignment))
		for i, t := range result.Assignment {
			topics[i].TopicID, topics[i].Partitions = t.TopicID, t.Partitions
		}
		response.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{Topics: topics}
	}
	return response, nil
}

func (h *Handlers) consumerHeartbeat(r *protocol.Request, request *kmsg.ConsumerGroupHeartbeatRequest) consumer.Heartbeat {
	heartbeat := consumer.Heartbeat{
		MemberID:         request.MemberID,
		RequireMemberID:  request.Version >= heartbeatWithOwnID,
		Epoch:            request.MemberEpoch,
		InstanceID:       request.InstanceID,
		RackID:           request.RackID,
		ClientID:         textOf(r.Header.ClientID),
		ClientHost:       hostOf(r.Conn),
		RebalanceTimeout: time.Duration(request.RebalanceTimeoutMillis) * time.Millisecond,
		Topics:           request.SubscribedTopicNames,
		Regex:            request.SubscribedTopicRegex,
		Assignor:         request.ServerAssignor,
	}
	if _, open := h.Authorizer.(allowAll); !open {
		heartbeat.Principal = &regexPrincipal{authorizer: h.Authorizer, subject: r.Conn.Subject()}
	}
	if request.Topics != nil {
		heartbeat.Owned = make([]consumer.TopicPartitions, len(request.Topics))
		for i, t := range request.Topics {
			heartbeat.Owned[i] = consumer.TopicPartitions{TopicID: t.TopicID, Partitions: t.Partitions}
		}
	}
	return heartbeat
}

// groupMessage is messageOf for the errors of a coordinator. Those that send the client elsewhere
// have none: their cause is about the broker's storage.
func groupMessage(err error) *string {
	if errors.Is(err, coordinator.ErrNotCoordinator) || errors.Is(err, coordinator.ErrLoading) || errors.Is(err, coordinator.ErrInvalidGroupID) {
		return nil
	}
	return messageOf(err)
}

// regexPrincipal is the consumer.Principal of a client.
type regexPrincipal struct {
	authorizer auth.Authorizer
	subject    *auth.Subject
}

// Name implements consumer.Principal. ACLs can tell the members of one user apart, by their hosts and
// their tokens' groups.
func (p *regexPrincipal) Name() string {
	if keyed, is := p.authorizer.(interface{ TopicKey(s *auth.Subject) string }); is {
		return keyed.TopicKey(p.subject)
	}
	return p.subject.Principal
}

// MayDescribe implements consumer.Principal.
func (p *regexPrincipal) MayDescribe(topic string) bool {
	return p.authorizer.Authorize(p.subject, auth.Describe, auth.Resource{Type: auth.Topic, Name: topic})
}

// ACLVersion implements consumer.Principal. With an authorizer that has no version, changes take
// effect at the periodic refresh.
func (p *regexPrincipal) ACLVersion() any {
	if versioned, is := p.authorizer.(interface{ Version() any }); is {
		return versioned.Version()
	}
	return nil
}
