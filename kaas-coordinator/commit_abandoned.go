package coordinator

import (
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

var errAbandoned = fmt.Errorf("%w: the client has disconnected, and the offset has advanced", group.ErrNotAvailable)

// dropAbandoned refuses the accepted offsets that would move the group back, if their client has
// disconnected. Such a request may have waited while the client committed more on a new connection.
// Asking under the slot's lock leaves no time for that between the answer and the append.
func (e *entry) dropAbandoned(r CommitRequest, results []error, accepted []CommitOffset) []CommitOffset {
	if r.Abandoned == nil || !slices.ContainsFunc(accepted, e.isBehind) || !r.Abandoned() {
		return accepted
	}
	for i, o := range r.Offsets {
		if results[i] == nil && e.isBehind(o) {
			results[i] = errAbandoned
		}
	}
	return slices.DeleteFunc(accepted, e.isBehind)
}

// isBehind includes staged offsets, because a later write wins over them.
func (e *entry) isBehind(o CommitOffset) bool {
	for _, staged := range e.offsets.StagedVersions(o.Partition) {
		if staged.TopicID == o.TopicID && o.Offset < staged.Offset {
			return true
		}
	}
	committed, found := e.offsets.Get(o.Partition, o.TopicID)
	return found && o.Offset < committed.Offset
}
