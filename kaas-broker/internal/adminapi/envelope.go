package adminapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Envelope is the request or the response of an operation. It is the tagged field of a DescribeConfigs
// message without resources, which changes nothing on a broker that does not know it.
type Envelope struct {
	Operation string          `json:"operation"`
	Body      json.RawMessage `json:"body,omitempty"`
	// TimeoutMillis is how long the client waits for the response.
	TimeoutMillis int32 `json:"timeoutMillis,omitzero"`
	// Outcome is that of a response, which may have a Body beside an error.
	Outcome
}

// Why a broker has not executed an operation.
var (
	// ErrNotKaas is for a broker that ignores the envelope, as Apache Kafka does.
	ErrNotKaas = errors.New("it is not kaas")
	// ErrOldBroker is for a broker of kaas that does not know the operation.
	ErrOldBroker = errors.New("a broker runs an older release of kaas than this command: " +
		"upgrade all brokers, or use the kaas command of their release")
)

// EnvelopeOf returns the envelope of a request or a response. A malformed one counts as absent.
func EnvelopeOf(message any) (Envelope, bool) {
	var tags *kmsg.Tags
	switch m := message.(type) {
	case *timedRequest:
		tags = &m.UnknownTags
	case *kmsg.DescribeConfigsRequest:
		tags = &m.UnknownTags
	case *kmsg.DescribeConfigsResponse:
		tags = &m.UnknownTags
	default:
		return Envelope{}, false
	}
	e, _, err := Get[Envelope](tags)
	return e, err == nil && e.Operation != ""
}

// Request returns the Kafka request that carries the operation. It must be sent to a chosen broker,
// because kgo.Client drops a DescribeConfigs request without resources.
func (o Operation[Q, A]) Request(request Q, timeout time.Duration) *kmsg.DescribeConfigsRequest {
	body, _ := json.Marshal(request) // strings and numbers always encode
	carrier := &kmsg.DescribeConfigsRequest{Version: 4}
	Put(&carrier.UnknownTags, Envelope{Operation: o.Name, Body: body, TimeoutMillis: int32(min(timeout.Milliseconds(), math.MaxInt32))})
	return carrier
}

// TimedRequest is Request for franz-go, which then waits as long as the timeout for the response.
func (o Operation[Q, A]) TimedRequest(request Q, timeout time.Duration) kmsg.Request {
	return &timedRequest{o.Request(request, timeout), int32(min(timeout.Milliseconds(), math.MaxInt32))}
}

// timedRequest implements kmsg.TimeoutRequest.
type timedRequest struct {
	*kmsg.DescribeConfigsRequest
	millis int32
}

func (r *timedRequest) Timeout() int32          { return r.millis }
func (r *timedRequest) SetTimeout(millis int32) { r.millis = millis }

// Result reads the response to Request. The error is a *RefusalError, ErrNotKaas or ErrOldBroker, unless the
// response is malformed.
func (o Operation[Q, A]) Result(response kmsg.Response) (answer A, _ error) {
	described, is := response.(*kmsg.DescribeConfigsResponse)
	if !is || !Has(&described.UnknownTags) {
		return answer, ErrNotKaas
	}
	e, _ := EnvelopeOf(response)
	if e.Operation != o.Name {
		return answer, ErrOldBroker
	}
	if len(e.Body) > 0 {
		if err := json.Unmarshal(e.Body, &answer); err != nil {
			return answer, fmt.Errorf("decode the response to %s: %w", o.Name, err)
		}
	}
	return answer, e.Err()
}

// Outcome is the error of a request, or the zero value.
type Outcome struct {
	ErrorCode    int16  `json:"errorCode,omitzero"`
	ErrorMessage string `json:"errorMessage,omitempty"`
}

// Err returns nil or a *RefusalError.
func (o Outcome) Err() error {
	code := kerr.TypedErrorForCode(o.ErrorCode)
	if code == nil {
		return nil
	}
	return &RefusalError{code, cmp.Or(o.ErrorMessage, code.Error())}
}

// RefusalError is a broker's error. NOT_CONTROLLER and REQUEST_TIMED_OUT may be retried.
type RefusalError struct {
	Code    *kerr.Error
	Message string
}

func (e *RefusalError) Error() string { return e.Message }
func (e *RefusalError) Unwrap() error { return e.Code }

// Refuse returns an error that reaches the client with this code and message.
func Refuse(code *kerr.Error, format string, arguments ...any) error {
	return &RefusalError{code, fmt.Sprintf(format, arguments...)}
}
