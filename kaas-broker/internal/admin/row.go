package admin

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// rule says who may call an operation, and how it reaches the broker that executes it.
type rule struct {
	// acl is what the client must be allowed on the cluster, and denial an optional message for one that
	// is not.
	acl    auth.Operation
	denial string
	on     place
	// hidesCauses logs the cause of a storage error instead of returning it, as Kafka's APIs do.
	hidesCauses bool
}

// checkedByFunction is the acl of an operation whose ACLs depend on its request.
const checkedByFunction auth.Operation = -1

// place is where an operation runs.
type place int

const (
	// addressee is the broker that the request names, or else the one that receives it.
	addressee place = iota
	// controller is the active controller, to which every broker forwards the request.
	controller
)

// record is an entry of the audit log. One without an operation is not written.
type record struct{ operation, resource, details string }

// row is an operation, with its request and its response in JSON.
type row struct {
	rule
	name       string
	repeatable bool
	execute    func(c *call, ctx context.Context, request []byte) (response any, _ error)
	// record is nil for an operation that changes nothing.
	record func(request []byte, response adminapi.Envelope) record
}

// bind makes a row. The compiler checks that both functions have the types of the operation.
func bind[Q, A any](
	operation adminapi.Operation[Q, A], execute func(*call, context.Context, Q) (A, error), describe func(Q, A, error) record, r rule,
) row {
	bound := row{rule: r, name: operation.Name, repeatable: operation.Repeatable}
	bound.execute = func(c *call, ctx context.Context, body []byte) (any, error) {
		var request Q
		if err := json.Unmarshal(body, &request); err != nil {
			return nil, adminapi.Refuse(kerr.InvalidRequest, "malformed request for %s: %v", operation.Name, err)
		}
		return execute(c, ctx, request)
	}
	if describe == nil {
		return bound
	}
	bound.record = func(body []byte, response adminapi.Envelope) record {
		var request Q
		if json.Unmarshal(body, &request) != nil {
			return record{}
		}
		var answer A
		_ = json.Unmarshal(response.Body, &answer) // a failure may have no body
		return describe(request, answer, response.Err())
	}
	return bound
}

// rowOf returns the zero row for an unknown operation.
func rowOf(operation string) row {
	if i := slices.IndexFunc(table, func(r row) bool { return r.name == operation }); i >= 0 {
		return table[i]
	}
	return row{}
}
