package admin

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Client administers one cluster.
type Client struct {
	raw *kgo.Client
	adm *kadm.Client

	timeoutMillis int32 // that the brokers get for each change
}

// New returns a client that gives the brokers the timeout for each change.
func New(client *kgo.Client, timeout time.Duration) *Client {
	c := &Client{raw: client, adm: kadm.NewClient(client), timeoutMillis: int32(min(timeout.Milliseconds(), math.MaxInt32))}
	c.adm.SetTimeoutMillis(c.timeoutMillis)
	return c
}

// Action is what happens to the subject of an Outcome.
type Action string

// The actions.
const (
	Created      Action = "created"
	Altered      Action = "altered"
	Deleted      Action = "deleted"
	Removed      Action = "removed"
	Restored     Action = "restored"
	Aborted      Action = "aborted"
	Paused       Action = "paused"
	Resumed      Action = "resumed"
	Promoted     Action = "promoted"
	Canceled     Action = "canceled"
	Resynced     Action = "resynced"
	Drained      Action = "drained"
	Undrained    Action = "undrained"
	Unregistered Action = "unregistered"
	Trimmed      Action = "trimmed"
	Raised       Action = "raised"
	Adopted      Action = "adopted"
	Unchanged    Action = "unchanged"
)

// Outcome is the result of changing one thing, such as a topic.
type Outcome struct {
	Name   string `json:"name"`
	Action Action `json:"action"`
	// Done is false in a dry run, and if nothing was changed. With an Error, it means that only
	// Changes were made.
	Done     bool     `json:"done"`
	Changes  []Change `json:"changes,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	Error    string   `json:"error,omitempty"`
}

// Change is one value before and after. One of the two may be nil.
type Change struct {
	Key  string  `json:"key"`
	From *string `json:"from"`
	To   *string `json:"to"`
}

func (o *Outcome) warnf(format string, args ...any) {
	o.Warnings = append(o.Warnings, fmt.Sprintf(format, args...))
}

// finish records the answer to the change, or to its validation. A refused change loses nothing, so
// it keeps no warning.
func (o *Outcome) finish(dryRun bool, err error) {
	if o.Error = errorText(err); err != nil {
		o.Changes, o.Warnings = nil, nil
	}
	o.Done = err == nil && !dryRun && o.Action != Unchanged
}

func text(value any) *string { return new(fmt.Sprint(value)) }

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// WithMessage replaces the generic description of a Kafka error with the broker's own message.
func WithMessage(err error, message string) error {
	var code *kerr.Error
	if message == "" || !errors.As(err, &code) {
		return err
	}
	return &brokerError{code, message}
}

type brokerError struct {
	code    *kerr.Error
	message string
}

func (e *brokerError) Error() string { return e.code.Message + ": " + e.message }

func (e *brokerError) Unwrap() error { return e.code }

// errorOf is the error of a response's entry, nil for none.
func errorOf(code int16, message *string) error {
	if message == nil {
		return kerr.ErrorForCode(code)
	}
	return WithMessage(kerr.ErrorForCode(code), *message)
}

// ErrNoAnswer is the error of a topic, partition or group that a response leaves out.
var ErrNoAnswer = errors.New("the broker's response does not mention it")

// unique sorts names and drops repeats, which Kafka refuses.
func unique(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// retryInterval is the backoff of retry.
const retryInterval = 100 * time.Millisecond

// retry repeats an attempt while it fails with a transient error, such as a leader election, or
// with one of also. When ctx ends, it returns the last such error.
func retry(ctx context.Context, attempt func() error, also ...error) error {
	var last error
	for {
		err := attempt()
		if err != nil && last != nil && ctx.Err() != nil {
			return last
		}
		if !isTransient(err, also...) {
			return err
		}
		last = err
		select {
		case <-ctx.Done():
			return err
		case <-time.After(retryInterval):
		}
	}
}

func isTransient(err error, also ...error) bool {
	// franz-go takes this for missing SASL, but the command has connected before: a broker has stopped.
	if _, closed := errors.AsType[*kgo.ErrFirstReadEOF](err); closed {
		return true
	}
	return IsIncomplete(err) || slices.ContainsFunc(append([]error{
		kerr.LeaderNotAvailable, kerr.NotLeaderForPartition, kerr.OffsetNotAvailable, kerr.NotController,
		kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.ConcurrentTransactions,
	}, also...), func(transient error) bool { return errors.Is(err, transient) })
}

// shardError makes the first error of a request to several brokers visible to errors.Is.
func shardError(err error) error {
	var shards *kadm.ShardErrors
	if errors.As(err, &shards) && len(shards.Errs) > 0 {
		return brokerFailure(shards.Errs[0].Broker.NodeID, shards.Errs[0].Err)
	}
	return err
}

// brokerFailure names the broker, unless it is a bootstrap server.
func brokerFailure(id int32, err error) error {
	if id < 0 {
		return err
	}
	return fmt.Errorf("broker %d: %w", id, err)
}
