package users

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// entityUser is the type of entity that a user is (KIP-546).
const entityUser = "user"

// Limit is a change of one key of a user's quotas, such as producer_byte_rate. To is nil where the
// user shall have no limit of their own.
type Limit struct {
	Key string
	To  *float64
}

// ErrNoQuotas says that the brokers know no quotas that could be asked for. They are older than
// Kafka 2.6, or of another make.
var ErrNoQuotas = errors.New("the brokers do not serve quotas")

// Quotas returns the limits of a user by Kafka's keys. Those of the user with one client id, and of
// everybody, are not among them. The error may be ErrNoQuotas.
func Quotas(ctx context.Context, cluster kmsg.Requestor, user string) (map[string]float64, error) {
	if err := checkServed(ctx, cluster); err != nil {
		return nil, err
	}
	request := kmsg.NewPtrDescribeClientQuotasRequest()
	request.Strict = true
	component := kmsg.NewDescribeClientQuotasRequestComponent()
	component.EntityType, component.MatchType, component.Match = entityUser, kmsg.QuotasMatchTypeExact, &user
	request.Components = append(request.Components, component)
	response, err := request.RequestWith(ctx, cluster)
	if err == nil {
		err = refusal(response.ErrorCode, response.ErrorMessage)
	}
	if err != nil {
		return nil, fmt.Errorf("look at quotas: %w", err)
	}
	limits := make(map[string]float64)
	for _, entry := range response.Entries {
		for _, value := range entry.Values {
			limits[value.Key] = value.Value
		}
	}
	return limits, nil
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

// AlterQuotas changes limits of a user. With validateOnly the brokers only say whether they would.
func AlterQuotas(ctx context.Context, cluster kmsg.Requestor, user string, limits []Limit, validateOnly bool) error {
	if len(limits) == 0 {
		return nil
	}
	entity := kmsg.NewAlterClientQuotasRequestEntryEntity()
	entity.Type, entity.Name = entityUser, &user
	entry := kmsg.NewAlterClientQuotasRequestEntry()
	entry.Entity = append(entry.Entity, entity)
	for _, limit := range limits {
		op := kmsg.NewAlterClientQuotasRequestEntryOp()
		op.Key, op.Remove = limit.Key, limit.To == nil
		if limit.To != nil {
			op.Value = *limit.To
		}
		entry.Ops = append(entry.Ops, op)
	}
	request := kmsg.NewPtrAlterClientQuotasRequest()
	request.ValidateOnly = validateOnly
	request.Entries = append(request.Entries, entry)
	response, err := request.RequestWith(ctx, cluster)
	if err != nil {
		return fmt.Errorf("change quotas: %w", err)
	}
	if len(response.Entries) != 1 {
		return fmt.Errorf("change quotas: %w", errUnanswered)
	}
	if err := refusal(response.Entries[0].ErrorCode, response.Entries[0].ErrorMessage); err != nil {
		return fmt.Errorf("change quotas: %w", err)
	}
	return nil
}
