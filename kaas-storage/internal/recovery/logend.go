package recovery

import (
	"cmp"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// LogEnd says that the leader of Epoch had made a log durable below Offset. Kept outside of the
// log's directory, it shows a loss that the files cannot: they look the same after a crash, after a
// cut, and when an older copy has replaced them. The zero value says nothing.
type LogEnd struct {
	Epoch  logdir.Epoch
	Offset int64
	Start  int64 // the durable log start offset; an older copy can differ in nothing else
}

// After reports whether e is from a later leader than other, or from the same one and higher.
func (e LogEnd) After(other LogEnd) bool {
	return cmp.Or(cmp.Compare(e.Epoch, other.Epoch), cmp.Compare(e.Offset, other.Offset), cmp.Compare(e.Start, other.Start)) > 0
}

// boundFor returns what the log of the highest manifest m must have reached.
//
// A manifest of a later epoch overrules e. Its leader has either found the whole log, and the
// manifest then proves that end itself, or has accepted a shorter one, as the restore of a backup does.
func (e LogEnd) boundFor(m *manifest.Manifest) LogEnd {
	if m.Epoch > e.Epoch {
		return LogEnd{}
	}
	return e
}

// contradiction says why the manifest m must be an older copy, however far its log reaches. It is empty
// if nothing shows that. e is a result of boundFor.
func (e LogEnd) contradiction(m *manifest.Manifest) string {
	switch {
	case m.LogStart < e.Start:
		return fmt.Sprintf("the offsets %d to %d were deleted and are back: an older copy has replaced the file", m.LogStart, e.Start-1)
	case m.Epoch < e.Epoch && m.RecoveryPoint > e.Offset:
		// A later leader finds all that an earlier one has checkpointed, unless a restore lies between them.
		return fmt.Sprintf("the log ended at offset %d under leader epoch %d: an older copy, from before a restore, has replaced its records",
			e.Offset, e.Epoch)
	}
	return ""
}
