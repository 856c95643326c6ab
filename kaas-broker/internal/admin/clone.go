package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
)

func (c *call) cloneTopic(ctx context.Context, clone adminapi.CloneTopic) (adminapi.CloneState, error) {
	if err := c.authorizeClone(clone); err != nil {
		return adminapi.CloneState{}, err
	}
	ctx, cancel := context.WithDeadline(ctx, c.deadline)
	defer cancel()
	// The client of a snapshot has Alter on the cluster, with which it can give itself any ACL.
	clone.ReplaceEmpty = clone.ReplaceEmpty && (clone.Snapshot != "" || c.hasACL(auth.Delete, auth.Topic, clone.Target))
	mayRead := func(group string) bool { return c.may(auth.Read, auth.Group, group) }
	state, err := c.Snapshots.Clone(ctx, clone, mayRead)
	state.EscapesDeny = state.Ended && escapesDeny(c.Kafka.Policies.Current().Rules, clone)
	denied := func(g adminapi.GroupOffsets) bool { return !mayRead(g.Group) }
	readable := slices.DeleteFunc(slices.Clone(state.Groups), denied)
	state.DeniedGroups += len(state.Groups) - len(readable)
	state.Groups = readable
	state.Seeded = slices.DeleteFunc(slices.Clone(state.Seeded), denied)
	return state, err
}

// cloneRecord has the start and a failure, but not the requests for the progress.
func cloneRecord(clone adminapi.CloneTopic, state adminapi.CloneState, err error) record {
	if clone.DryRun || (!state.Started && err == nil) {
		return record{}
	}
	details := "source=" + clone.Source
	if clone.Snapshot != "" {
		details += "; snapshot=" + clone.Snapshot
	}
	if clone.Import != nil && clone.Import.GroupsOnly {
		details += "; groups_only=true"
	}
	return record{"CloneTopic", audit.Topic(clone.Target), fmt.Sprintf("%s; groups=%t", details, clone.Groups)}
}

// authorizeClone wants Alter on the cluster for a snapshot, which may have records that were deleted
// before the client got its ACLs, or an earlier topic of the same name.
func (c *call) authorizeClone(clone adminapi.CloneTopic) error {
	switch {
	case !c.may(auth.Read, auth.Topic, clone.Source):
		return adminapi.Refuse(kerr.TopicAuthorizationFailed, "a clone needs an ACL for Read on its source")
	case !c.mayCreate(clone.Target):
		return adminapi.Refuse(kerr.TopicAuthorizationFailed, "a clone needs an ACL for Create on its target")
	case !c.may(auth.Write, auth.Topic, clone.Target):
		return adminapi.Refuse(kerr.TopicAuthorizationFailed, "a clone needs an ACL for Write on its target")
	case clone.Groups && !c.may(auth.Read, auth.Topic, clone.Target):
		return adminapi.Refuse(kerr.TopicAuthorizationFailed, "committing offsets for a clone needs an ACL for Read on it")
	case clone.Snapshot != "" && !c.mayCluster(auth.Alter):
		return adminapi.Refuse(kerr.ClusterAuthorizationFailed, "a clone from a snapshot needs an ACL for Alter on the cluster")
	}
	return nil
}

// escapesDeny reports whether a principal is denied reading the source, but not the target.
func escapesDeny(rules []auth.Rule, clone adminapi.CloneTopic) bool {
	denied := func(topic string) (principals []string) {
		for _, r := range rules {
			named := r.Name == topic || r.Pattern == auth.Literal && r.Name == auth.Wildcard || r.Pattern == auth.Prefixed && strings.HasPrefix(topic, r.Name)
			if named && r.Resource == auth.Topic && r.Permission == auth.Deny && (r.Operation == auth.Read || r.Operation == auth.All) {
				principals = append(principals, r.Principal)
			}
		}
		return principals
	}
	covered := denied(clone.Target)
	return slices.ContainsFunc(denied(clone.Source), func(principal string) bool { return !slices.Contains(covered, principal) })
}
