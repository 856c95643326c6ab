package admin

import (
	"cmp"
	"context"
	"errors"
	"maps"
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

// mayDeleteTopics returns the refusals by topic. It asks the active controller, which also knows what
// protects a topic. Of Apache Kafka it can only ask the ACLs.
func (c *Client) mayDeleteTopics(ctx context.Context, names []string) map[string]error {
	refusals := map[string]error{}
	for len(names) > 0 {
		var outcomes []adminapi.Outcome
		err := retry(ctx, func() (err error) {
			outcomes, err = c.checkDeletions(ctx, names[:min(len(names), adminapi.MaxDeletionChecks)])
			return err
		})
		if err != nil {
			for _, name := range names {
				refusals[name] = err
			}
			break
		}
		if len(outcomes) == 0 {
			maps.Copy(refusals, c.checkTopicACLs(ctx, names, kmsg.ACLOperationDelete, "Delete on the topic (a dry run cannot see Delete on the cluster)"))
			break
		}
		for i, outcome := range outcomes {
			refusals[names[i]] = outcome.Err()
			if outcome.ErrorCode == kerr.TopicAuthorizationFailed.Code {
				refusals[names[i]] = WithMessage(kerr.TopicAuthorizationFailed, "the ACLs do not allow Delete on the topic")
			}
		}
		names = names[len(outcomes):]
	}
	return refusals
}

// checkDeletions returns the outcomes of the first topics, or none if the broker does not know the request.
func (c *Client) checkDeletions(ctx context.Context, names []string) ([]adminapi.Outcome, error) {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TimeoutMillis = c.timeoutMillis
	adminapi.Put(&request.UnknownTags, adminapi.CheckDeletion{Topic: names[0], More: names[1:]})
	response, err := request.RequestWith(ctx, c.raw)
	if err != nil {
		return nil, err
	}
	checked, found, err := adminapi.Get[adminapi.DeletionOutcomes](&response.UnknownTags)
	if err != nil || !found {
		return nil, err
	}
	outcomes := append([]adminapi.Outcome{checked.Outcome}, checked.More...)
	if i := slices.IndexFunc(outcomes, func(o adminapi.Outcome) bool { return isTransient(o.Err()) }); i >= 0 {
		return nil, outcomes[i].Err()
	}
	return outcomes[:min(len(outcomes), len(names))], nil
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

func mayDeleteGroup(described *description) error {
	return checkGroupACL(described, kmsg.ACLOperationDelete, "Delete")
}

func checkGroupACL(described *description, operation kmsg.ACLOperation, name string) error {
	operations := described.AuthorizedOperations
	switch {
	case described.consumer != nil:
		operations = described.consumer.AuthorizedOperations
	case described.share != nil:
		operations = described.share.AuthorizedOperations
	case described.streams != nil:
		operations = kadm.DecodeACLOperations(described.streams.AuthorizedOperations)
	}
	if len(operations) > 0 && !slices.Contains(operations, operation) {
		return WithMessage(kerr.GroupAuthorizationFailed, "the ACLs do not allow "+name+" on the group")
	}
	return nil
}
