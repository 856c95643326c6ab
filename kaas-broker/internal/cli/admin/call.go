package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

// Call sends an operation that may be repeated to the active controller. It outlasts a failover, for at
// most the client's timeout.
func Call[Request, Response any](
	ctx context.Context, c *Client, operation adminapi.Operation[Request, Response], request Request,
) (answer Response, err error) {
	err = (&relay{client: c}).ask(ctx, func(ctx context.Context, broker kmsg.Requestor) error {
		answer, err = route.Call(ctx, broker, operation, request)
		return err
	})
	return answer, err
}

// relay reaches the active controller through one broker, for as long as that answers.
type relay struct {
	client *Client
	broker *kgo.Broker // nil: not chosen
}

var errConnectionLost = errors.New("the connection was lost")

// ask repeats a request that may be repeated, for at most the client's timeout.
func (r *relay) ask(ctx context.Context, request func(context.Context, kmsg.Requestor) error) error {
	ctx, cancel := context.WithTimeout(ctx, r.client.timeout())
	defer cancel()
	return retry(ctx, func() (err error) {
		if r.broker == nil {
			r.broker, err = route.Controller(ctx, r.client.raw)
		}
		if err == nil {
			err = request(ctx, r.broker)
		}
		if err != nil {
			r.broker = nil
		}
		if isAnswer(err) {
			return err
		}
		return fmt.Errorf("%w: %w", errConnectionLost, err)
	}, errConnectionLost, kerr.RequestTimedOut)
}

func (c *Client) timeout() time.Duration { return time.Duration(c.timeoutMillis) * time.Millisecond }

// isAnswer reports whether a broker has answered an operation, also with an error.
func isAnswer(err error) bool {
	_, refused := errors.AsType[*kerr.Error](err)
	return err == nil || refused || errors.Is(err, adminapi.ErrNotKaas) || errors.Is(err, adminapi.ErrOldBroker)
}

// unlessKaas replaces adminapi.ErrNotKaas with an error that says what the cluster lacks.
func unlessKaas(err, lacking error) error {
	if errors.Is(err, adminapi.ErrNotKaas) {
		return lacking
	}
	return err
}

// withCode puts the name of the Kafka error before a broker's message.
func withCode(err error) error {
	if refusal, is := errors.AsType[*adminapi.RefusalError](err); is && !strings.HasPrefix(refusal.Message, refusal.Code.Message) {
		return WithMessage(err, refusal.Message)
	}
	return err
}
