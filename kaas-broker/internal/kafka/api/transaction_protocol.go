package api

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// The first versions that follow the second transaction protocol (KIP-890). The version before each
// is the first that knows TRANSACTION_ABORTABLE.
const (
	produceV2 int16 = 12
	stageV2   int16 = 5 // TxnOffsetCommit
	endTxnV2  int16 = 5
)

// admission is how a write gets into its transaction.
type admission uint8

const (
	// admitVerified: the client has added the partition or group, and the broker verifies that.
	admitVerified admission = iota
	// admitAbortable is admitVerified for clients that know TRANSACTION_ABORTABLE.
	admitAbortable
	// admitDowngraded is admitAbortable while the second protocol is not offered. A client that
	// still follows it falls back to this version but adds nothing. Its writes are always verified,
	// or they would leave a hanging transaction, and added if the coordinator knows it as such.
	admitDowngraded
	// admitAdded: the broker adds the partition or group.
	admitAdded
)

// admissionOf chooses by the version of a request. v2 is its first version of the second protocol.
func (h *Handlers) admissionOf(version, v2 int16) admission {
	switch {
	case version >= v2:
		return admitAdded
	case version < v2-1:
		return admitVerified
	case h.Format != nil && h.Format.Writable() >= clusterdir.CoordinatorLevel:
		return admitAbortable
	}
	return admitDowngraded
}

// isMandatory reports whether the coordinator is asked even with
// transaction.partition.verification.enable=false.
func (a admission) isMandatory() bool { return a == admitAdded || a == admitDowngraded }

// abortable turns the error of a write outside its transaction into TRANSACTION_ABORTABLE, for
// clients that know it.
func (a admission) abortable(err error) error {
	if a != admitVerified && errors.Is(err, coordinator.ErrInvalidTransactionState) {
		return kerr.TransactionAbortable
	}
	return err
}

// retryIfDisabled makes a client retry a request of the second protocol that a coordinator refused
// because it saw a change of the format level earlier or later than this handler.
// UNSUPPORTED_VERSION would be fatal for the producer.
func retryIfDisabled(err error) error {
	if errors.Is(err, coordinator.ErrFeatureDisabled) {
		return fmt.Errorf("%w: %w", kerr.CoordinatorNotAvailable, err)
	}
	return err
}
