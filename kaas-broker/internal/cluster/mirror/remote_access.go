package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
)

var errNoAuthorizer = errors.New("the source has no authorizer")

// acls returns all ACLs of the source, also those that kaas would refuse. Like users and limits, it
// returns nothing of a response with an error.
func (r *remote) acls(ctx context.Context) ([]auth.Rule, error) {
	response, err := ask[*kmsg.DescribeACLsResponse](ctx, r, &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	})
	switch {
	case err != nil:
		return nil, err
	case response.ErrorCode == kerr.SecurityDisabled.Code:
		return nil, errNoAuthorizer
	case response.ErrorCode != 0:
		return nil, source.ErrorFor(response.ErrorCode)
	}
	return access.DescribedACLs(response), nil
}

// users returns the set of the source's SCRAM users.
func (r *remote) users(ctx context.Context) ([]string, error) {
	// An empty list means all users, as a null one does. Kafka 4.3.1 never answers if it denies the latter.
	request := &kmsg.DescribeUserSCRAMCredentialsRequest{Users: []kmsg.DescribeUserSCRAMCredentialsRequestUser{}}
	response, err := ask[*kmsg.DescribeUserSCRAMCredentialsResponse](ctx, r, request)
	if err != nil {
		return nil, err
	}
	var names []string
	code := response.ErrorCode
	for _, result := range response.Results {
		if result.ErrorCode != kerr.ResourceNotFound.Code { // removed meanwhile
			names = append(names, result.User)
			code = cmp.Or(code, result.ErrorCode)
		}
	}
	if code != 0 {
		return nil, source.ErrorFor(code)
	}
	return setOf(names), nil
}

// limits returns the source's quotas, and describes those that kaas refuses.
func (r *remote) limits(ctx context.Context) (valid []limit, refused []string, _ error) {
	response, err := ask[*kmsg.DescribeClientQuotasResponse](ctx, r, kmsg.NewPtrDescribeClientQuotasRequest())
	if err == nil {
		err = source.ErrorFor(response.ErrorCode)
	}
	if err != nil {
		return nil, nil, err
	}
	for _, entry := range response.Entries {
		for _, value := range entry.Values {
			entity, err := api.ForeignLimit(entry.Entity, value)
			l := limit{limitName{entity, value.Key}, value.Value}
			if err != nil {
				refused = append(refused, fmt.Sprintf("%.300s (%.300s)", l, err))
			} else {
				valid = append(valid, l)
			}
		}
	}
	return valid, refused, nil
}
