package api

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-coordinator"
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
	// admitAdded: the broker adds the partition or group.
	admitAdded
)

// admissionOf chooses by the version of a request. v2 is its first version of the second protocol.
func admissionOf(version, v2 int16) admission {
	switch {
	case version >= v2:
		return admitAdded
	case version < v2-1:
		return admitVerified
	}
	return admitAbortable
}

// abortable turns the error of a write outside its transaction into TRANSACTION_ABORTABLE, for
// clients that know it.
func (a admission) abortable(err error) error {
	if a != admitVerified && errors.Is(err, coordinator.ErrInvalidTransactionState) {
		return kerr.TransactionAbortable
	}
	return err
}
