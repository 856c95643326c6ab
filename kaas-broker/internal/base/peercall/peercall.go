// Package peercall declares Connect methods between brokers whose messages are Go types.
//
// A method without a .proto file uses Connect's JSON encoding, so a type that is also stored or shown
// needs no second definition. Brokers of adjacent releases exchange these types: add fields, and never
// change the meaning of one.
package peercall

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	callAllTimeout = 3 * time.Second
	maxBytes       = 64 << 20
)

// Why a broker has not answered. Each text follows "broker N".
var (
	ErrNotServed   = errors.New("does not serve this method")
	ErrStarting    = errors.New("is starting or stopping")
	ErrTimeout     = errors.New("did not answer in time")
	ErrUnreachable = errors.New("cannot be reached")
)

// Method is the path of a unary method with the request Q and the response R.
type Method[Q, R any] string

// None is the request of a method without arguments.
type None = struct{}

// Route is a served method. Whoever mounts it must authenticate the other broker.
type Route struct {
	Path    string
	Handler http.Handler
}

// Serve implements the method. An error means that this broker cannot answer now, and reaches the
// caller as ErrStarting. Any other failure belongs into the response.
func (m Method[Q, R]) Serve(answer func(context.Context, Q) (R, error)) Route {
	unary := func(ctx context.Context, request *Q) (*R, error) {
		response, err := answer(ctx, *request)
		switch {
		case err == nil:
			return &response, nil
		case errors.Is(err, context.DeadlineExceeded):
			return nil, connect.NewError(connect.CodeDeadlineExceeded, err)
		}
		return nil, connect.NewError(connect.CodeUnavailable, err)
	}
	return Route{string(m), connect.NewUnaryHandlerSimple(string(m), unary, options())}
}

// Call asks the broker at a peer address. Only ctx limits its time.
func (m Method[Q, R]) Call(ctx context.Context, client *http.Client, address string, request Q) (none R, _ error) {
	method := connect.NewClient[Q, R](transport{client}, "https://"+address+string(m), options())
	response, err := method.CallUnary(ctx, connect.NewRequest(&request))
	if err != nil {
		return none, explain(ctx, address, err)
	}
	return *response.Msg, nil
}

// Answer is one broker's response, or why there is none.
type Answer[R any] struct {
	Broker assignment.Broker
	Value  R
	Err    error
}

// CallAll asks each broker that is neither self nor fenced, which takes three seconds at most. The
// answers are in the order of brokers. client is not used in a cluster of one.
func (m Method[Q, R]) CallAll(ctx context.Context, client *http.Client, self int32, brokers []assignment.Broker, request Q) []Answer[R] {
	ctx, cancel := context.WithTimeout(ctx, callAllTimeout)
	defer cancel()
	var answers []Answer[R]
	for _, b := range brokers {
		if b.ID != self && b.State != assignment.Fenced {
			answers = append(answers, Answer[R]{Broker: b})
		}
	}
	var calls sync.WaitGroup
	for i := range answers {
		a := &answers[i]
		calls.Go(func() { a.Value, a.Err = m.Call(ctx, client, a.Broker.Peer, request) })
	}
	calls.Wait()
	return answers
}

// explain words the failure of a call so that it can follow "broker N".
func explain(ctx context.Context, address string, err error) error {
	code := connect.CodeOf(err)
	switch {
	case ctx.Err() != nil:
		return ErrTimeout
	case errors.Is(err, ErrUnreachable):
		return fmt.Errorf("%w at %s", ErrUnreachable, address)
	case code == connect.CodeDeadlineExceeded:
		return ErrTimeout
	case code == connect.CodeUnimplemented:
		return ErrNotServed
	case code == connect.CodeUnavailable || code == connect.CodeCanceled:
		return ErrStarting
	case code == connect.CodePermissionDenied || connect.IsWireError(err):
		return fmt.Errorf("refused the call: %w", err)
	}
	return fmt.Errorf("sent a malformed response: %w", err)
}

// transport marks a request that got no response. Connect gives it the same code as a broker that
// answers that it is starting.
type transport struct{ client *http.Client }

func (t transport) Do(request *http.Request) (*http.Response, error) {
	response, err := t.client.Do(request)
	if err != nil {
		return nil, ErrUnreachable
	}
	return response, nil
}

// options turn compression off, because processor time is scarcer than the network between brokers.
func options() connect.Option {
	return connect.WithOptions(connect.WithCodec(jsonCodec{}), connect.WithReadMaxBytes(maxBytes), connect.WithCompressMinBytes(maxBytes))
}

// jsonCodec replaces Connect's own, which takes only protobuf messages.
type jsonCodec struct{}

func (jsonCodec) Name() string { return "json" }

func (jsonCodec) Marshal(message any) ([]byte, error) { return json.Marshal(message) }

func (jsonCodec) Unmarshal(data []byte, message any) error { return json.Unmarshal(data, message) }
