package recovery

import "github.com/kaas-rs/kaas/kaas-codec/batch"

// Outcome is what becomes of a transaction whose marker may be lost. A repair decides it for each
// fragment, and storage.Partition.SettleTransactions for the open transactions of a restored log.
type Outcome uint8

// The outcomes of a transaction.
const (
	OutcomeOpen         Outcome = iota // its marker is still to come
	OutcomeCommit                      // evidence shows a commit
	outcomeAbort                       // evidence shows an abort
	OutcomeAbortInDoubt                // it is aborted for lack of evidence, so the report must name it
)

func (o Outcome) aborts() bool { return o == outcomeAbort || o == OutcomeAbortInDoubt }

// Evidence is what is known about the end of a transaction. An index here is a segment's list of
// aborted transactions, and is verified if its checksum has been confirmed.
type Evidence struct {
	// marker is the marker that follows the transaction's records, or nil. It is set only if no other
	// marker can have been lost in between.
	marker *batch.Marker
	// MarkerExpected means that no marker is lost, and that the transaction's coordinator or a
	// mirror's source will send one.
	MarkerExpected bool
	// AbortIndexed means that a verified index lists the transaction as aborted.
	AbortIndexed bool
	// gapsIndexed means that the transaction has ended, and that verified indexes cover every
	// offset at which its marker can have been. They would list an abort, so it was committed.
	gapsIndexed bool
	// CommitDecided means that the coordinator has stored the decision to commit.
	CommitDecided bool
}

// DecideOutcome is the rule of every repair and restore: a commit needs evidence. A wrong commit
// would show aborted records to consumers, whereas an abort in doubt is reported to the operator.
func DecideOutcome(e Evidence) Outcome {
	switch {
	case e.MarkerExpected:
		return OutcomeOpen
	case e.AbortIndexed, e.marker != nil && !e.marker.Commit:
		return outcomeAbort
	case e.marker != nil, e.gapsIndexed, e.CommitDecided:
		return OutcomeCommit
	}
	return OutcomeAbortInDoubt
}
