package api

// DescribeUserScramCredentials, key 50, v0 (KIP-554).
//
// Returns the mechanisms for which a user has a password, and nothing derived from it. A null or
// empty list means all users. Results are sorted by name.
//
// Deviations: none.

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// scramMechanisms are Kafka's numbers of mechanisms on the wire
// (org.apache.kafka.clients.admin.ScramMechanism).
var scramMechanisms = [...]struct {
	code int8
	name string
}{{1, auth.ScramSHA256}, {2, auth.ScramSHA512}}

func (h *Handlers) describeUserScramCredentials(ctx context.Context, r *protocol.Request, request *kmsg.DescribeUserSCRAMCredentialsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeUserSCRAMCredentialsResponse](request)
	response.Results = []kmsg.DescribeUserSCRAMCredentialsResponseResult{}
	var refused error
	if !h.mayCluster(r.Conn, auth.Describe) {
		refused = kerr.ClusterAuthorizationFailed
	}
	response.ErrorCode, response.ErrorMessage = withText(h.refusalOf(ctx, "users", refused))
	users, names := h.Policies.Current().Users, make([]string, 0, len(request.Users))
	for _, user := range request.Users {
		names = append(names, user.Name)
	}
	twice := repeated(names, func(name *string) string { return *name })
	if len(names) == 0 && refused == nil {
		names = slices.Collect(maps.Keys(users))
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		row := kmsg.NewDescribeUserSCRAMCredentialsResponseResult()
		row.User, row.CredentialInfos = name, []kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo{}
		err := refused
		switch {
		case err != nil:
		case twice[name]:
			err = refuse(kerr.DuplicateResource, "Cannot describe SCRAM credentials for the same user twice in a single request: %s", name)
		case len(users[name]) == 0:
			err = refuse(kerr.ResourceNotFound, "Attempt to describe a user credential that does not exist: %s", name)
		default:
			row.CredentialInfos = credentialsOf(users[name])
		}
		row.ErrorCode, row.ErrorMessage = withText(h.refusalOf(ctx, "user "+name, err))
		response.Results = append(response.Results, row)
	}
	return response, nil
}

func credentialsOf(verifiers policy.Verifiers) []kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo {
	var rows []kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo
	for _, mechanism := range scramMechanisms {
		if v := verifiers[mechanism.name]; v != nil {
			row := kmsg.NewDescribeUserSCRAMCredentialsResponseResultCredentialInfo()
			row.Mechanism, row.Iterations = mechanism.code, int32(v.Iterations)
			rows = append(rows, row)
		}
	}
	return rows
}
