package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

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

// Limit is a change of one key of a quota, such as producer_byte_rate. A nil To removes the key.
type Limit struct {
	Key string
	To  *float64
}

// ErrNoQuotas says that the brokers know no quotas that could be asked for. They are older than
// Kafka 2.6, or of another make.
var ErrNoQuotas = errors.New("the brokers do not serve quotas")

// Quotas returns the limits of exactly this entity by Kafka's keys. The error may be ErrNoQuotas.
func Quotas(ctx context.Context, cluster kmsg.Requestor, entity Entity) (map[string]float64, error) {
	quotas, err := ListQuotas(ctx, cluster, entity, true)
	if len(quotas) == 0 {
		return map[string]float64{}, err
	}
	return quotas[0].Limits, nil
}

// ListQuotas lists, in order, the quotas whose entity includes filter or, if strict, equals it.
func ListQuotas(ctx context.Context, cluster kmsg.Requestor, filter Entity, strict bool) ([]Quota, error) {
	if err := checkServed(ctx, cluster); err != nil {
		return nil, err
	}
	request := &kmsg.DescribeClientQuotasRequest{Strict: strict}
	for kind, name := range filter {
		component := kmsg.DescribeClientQuotasRequestComponent{EntityType: kind, Match: name, MatchType: kmsg.QuotasMatchTypeExact}
		if name == nil {
			component.MatchType = kmsg.QuotasMatchTypeDefault
		}
		request.Components = append(request.Components, component)
	}
	response, err := request.RequestWith(ctx, cluster)
	if err == nil {
		err = refusal(response.ErrorCode, response.ErrorMessage)
	}
	if err != nil {
		return nil, fmt.Errorf("describe quotas: %w", err)
	}
	quotas := make([]Quota, len(response.Entries))
	for i, entry := range response.Entries {
		quotas[i] = Quota{Entity{}, map[string]float64{}}
		for _, component := range entry.Entity {
			quotas[i].Entity[component.Type] = component.Name
		}
		for _, limit := range entry.Values {
			quotas[i].Limits[limit.Key] = limit.Value
		}
	}
	slices.SortFunc(quotas, func(a, b Quota) int { return strings.Compare(a.Entity.String(), b.Entity.String()) })
	return quotas, nil
}

func checkServed(ctx context.Context, cluster kmsg.Requestor) error {
	response, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, cluster)
	if err != nil {
		return fmt.Errorf("ask what the brokers serve: %w", err)
	}
	key := kmsg.NewPtrDescribeClientQuotasRequest().Key()
	if !slices.ContainsFunc(response.ApiKeys, func(api kmsg.ApiVersionsResponseApiKey) bool { return api.ApiKey == key }) {
		return ErrNoQuotas
	}
	return nil
}

// AlterQuotas changes limits of an entity. With validateOnly the brokers only say whether they would.
func AlterQuotas(ctx context.Context, cluster kmsg.Requestor, entity Entity, limits []Limit, validateOnly bool) error {
	if len(limits) == 0 {
		return nil
	}
	return AlterEachQuota(ctx, cluster, []QuotaEdit{{entity, limits}}, validateOnly)[0]
}

// QuotaEdit is a change of the limits of one entity.
type QuotaEdit struct {
	Entity Entity
	Limits []Limit
}

// AlterEachQuota is AlterQuotas for different entities in one request. It returns the error of each.
func AlterEachQuota(ctx context.Context, cluster kmsg.Requestor, edits []QuotaEdit, validateOnly bool) []error {
	request := &kmsg.AlterClientQuotasRequest{ValidateOnly: validateOnly}
	for _, edit := range edits {
		request.Entries = append(request.Entries, edit.entry())
	}
	response, failure := request.RequestWith(ctx, cluster)
	answers := map[string]error{} // Kafka answers in any order
	if failure == nil {
		for _, entry := range response.Entries {
			entity := Entity{}
			for _, component := range entry.Entity {
				entity[component.Type] = component.Name
			}
			answers[entity.key()] = refusal(entry.ErrorCode, entry.ErrorMessage)
		}
	}
	refusals := make([]error, len(edits))
	for i, edit := range edits {
		err, answered := answers[edit.Entity.key()]
		if !answered {
			err = cmp.Or(failure, errUnanswered)
		}
		if err != nil {
			refusals[i] = fmt.Errorf("change quotas: %w", err)
		}
	}
	return refusals
}

// key differs for all entities, which String does not if a name has a comma.
func (e Entity) key() string {
	var text strings.Builder
	for _, kind := range slices.Sorted(maps.Keys(e)) {
		text.WriteString(strconv.Quote(kind))
		if name := e[kind]; name != nil {
			text.WriteString("=" + strconv.Quote(*name))
		}
	}
	return text.String()
}

func (e QuotaEdit) entry() kmsg.AlterClientQuotasRequestEntry {
	var entry kmsg.AlterClientQuotasRequestEntry
	for kind, name := range e.Entity {
		entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: kind, Name: name})
	}
	for _, limit := range e.Limits {
		op := kmsg.NewAlterClientQuotasRequestEntryOp()
		op.Key, op.Remove = limit.Key, limit.To == nil
		if limit.To != nil {
			op.Value = *limit.To
		}
		entry.Ops = append(entry.Ops, op)
	}
	return entry
}
