package admin

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// Kafka cannot validate a deletion, so a dry run asks for the client's authorized operations.

// denies reads a set of authorized operations. A broker that omits it denies nothing.
func denies(operations int32, operation kmsg.ACLOperation) bool {
	return operations != math.MinInt32 && operations&(1<<operation) == 0
}

// needsAlter names the missing ACL of a refused change to the cluster.
func needsAlter(err error) error {
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return WithMessage(err, "the ACLs do not allow Alter on the cluster")
	}
	return err
}

// MayAlterCluster is the dry run of the ACL check for a change of users, ACLs or brokers. A broker
// that does not tell the authorized operations denies nothing.
func MayAlterCluster(ctx context.Context, cluster kmsg.Requestor) error {
	if clusterDenies(ctx, cluster, kmsg.ACLOperationAlter) {
		return needsAlter(kerr.ClusterAuthorizationFailed)
	}
	return nil
}

func clusterDenies(ctx context.Context, cluster kmsg.Requestor, operation kmsg.ACLOperation) bool {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.IncludeClusterAuthorizedOperations = true
	response, err := request.RequestWith(ctx, cluster)
	return err == nil && response.ErrorCode == 0 && denies(response.ClusterAuthorizedOperations, operation)
}

// mayDeleteTopic asks the active controller, which also knows what protects a topic.
func (c *Client) mayDeleteTopic(ctx context.Context, name string) error {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TimeoutMillis = c.timeoutMillis
	adminapi.Put(&request.UnknownTags, adminapi.CheckDeletion{Topic: name})
	return retry(ctx, func() error {
		response, err := request.RequestWith(ctx, c.raw)
		if err != nil {
			return err
		}
		switch outcome, found, err := adminapi.Get[adminapi.Outcome](&response.UnknownTags); {
		case !found:
			return c.checkTopicACLs(ctx, []string{name}, kmsg.ACLOperationDelete, "Delete on the topic (a dry run cannot see Delete on the cluster)")[name]
		case outcome.ErrorCode == kerr.TopicAuthorizationFailed.Code:
			return WithMessage(kerr.TopicAuthorizationFailed, "the ACLs do not allow Delete on the topic")
		default:
			return cmp.Or(err, outcome.Err())
		}
	})
}

// mayReadTopics precedes a change of offsets, which a broker would apply to the other topics.
func (c *Client) mayReadTopics(ctx context.Context, names []string) map[string]error {
	return c.checkTopicACLs(ctx, names, kmsg.ACLOperationRead, "Read on the topic")
}

// checkTopicACLs returns the refusals by topic.
func (c *Client) checkTopicACLs(ctx context.Context, names []string, operation kmsg.ACLOperation, what string) map[string]error {
	if len(names) == 0 {
		return nil
	}
	request := kmsg.NewPtrMetadataRequest()
	request.IncludeTopicAuthorizedOperations = true
	for _, name := range names {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := request.RequestWith(ctx, c.raw)
	refusals := make(map[string]error, len(names))
	for _, name := range names {
		refusals[name] = cmp.Or(err, ErrNoAnswer)
	}
	if err != nil {
		return refusals
	}
	for _, t := range response.Topics {
		switch {
		case t.Topic == nil:
		case t.ErrorCode == 0 && denies(t.AuthorizedOperations, operation):
			refusals[*t.Topic] = WithMessage(kerr.TopicAuthorizationFailed, "the ACLs do not allow "+what)
		default:
			delete(refusals, *t.Topic)
		}
	}
	return refusals
}

func (c *Client) mayDeleteGroup(ctx context.Context, described *description) error {
	return c.checkGroupACL(ctx, described, kmsg.ACLOperationDelete, "Delete")
}

func (c *Client) checkGroupACL(ctx context.Context, described *description, operation kmsg.ACLOperation, name string) error {
	denied := WithMessage(kerr.GroupAuthorizationFailed, "the ACLs do not allow "+name+" on the group")
	check := func(operations []kmsg.ACLOperation) error {
		if len(operations) > 0 && !slices.Contains(operations, operation) {
			return denied
		}
		return nil
	}
	switch {
	case described.consumer != nil:
		return check(described.consumer.AuthorizedOperations)
	case described.share != nil:
		return check(described.share.AuthorizedOperations)
	case described.streams != nil:
		return check(kadm.DecodeACLOperations(described.streams.AuthorizedOperations))
	}
	request := kmsg.NewPtrDescribeGroupsRequest()
	request.Groups, request.IncludeAuthorizedOperations = []string{described.Group}, true
	response, err := request.RequestWith(ctx, c.raw)
	if err != nil || len(response.Groups) != 1 {
		return cmp.Or(err, ErrNoAnswer)
	}
	if g := response.Groups[0]; g.ErrorCode == 0 && denies(g.AuthorizedOperations, operation) {
		return denied
	}
	return nil
}
