package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

// ListQuotas lists the quotas whose entity includes filter, in order.
func (c *Client) ListQuotas(ctx context.Context, filter users.Entity) ([]users.Quota, error) {
	return users.ListQuotas(ctx, c.raw, filter, false)
}

// SetQuota sets limits of an entity. Its other limits stay.
func (c *Client) SetQuota(ctx context.Context, entity users.Entity, limits map[string]float64, dryRun bool) ([]Outcome, error) {
	before, err := users.Quotas(ctx, c.raw, entity)
	if err != nil {
		return nil, err
	}
	var ops []users.Limit
	o := Outcome{Name: entity.String(), Action: Unchanged}
	for _, key := range slices.Sorted(maps.Keys(limits)) {
		ops = append(ops, users.Limit{Key: key, To: new(limits[key])})
		if old, has := before[key]; !has || old != limits[key] {
			o.Action, o.Changes = Altered, append(o.Changes, Change{key, limitText(before, key), limitText(limits, key)})
		}
	}
	o.finish(dryRun, users.AlterQuotas(ctx, c.raw, entity, ops, dryRun))
	return []Outcome{o}, nil
}

var quotaKeys = []string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "connection_creation_rate"}

// DeleteQuota removes these limits of an entity, or all if there are no keys.
func (c *Client) DeleteQuota(ctx context.Context, entity users.Entity, keys []string, dryRun bool) ([]Outcome, error) {
	before, err := users.Quotas(ctx, c.raw, entity)
	if err != nil {
		return nil, err
	}
	if len(keys) == 0 {
		if keys = slices.Collect(maps.Keys(before)); len(keys) == 0 {
			return nil, fmt.Errorf("%s has no quota; kaas quotas list shows all", entity)
		}
	}
	var ops []users.Limit
	o := Outcome{Name: entity.String(), Action: Unchanged}
	for _, key := range unique(keys) {
		if _, set := before[key]; !set && !slices.Contains(quotaKeys, key) {
			return nil, fmt.Errorf("no quota key %s%s", key, cmp.Or(didYouMean(key, quotaKeys), ": want "+strings.Join(quotaKeys, ", ")))
		}
		ops = append(ops, users.Limit{Key: key})
		if old := limitText(before, key); old != nil {
			o.Action, o.Changes = Altered, append(o.Changes, Change{Key: key, From: old})
		}
	}
	o.finish(dryRun, users.AlterQuotas(ctx, c.raw, entity, ops, dryRun))
	return []Outcome{o}, nil
}

func limitText(limits map[string]float64, key string) *string {
	if value, has := limits[key]; has {
		return new(strconv.FormatFloat(value, 'f', -1, 64))
	}
	return nil
}
