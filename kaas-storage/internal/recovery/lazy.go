package recovery

import (
	"bytes"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// mayPostpone reports whether reads can begin before the new manifest is written. Until then the
// directory is what a failed takeover leaves, and the next leader starts from the previous one's
// manifest. Its log has all that was served, because:
//
//   - there is no tail, so each record is below a recovery point, and durable;
//   - no epoch lies in between, whose frozen takeover could still rename a higher manifest;
//   - the previous leader can still replace its manifest, but only with one that continues it. A
//     mirror is excluded, because it can be reset;
//   - no server crash can bring back a manifest that shows more than this one.
func (t *Takeover) mayPostpone(dir vfs.Dir, old *manifest.Manifest, walk *tailWalk) bool {
	switch {
	case t.Tail.End != old.RecoveryPoint, len(walk.dropped()) > 0:
		return false
	case !t.Claim.FollowsLeader, old.Epoch != t.Claim.Epoch-1:
		return false
	case old.Mirror.Following():
		return false
	}
	return onlyGrew(old) || isDurable(dir, old)
}

// onlyGrew reports whether each earlier version of m, with its tail, describes the same log.
func onlyGrew(m *manifest.Manifest) bool {
	return m.LogStart == 0 && len(m.Compacted) == 0 && m.Remote == nil && m.Mirror == manifest.Mirror{}
}

// isDurable syncs the name of m, which its writer may have renamed after the syncs of step 2. A
// server crash before that sync brings the earlier version back, so m is read again. After an error,
// the takeover writes its manifest, and reports what still fails.
func isDurable(dir vfs.Dir, m *manifest.Manifest) bool {
	if dir.Sync() != nil {
		return false
	}
	again, err := manifest.Read(dir, m.Epoch)
	if err != nil {
		return false
	}
	first, _ := m.Encode() // both were decoded from JSON
	second, _ := again.Encode()
	return bytes.Equal(first, second)
}
