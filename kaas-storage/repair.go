package storage

import "github.com/kaas-rs/kaas/kaas-storage/internal/recovery"

// Repair is the report of a partition's repair (TakeOptions.Repair), or of a dry run
// (Engine.PlanRepair).
type Repair struct {
	// Findings are what is damaged. Without any, the log is sound and nothing is changed.
	Findings []Finding `json:"findings"`
	// Lost are the offsets whose batches are damaged or missing.
	Lost []OffsetRange `json:"lost"`
	// EndUnknown says that records after the last intact one may be lost too. The log then
	// continues far above it, so that no offset is used twice.
	EndUnknown bool  `json:"endUnknown"`
	NextOffset int64 `json:"nextOffset"` // of the next append
	// Aborted are the transactions that the repair aborts, because their marker may be lost.
	Aborted []AbortedTransaction `json:"aborted"`
	// Incomplete are the producers whose open transaction began at or before a lost offset. The
	// caller must keep those transactions from committing.
	Incomplete []int64 `json:"incomplete,omitempty"`
	// IncompleteKnown says that Incomplete lists all such producers. If records are lost and it is
	// false, the loss may have hidden where a transaction began. The caller must then keep every
	// open transaction that includes the partition from committing.
	IncompleteKnown bool `json:"incompleteKnown,omitempty"`
	// Committed has the producer of each committed transaction that may have had records at lost
	// offsets. A transaction that has lost its marker too is unknown.
	Committed []int64 `json:"committed,omitempty"`
	// Saved are the files in the partition's directory that preserve the damaged bytes.
	Saved []string `json:"saved"`
	// MissingBytes is how much more free space the repair needs. Only a dry run sets it.
	MissingBytes int64 `json:"missingBytes,omitempty"`

	basis recovery.Basis
}

// Finding is an irregularity that a repair or logtool.Inspection.Verify has found.
type Finding struct {
	File   string `json:"file"`
	Offset int64  `json:"offset"` // byte position in the file; -1 for the whole file
	What   string `json:"what"`
	// Damage means that the log differs from what was written. Otherwise the finding is a normal
	// result of a crash or of a running leader.
	Damage bool `json:"damage"`
}

// OffsetRange is the offsets from First to Last, both included.
type OffsetRange struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
}

// describeRepair converts a report of the recovery package, or nil.
func describeRepair(r *recovery.Repair) *Repair {
	if r == nil {
		return nil
	}
	return &Repair{
		Findings:        convertEach(r.Findings, func(f recovery.Finding) Finding { return Finding(f) }),
		Lost:            convertEach(r.Lost, func(l recovery.OffsetRange) OffsetRange { return OffsetRange(l) }),
		EndUnknown:      r.EndUnknown,
		NextOffset:      r.NextOffset,
		Aborted:         r.Aborted,
		Incomplete:      r.Incomplete,
		IncompleteKnown: r.IncompleteKnown,
		Committed:       r.Committed,
		Saved:           r.Saved,
		MissingBytes:    r.MissingBytes,
		basis:           r.Basis,
	}
}

// forRecovery is the inverse of describeRepair.
func (r *Repair) forRecovery() *recovery.Repair {
	if r == nil {
		return nil
	}
	return &recovery.Repair{
		Findings:        convertEach(r.Findings, func(f Finding) recovery.Finding { return recovery.Finding(f) }),
		Lost:            convertEach(r.Lost, func(l OffsetRange) recovery.OffsetRange { return recovery.OffsetRange(l) }),
		EndUnknown:      r.EndUnknown,
		NextOffset:      r.NextOffset,
		Aborted:         r.Aborted,
		Incomplete:      r.Incomplete,
		IncompleteKnown: r.IncompleteKnown,
		Committed:       r.Committed,
		Saved:           r.Saved,
		MissingBytes:    r.MissingBytes,
		Basis:           r.basis,
	}
}

// convertEach keeps the difference between a nil and an empty slice, which JSON shows.
func convertEach[From, To any](from []From, convert func(From) To) []To {
	if from == nil {
		return nil
	}
	to := make([]To, len(from))
	for i, element := range from {
		to[i] = convert(element)
	}
	return to
}
