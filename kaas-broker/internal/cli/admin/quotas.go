package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Entity is whom a quota limits: names by their type, which is user, client-id or ip. nil stands
// for the default of a type.
type Entity map[string]*string

// EntityTypes are the types of an Entity, in the order in which they are shown.
var EntityTypes = []string{"user", "client-id", "ip"}

func (e Entity) String() string {
	var parts []string
	for _, kind := range EntityTypes {
		if name, has := e[kind]; has && name == nil {
			parts = append(parts, "default "+kind)
		} else if has {
			parts = append(parts, kind+"="+*name)
		}
	}
	return strings.Join(parts, ", ")
}

// Quota holds the limits of an entity, by Kafka's keys.
type Quota struct {
	Entity Entity             `json:"entity"`
	Limits map[string]float64 `json:"limits"`
}

// ListQuotas lists the quotas whose entity includes filter, in order.
func (c *Client) ListQuotas(ctx context.Context, filter Entity) ([]Quota, error) {
	return c.quotas(ctx, filter, false)
}

func (c *Client) quotas(ctx context.Context, filter Entity, exactly bool) ([]Quota, error) {
	var components []kadm.DescribeClientQuotaComponent
	for kind, name := range filter {
		component := kadm.DescribeClientQuotaComponent{Type: kind, MatchName: name, MatchType: kmsg.QuotasMatchTypeExact}
		if name == nil {
			component.MatchType = kmsg.QuotasMatchTypeDefault
		}
		components = append(components, component)
	}
	described, err := c.adm.DescribeClientQuotas(ctx, exactly, components)
	if err != nil {
		return nil, fmt.Errorf("describe quotas: %w", err)
	}
	quotas := make([]Quota, len(described))
	for i, d := range described {
		quotas[i] = Quota{Entity{}, map[string]float64{}}
		for _, component := range d.Entity {
			quotas[i].Entity[component.Type] = component.Name
		}
		for _, limit := range d.Values {
			quotas[i].Limits[limit.Key] = limit.Value
		}
	}
	slices.SortFunc(quotas, func(a, b Quota) int { return cmp.Compare(a.Entity.String(), b.Entity.String()) })
	return quotas, nil
}

// SetQuota sets limits of an entity. Its other limits stay.
func (c *Client) SetQuota(ctx context.Context, entity Entity, limits map[string]float64, dryRun bool) ([]Outcome, error) {
	before, err := c.limits(ctx, entity)
	if err != nil {
		return nil, err
	}
	var ops []kadm.AlterClientQuotaOp
	o := Outcome{Name: entity.String(), Action: Unchanged}
	for _, key := range slices.Sorted(maps.Keys(limits)) {
		ops = append(ops, kadm.AlterClientQuotaOp{Key: key, Value: limits[key]})
		if old, has := before[key]; !has || old != limits[key] {
			o.Action, o.Changes = Altered, append(o.Changes, Change{key, limitText(before, key), limitText(limits, key)})
		}
	}
	o.finish(dryRun, c.alterQuota(ctx, entity, ops, dryRun))
	return []Outcome{o}, nil
}

var quotaKeys = []string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "connection_creation_rate"}

// DeleteQuota removes these limits of an entity, or all if there are no keys.
func (c *Client) DeleteQuota(ctx context.Context, entity Entity, keys []string, dryRun bool) ([]Outcome, error) {
	before, err := c.limits(ctx, entity)
	if err != nil {
		return nil, err
	}
	if len(keys) == 0 {
		if keys = slices.Collect(maps.Keys(before)); len(keys) == 0 {
			return nil, fmt.Errorf("%s has no quota; kaas quotas list shows all", entity)
		}
	}
	var ops []kadm.AlterClientQuotaOp
	o := Outcome{Name: entity.String(), Action: Unchanged}
	for _, key := range unique(keys) {
		if _, set := before[key]; !set && !slices.Contains(quotaKeys, key) {
			return nil, fmt.Errorf("no quota key %s%s", key, cmp.Or(didYouMean(key, quotaKeys), ": want "+strings.Join(quotaKeys, ", ")))
		}
		ops = append(ops, kadm.AlterClientQuotaOp{Key: key, Remove: true})
		if old := limitText(before, key); old != nil {
			o.Action, o.Changes = Altered, append(o.Changes, Change{Key: key, From: old})
		}
	}
	o.finish(dryRun, c.alterQuota(ctx, entity, ops, dryRun))
	return []Outcome{o}, nil
}

func (c *Client) limits(ctx context.Context, entity Entity) (map[string]float64, error) {
	quotas, err := c.quotas(ctx, entity, true)
	if len(quotas) == 0 {
		return nil, err
	}
	return quotas[0].Limits, nil
}

func limitText(limits map[string]float64, key string) *string {
	if value, has := limits[key]; has {
		return new(strconv.FormatFloat(value, 'f', -1, 64))
	}
	return nil
}

func (c *Client) alterQuota(ctx context.Context, entity Entity, ops []kadm.AlterClientQuotaOp, validateOnly bool) error {
	alter := c.adm.AlterClientQuotas
	if validateOnly {
		alter = c.adm.ValidateAlterClientQuotas
	}
	entry := kadm.AlterClientQuotaEntry{Ops: ops}
	for kind, name := range entity {
		entry.Entity = append(entry.Entity, kadm.ClientQuotaEntityComponent{Type: kind, Name: name})
	}
	responses, err := alter(ctx, []kadm.AlterClientQuotaEntry{entry})
	if err != nil || len(responses) != 1 {
		return cmp.Or(err, errNoAnswer)
	}
	return withMessage(responses[0].Err, responses[0].ErrMessage)
}
