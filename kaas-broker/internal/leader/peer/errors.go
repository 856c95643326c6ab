package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"

	"connectrpc.com/connect"

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// What a caller branches on beside the errors of kaas-coordinator.
var (
	// ErrNotHere is that of every NotHereError.
	ErrNotHere = errors.New("not led by this broker")
	// ErrOtherEpoch refuses the release of a leadership of another epoch.
	ErrOtherEpoch = errors.New("led at another epoch")
	// ErrInvalidRecords means that a topic's settings do not allow a batch, for example its size.
	ErrInvalidRecords = errors.New("the topic refuses the records")
	// ErrUnreachable means that the peer was not reached, so that nothing was begun there. After
	// any other error that no peer has answered with, that is not known.
	ErrUnreachable = errors.New("peer cannot be reached")
)

// NotHereError says that another broker leads the requested partition or slot.
type NotHereError struct {
	Leader int32 // as far as is known; -1 for no broker
	Epoch  int32 // at which it leads
}

func (e *NotHereError) Error() string {
	if e.Leader < 0 {
		return "not led by this broker, and no leader is known"
	}
	return fmt.Sprintf("not led by this broker but by %d at epoch %d", e.Leader, e.Epoch)
}

// Is makes it an ErrNotHere.
func (e *NotHereError) Is(target error) bool { return target == ErrNotHere }

// reasons says which sentinel a reason stands for. An error may have several.
var reasons = [...]struct {
	reason peerv1.Reason
	err    error
}{
	{peerv1.Reason_REASON_NOT_HERE, ErrNotHere},
	{peerv1.Reason_REASON_OTHER_EPOCH, ErrOtherEpoch},
	{peerv1.Reason_REASON_COORDINATOR_LOAD_IN_PROGRESS, coordinator.ErrLoading},
	{peerv1.Reason_REASON_COORDINATOR_NOT_AVAILABLE, group.ErrNotAvailable},
	{peerv1.Reason_REASON_NOT_COORDINATOR, coordinator.ErrNotCoordinator},
	{peerv1.Reason_REASON_UNSUPPORTED_VERSION, coordinator.ErrFeatureDisabled},
	{peerv1.Reason_REASON_INVALID_REQUEST, coordinator.ErrInvalidTransactionRequest},
	{peerv1.Reason_REASON_INVALID_PRODUCER_EPOCH, coordinator.ErrInvalidProducerEpoch},
	{peerv1.Reason_REASON_INVALID_TXN_STATE, coordinator.ErrInvalidTransactionState},
	{peerv1.Reason_REASON_INVALID_PRODUCER_ID_MAPPING, coordinator.ErrInvalidProducerIDMapping},
	{peerv1.Reason_REASON_CONCURRENT_TRANSACTIONS, coordinator.ErrConcurrentTransactions},
	{peerv1.Reason_REASON_INVALID_RECORD, ErrInvalidRecords},
	{peerv1.Reason_REASON_PRODUCER_FENCED, coordinator.ErrProducerFenced},
	{peerv1.Reason_REASON_SHARE_NO_STATE, share.ErrNoState},
	{peerv1.Reason_REASON_SHARE_NOT_SUBSCRIBED, share.ErrNotSubscribed},
	{peerv1.Reason_REASON_SHARE_FENCED, share.ErrFenced},
	{peerv1.Reason_REASON_SHARE_INVALID_STATE, share.ErrInvalidState},
}

// failureOf is an error on the wire; nil for nil.
func failureOf(err error) *peerv1.Failure {
	if err == nil {
		return nil
	}
	failure := &peerv1.Failure{Message: validText(err.Error())}
	for _, row := range reasons {
		if errors.Is(err, row.err) {
			failure.Reasons = append(failure.Reasons, row.reason)
		}
	}
	if elsewhere := (*NotHereError)(nil); errors.As(err, &elsewhere) {
		failure.Leader, failure.LeaderEpoch = &elsewhere.Leader, elsewhere.Epoch
	}
	return failure
}

// answered is an error that a peer has answered with.
type answered struct {
	message string
	means   []error
}

func (e *answered) Error() string { return e.message }

func (e *answered) Unwrap() []error { return e.means }

// errorOf is a failure as the error that it was; nil for nil.
func errorOf(failure *peerv1.Failure) error {
	if failure == nil {
		return nil
	}
	err := &answered{message: failure.GetMessage()}
	for _, reason := range failure.GetReasons() {
		for _, row := range reasons {
			if row.reason == reason {
				err.means = append(err.means, row.err)
			}
		}
	}
	if failure.Leader != nil {
		err.means = append(err.means, &NotHereError{Leader: failure.GetLeader(), Epoch: failure.GetLeaderEpoch()})
	}
	return err
}

// refusal is an error as the answer to a whole request.
func refusal(err error) error {
	code := connect.CodeFailedPrecondition
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		code = connect.CodeDeadlineExceeded
	case errors.Is(err, context.Canceled):
		code = connect.CodeCanceled
	}
	refused := connect.NewError(code, err)
	if detail, invalid := connect.NewErrorDetail(failureOf(err)); invalid == nil {
		refused.AddDetail(detail)
	}
	return refused
}

// callError explains why a call to the peer at an address failed.
func callError(ctx context.Context, address string, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if failed := (*connect.Error)(nil); errors.As(err, &failed) {
		for _, detail := range failed.Details() {
			if value, invalid := detail.Value(); invalid == nil {
				if failure, is := value.(*peerv1.Failure); is {
					return fmt.Errorf("peer %s: %w", address, errorOf(failure))
				}
			}
		}
	}
	if neverSent(err) {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return fmt.Errorf("peer %s: %w", address, err)
}

// neverSent reports whether a call has failed before any of its request was written.
func neverSent(err error) bool {
	if dialing, is := errors.AsType[*net.OpError](err); is && dialing.Op == "dial" {
		return true
	}
	// net/http does not export its error for a connection that ends before the first request.
	return !connect.IsWireError(err) && strings.HasSuffix(err.Error(), "http2: client conn could not be established")
}
