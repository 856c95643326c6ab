package api

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// answerClone serves the tagged field of `kaas topics clone`, if a CreateTopics request has one.
func (h *Handlers) answerClone(ctx context.Context, r *protocol.Request, request *kmsg.CreateTopicsRequest, response *kmsg.Tags) {
	clone, found, err := adminapi.Get[adminapi.CloneTopic](&request.UnknownTags)
	if !found || h.Snapshots == nil {
		return
	}
	var state adminapi.CloneState
	conn := r.Conn // the clone outlives the request
	mayRead := func(group string) bool { return h.may(conn, auth.Read, auth.Group, group) }
	if err != nil {
		err = refuse(kerr.InvalidRequest, "malformed request for a clone: %v", err)
	} else if err = h.authorizeClone(r.Conn, clone); err == nil {
		ctx, cancel := context.WithDeadline(ctx, deadlineOf(r, request.TimeoutMillis).until)
		defer cancel()
		// The client of a snapshot has Alter on the cluster, with which it can give itself any ACL.
		clone.ReplaceEmpty = clone.ReplaceEmpty && (clone.Snapshot != "" || h.hasACL(conn, auth.Delete, auth.Topic, clone.Target))
		state, err = h.Snapshots.Clone(ctx, clone, mayRead)
		state.EscapesDeny = state.Ended && escapesDeny(h.Policies.Current().Rules, clone)
	}
	groups := state.Groups
	state.Outcome, state.Groups = outcomeOf(err), nil
	for _, g := range groups {
		if mayRead(g.Group) {
			state.Groups = append(state.Groups, g)
		} else {
			state.DeniedGroups++
		}
	}
	state.Seeded = slices.DeleteFunc(slices.Clone(state.Seeded), func(g adminapi.GroupOffsets) bool { return !mayRead(g.Group) })
	adminapi.Put(response, state)
}

// authorizeClone wants Alter on the cluster for a snapshot, which may have records that were deleted
// before the client got its ACLs, or an earlier topic of the same name.
func (h *Handlers) authorizeClone(conn *protocol.Conn, clone adminapi.CloneTopic) error {
	switch {
	case !h.mayTopic(conn, auth.Read, clone.Source):
		return refuse(kerr.TopicAuthorizationFailed, "a clone needs an ACL for Read on its source")
	case !h.hasClusterACL(conn, auth.Create) && !h.mayTopic(conn, auth.Create, clone.Target):
		return refuse(kerr.TopicAuthorizationFailed, "a clone needs an ACL for Create on its target")
	case !h.mayTopic(conn, auth.Write, clone.Target):
		return refuse(kerr.TopicAuthorizationFailed, "a clone needs an ACL for Write on its target")
	case clone.Groups && !h.mayTopic(conn, auth.Read, clone.Target):
		return refuse(kerr.TopicAuthorizationFailed, "committing offsets for a clone needs an ACL for Read on it")
	case clone.Snapshot != "" && !h.mayCluster(conn, auth.Alter):
		return refuse(kerr.ClusterAuthorizationFailed, "a clone from a snapshot needs an ACL for Alter on the cluster")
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
