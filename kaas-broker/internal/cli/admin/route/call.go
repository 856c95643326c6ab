package route

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// callTimeout is how long a broker has for a Call whose context has no deadline.
const callTimeout = 30 * time.Second

// maxRequestBytes is the longest tagged field that brokers accept.
const maxRequestBytes = 2 << 20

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
	if operation.Slow {
		carrier = operation.TimedRequest(request, timeout)
	}
	if len(carrier.AppendTo(nil)) > maxRequestBytes {
		return answer, adminapi.Refuse(kerr.InvalidRequest, "the request for %s is longer than 2 MiB", operation.Name)
	}
	if w, is := broker.(way); is && !operation.Repeatable {
		w.once = true
		broker = w
	}
	response, err := broker.Request(ctx, carrier)
	if err != nil {
		return answer, err
	}
	return operation.Result(response)
}
