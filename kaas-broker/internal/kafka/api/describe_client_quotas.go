package api

// DescribeClientQuotas, key 48, v0-v1 (KIP-546).
//
// Deviations: none.

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) describeClientQuotas(ctx context.Context, r *protocol.Request, request *kmsg.DescribeClientQuotasRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeClientQuotasResponse](request)
	filter, err := quotaFilterOf(request)
	if !h.mayCluster(r.Conn, auth.DescribeConfigs) {
		err = kerr.ClusterAuthorizationFailed
	}
	if err != nil {
		response.ErrorCode, response.ErrorMessage = h.refusalOf(ctx, "client quotas", err)
		return response, nil
	}
	response.ErrorMessage = new("")
	response.Entries = []kmsg.DescribeClientQuotasResponseEntry{} // null stands for an error
	for _, q := range h.policyIndex.quotas(h.Policies.Current().Quotas, filter) {
		if parts := entityParts(q.Entity); filter.matches(parts) {
			response.Entries = append(response.Entries, describedQuota(parts, q.Limits))
		}
	}
	return response, nil
}

// quotaFilter has a component for each type of entity that the client asks for.
type quotaFilter struct {
	components map[string]*kmsg.DescribeClientQuotasRequestComponent
	strict     bool // entities have no other types
}

func quotaFilterOf(request *kmsg.DescribeClientQuotasRequest) (quotaFilter, error) {
	f := quotaFilter{components: make(map[string]*kmsg.DescribeClientQuotasRequestComponent), strict: request.Strict}
	for i := range request.Components {
		component := &request.Components[i]
		if err := checkComponent(component); err != nil {
			return f, err
		}
		if f.components[component.EntityType] != nil {
			return f, refuse(kerr.InvalidRequest, "Entity type %s cannot appear more than once in the filter.", component.EntityType)
		}
		f.components[component.EntityType] = component
	}
	if f.components[entityIP] != nil && len(f.components) > 1 {
		return f, refuse(kerr.InvalidRequest, "Invalid entity filter component combination: addresses have no users and no client ids.")
	}
	return f, nil
}

func checkComponent(c *kmsg.DescribeClientQuotasRequestComponent) error {
	switch c.EntityType {
	case entityUser, entityClientID, entityIP:
	case "":
		return refuse(kerr.InvalidRequest, "Invalid empty entity type.")
	default:
		return refuse(kerr.UnsupportedVersion, "Unsupported entity type %s", c.EntityType)
	}
	switch c.MatchType {
	case kmsg.QuotasMatchTypeExact:
		if c.Match == nil {
			return refuse(kerr.InvalidRequest, "An exact match needs something to match.")
		}
	case kmsg.QuotasMatchTypeDefault, kmsg.QuotasMatchTypeAny:
		if c.Match != nil {
			return refuse(kerr.InvalidRequest, "Only an exact match has something to match.")
		}
	default:
		return refuse(kerr.InvalidRequest, "Unknown match type %d", int8(c.MatchType))
	}
	return nil
}

func (f quotaFilter) matches(parts []entityPart) bool {
	found := 0
	for _, part := range parts {
		component := f.components[part.kind]
		switch {
		case component == nil:
			if f.strict {
				return false
			}
			continue
		case component.MatchType == kmsg.QuotasMatchTypeExact && (part.name == nil || *part.name != *component.Match),
			component.MatchType == kmsg.QuotasMatchTypeDefault && part.name != nil:
			return false
		}
		found++
	}
	return found == len(f.components)
}

func describedQuota(parts []entityPart, limits map[string]float64) kmsg.DescribeClientQuotasResponseEntry {
	row := kmsg.NewDescribeClientQuotasResponseEntry()
	for _, part := range parts {
		row.Entity = append(row.Entity, kmsg.DescribeClientQuotasResponseEntryEntity{Type: part.kind, Name: part.name})
	}
	for _, key := range slices.Sorted(maps.Keys(limits)) {
		row.Values = append(row.Values, kmsg.DescribeClientQuotasResponseEntryValue{Key: key, Value: limits[key]})
	}
	return row
}
