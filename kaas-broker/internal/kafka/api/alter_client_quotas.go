package api

// AlterClientQuotas, key 49, v0-v1 (KIP-546).
//
// All valid entities of a request are stored as one change. An entity changes completely or not at
// all, and is removed with its last quota. A quota applies to each broker, so three brokers allow
// three times as much.
//
// Deviations:
//   - An entity that a request names twice is not changed (Kafka applies the first entry).
//   - A host name is refused as an IP address, NaN as a quota, and "<default>" as a name.
//   - A change that is stored, but that a broker has not confirmed, gets REQUEST_TIMED_OUT with a
//     message that names the broker (Kafka: success).

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// quotaAlteration is one entity of a request.
type quotaAlteration struct {
	wanted *kmsg.AlterClientQuotasRequestEntry
	entity auth.Entity
	err    error
}

func (h *Handlers) alterClientQuotas(ctx context.Context, r *protocol.Request, request *kmsg.AlterClientQuotasRequest) (kmsg.Response, error) {
	all := h.planQuotas(r.Conn, request)
	if !request.ValidateOnly {
		h.alterQuotas(ctx, all)
	}
	response := responseTo[*kmsg.AlterClientQuotasResponse](request)
	response.Entries = []kmsg.AlterClientQuotasResponseEntry{}
	answered := make(map[auth.Entity]bool, len(all))
	for i := range all {
		if entity := all[i].entity; entity != (auth.Entity{}) && answered[entity] {
			continue // each entity gets one row
		}
		answered[all[i].entity] = true
		row := kmsg.NewAlterClientQuotasResponseEntry()
		row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "client quotas", all[i].err)
		for _, part := range all[i].wanted.Entity {
			row.Entity = append(row.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
		}
		response.Entries = append(response.Entries, row)
	}
	return response, ctx.Err()
}

// planQuotas judges each entity by itself.
func (h *Handlers) planQuotas(conn *protocol.Conn, request *kmsg.AlterClientQuotasRequest) []quotaAlteration {
	all := make([]quotaAlteration, len(request.Entries))
	allowed := h.mayCluster(conn, auth.AlterConfigs)
	for i := range all {
		all[i].wanted = &request.Entries[i]
		if !allowed {
			all[i].err = kerr.ClusterAuthorizationFailed
			continue
		}
		all[i].entity, all[i].err = judgeQuota(all[i].wanted)
	}
	twice := repeated(all, func(a *quotaAlteration) auth.Entity { return a.entity })
	for i := range all {
		if all[i].err == nil && twice[all[i].entity] {
			all[i].err = refuse(kerr.InvalidRequest, "the request names the entity more than once")
		}
	}
	return all
}

func judgeQuota(wanted *kmsg.AlterClientQuotasRequestEntry) (auth.Entity, error) {
	parts := make([]entityPart, 0, len(wanted.Entity))
	for _, part := range wanted.Entity {
		parts = append(parts, entityPart{part.Type, part.Name})
	}
	entity, err := entityOf(parts)
	if err != nil {
		return entity, err
	}
	seen := make(map[string]bool, len(wanted.Ops))
	for _, op := range wanted.Ops {
		if seen[op.Key] {
			return entity, refuse(kerr.InvalidRequest, "Duplicate quota key %s", op.Key)
		}
		seen[op.Key] = true
		if op.Remove {
			continue // of what is not set, or does not exist, nothing is left to remove
		}
		if err := checkLimit(entity, op.Key, op.Value); err != nil {
			return entity, err
		}
	}
	return entity, nil
}

// alterQuotas changes all entities that nothing speaks against.
func (h *Handlers) alterQuotas(ctx context.Context, all []quotaAlteration) {
	good := make([]*kmsg.AlterClientQuotasRequestEntry, 0, len(all))
	entities := make([]auth.Entity, 0, len(all))
	for i := range all {
		if all[i].err == nil {
			good, entities = append(good, all[i].wanted), append(entities, all[i].entity)
		}
	}
	if len(good) == 0 {
		return
	}
	err := h.changePolicy(ctx, func(next *policy.Policy) error {
		next.Quotas = alteredQuotas(next.Quotas, entities, good)
		return nil
	})
	for i := range all {
		all[i].err = cmp.Or(all[i].err, err)
	}
}

func alteredQuotas(quotas []auth.Quota, entities []auth.Entity, wanted []*kmsg.AlterClientQuotasRequestEntry) []auth.Quota {
	places := make(map[auth.Entity]int, len(entities))
	for _, entity := range entities {
		places[entity] = -1
	}
	for i := range quotas {
		if _, altered := places[quotas[i].Entity]; altered {
			places[quotas[i].Entity] = i
		}
	}
	for i, entity := range entities {
		at := places[entity]
		if at < 0 {
			at = len(quotas)
			quotas = append(quotas, auth.Quota{Entity: entity})
		}
		limits := maps.Clone(quotas[at].Limits) // others read the old ones
		if limits == nil {
			limits = make(map[string]float64, len(wanted[i].Ops))
		}
		for _, op := range wanted[i].Ops {
			if op.Remove {
				delete(limits, op.Key)
			} else {
				limits[op.Key] = op.Value
			}
		}
		quotas[at].Limits = limits
	}
	return slices.DeleteFunc(quotas, func(q auth.Quota) bool { return len(q.Limits) == 0 })
}
