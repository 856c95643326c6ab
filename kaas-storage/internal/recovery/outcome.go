package recovery

import "github.com/kaas-rs/kaas/kaas-codec/batch"

// Outcome is what a repair or a recovery does with the records of a transaction.
type Outcome uint8

// The outcomes of a transaction.
const (
	OutcomeOpen         Outcome = iota // its marker is still to come
	OutcomeCommit                      // evidence shows a commit
	outcomeAbort                       // evidence shows an abort
	OutcomeAbortInDoubt                // it is aborted for lack of evidence, so the report must name it
)

func (o Outcome) aborts() bool { return o == outcomeAbort || o == OutcomeAbortInDoubt }

// Evidence is what is known about the end of a transaction.
type Evidence struct {
	// marker is the marker that follows the transaction's records, or nil. It is set only if no other
	// marker can have been lost in between.
	marker *batch.Marker
	// MarkerExpected means that no marker is lost, and that its coordinator or a mirror's source
	// will send one.
	MarkerExpected bool
	// AbortIndexed means that a verified index lists it as aborted.
	AbortIndexed bool
	// gapsIndexed means that it has ended, and that verified indexes cover every offset at which its
	// marker can have been. They would list an abort, so it was committed.
	gapsIndexed bool
	// CommitDecided means that its coordinator has stored the decision to commit.
	CommitDecided bool
}

// DecideOutcome is the rule of every repair and recovery: a commit needs evidence.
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
