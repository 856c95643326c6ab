package route

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// callTimeout is how long a broker has for a Call whose context has no deadline.
const callTimeout = 30 * time.Second

// maxRequestBytes is the longest tagged field that brokers accept.
const maxRequestBytes = 2 << 20

// slow are the operations that may take longer than franz-go waits for a usual response. It sends them on
// a second connection, which kaas clients would list.
var slow = []string{
	string(adminapi.OpRepairPartition), string(adminapi.OpRestoreTopic), string(adminapi.OpCloneTopic),
	string(adminapi.OpCreateSnapshot), string(adminapi.OpDeleteSnapshot), string(adminapi.OpChangeBackup),
}

// Call sends one of kaas's own operations to a broker that Any or To has returned. Besides those of
// the connection, its errors are those of adminapi.Operation.Result.
func Call[Request, Response any](
	ctx context.Context, broker kmsg.Requestor, operation adminapi.Operation[Request, Response], request Request,
) (answer Response, _ error) {
	timeout := callTimeout
	if deadline, has := ctx.Deadline(); has {
		timeout = time.Until(deadline)
	}
	var carrier kmsg.Request = operation.Request(request, timeout)
	if slices.Contains(slow, string(operation)) {
		carrier = operation.TimedRequest(request, timeout)
	}
	if len(carrier.AppendTo(nil)) > maxRequestBytes {
		return answer, adminapi.Refuse(kerr.InvalidRequest, "the request for %s is longer than 2 MiB", operation)
	}
	response, err := broker.Request(ctx, carrier)
	if err != nil {
		return answer, err
	}
	return operation.Result(response)
}
