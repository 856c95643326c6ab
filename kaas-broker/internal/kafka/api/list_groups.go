package api

// ListGroups, key 16, v0-v5 (KIP-518: states from v4, KIP-848: types from v5).
//
// A client that may describe the cluster sees all groups. Other clients see the groups that they
// may describe. An unknown state or type matches nothing. Filters ignore case from v5.
//
// Deviations:
//   - In v4 the state filter is case-sensitive, as in Kafka 3.7.
//   - The state NotReady matches that name as well as not_ready (Kafka: only the latter).
//   - While a coordinator partition is loading or offline here, or is assigned to no live broker, a
//     request waits up to 2 s. Then the other groups come with COORDINATOR_LOAD_IN_PROGRESS (Kafka:
//     at once, and only while it loads; it leaves an offline partition out without an error).

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// listWithTypes is the first version with group types.
const listWithTypes = 5

func (h *Handlers) listGroups(ctx context.Context, r *protocol.Request, request *kmsg.ListGroupsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ListGroupsResponse](request)
	response.Groups = []kmsg.ListGroupsResponseGroup{}
	var all []coordinator.Listed
	var err error
	incomplete := h.listCovered(ctx, r, &request.UnknownTags, &response.UnknownTags, func() { all, err = h.groupsFor(ctx, r.Conn, &request.UnknownTags) })
	if err != nil {
		return nil, err
	}
	response.ErrorCode = codeOf(incomplete)
	states, types := filterOf(request.StatesFilter, strings.Clone), filterOf(request.TypesFilter, strings.ToLower)
	if request.Version >= listWithTypes {
		states = filterOf(request.StatesFilter, canonicalState)
	}
	mayAll := h.hasClusterACL(r.Conn, auth.Describe)
	response.Groups = slices.Grow(response.Groups, len(all))
	for _, g := range all {
		switch {
		case !states.allows(g.State.String()) || !types.allows(g.Type.String()):
		case !mayAll && !h.hasACL(r.Conn, auth.Describe, auth.Group, g.ID):
		default:
			row := kmsg.NewListGroupsResponseGroup()
			row.Group, row.ProtocolType, row.GroupState, row.GroupType = g.ID, g.ProtocolType, g.State.String(), g.Type.String()
			response.Groups = append(response.Groups, row)
		}
	}
	return response, nil
}

// groupsFor applies adminapi.Coverage.Topics. It ignores them if the client may not describe one, because
// the result would tell which groups read that topic.
func (h *Handlers) groupsFor(ctx context.Context, conn *protocol.Conn, tags *kmsg.Tags) ([]coordinator.Listed, error) {
	filter, _, err := adminapi.Get[adminapi.Coverage](tags)
	hidden := func(topic string) bool { return !h.hasACL(conn, auth.Describe, auth.Topic, topic) }
	if err != nil || len(filter.Topics) == 0 || slices.ContainsFunc(filter.Topics, hidden) {
		return h.Groups.List(ctx)
	}
	topics := map[string]bool{}
	for _, topic := range filter.Topics {
		topics[topic] = true
	}
	return h.Groups.ListPossibleReaders(ctx, topics)
}

func canonicalState(state string) string {
	return strings.Replace(strings.ToLower(strings.TrimSpace(state)), "not_ready", "notready", 1)
}

// nameFilter is a set of names in a canonical form. An empty one allows all.
type nameFilter struct {
	names     map[string]bool
	canonical func(string) string
}

func filterOf(names []string, canonical func(string) string) nameFilter {
	f := nameFilter{names: map[string]bool{}, canonical: canonical}
	for _, name := range names {
		f.names[canonical(name)] = true
	}
	return f
}

func (f nameFilter) allows(name string) bool { return len(f.names) == 0 || f.names[f.canonical(name)] }
