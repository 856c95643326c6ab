package recovery

import (
	"bytes"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// mayPostpone reports whether a takeover may be lazy: it then serves reads before it has written
// its own manifest. That saves file calls in a failover, when thousands of partitions wait for
// them. The leader still writes the manifest before it changes the log. old is the manifest that
// the takeover has started from, and walk has read the tail after it.
//
// The risk is that this leader fails before then. The next one starts from the old manifest again,
// and must arrive at a log that has everything that this one has served. Each condition below rules
// out one way in which it might not.
func (t *Takeover) mayPostpone(dir vfs.Dir, old *manifest.Manifest, walk *tailWalk) bool {
	switch {
	case t.Tail.End != old.RecoveryPoint, len(walk.dropped()) > 0:
		// The log has a tail, which the old leader may not have synced, or bytes to drop after its
		// end. Only a new manifest makes the synced copy count. Without a tail, each record is
		// below a recovery point, and so durable.
		return false
	case !t.Claim.FollowsLeader, old.Epoch != t.Claim.Epoch-1:
		// This takeover does not directly follow a leader that failed with its claim in place,
		// which leaves two cases:
		//   - Another takeover has claimed an epoch in between. If it is only frozen, it can still
		//     put a manifest in place, which the next leader would prefer to the old one.
		//   - The old leader has handed over. An append then usually follows at once, so nothing
		//     would be saved.
		return false
	case old.Mirror.Following():
		// The partition is a mirror of another log. A fenced leader can still replace its own
		// manifest, which is harmless as long as the new version continues the log. But the reset
		// of a mirror discards the log.
		return false
	}
	// A server crash can bring back an earlier version of the old manifest. That must be either
	// harmless (onlyGrew) or impossible (isDurable).
	return onlyGrew(old) || isDurable(dir, old)
}

// onlyGrew reports whether the log of m has only been appended to: it shows no sign of retention,
// compaction, tiering or mirroring. Each earlier version of m, with its tail, then describes the
// same log.
func onlyGrew(m *manifest.Manifest) bool {
	return m.LogStart == 0 && len(m.Compacted) == 0 && m.Remote == nil && m.Mirror == manifest.Mirror{}
}

// isDurable makes sure that m survives a server crash, and reports whether that has succeeded.
//
// The fenced leader may have renamed m into place after this takeover's last sync of the directory.
// So isDurable syncs again. It then reads m again, because a server crash before that sync would
// have brought the earlier version back. Errors only make it report false: the takeover then writes
// its manifest at once, and reports what still fails.
func isDurable(dir vfs.Dir, m *manifest.Manifest) bool {
	if dir.Sync() != nil {
		return false
	}
	again, err := manifest.Read(dir, m.Epoch)
	if err != nil {
		return false
	}
	first, _ := m.Encode() // cannot fail, because both were decoded from JSON
	second, _ := again.Encode()
	return bytes.Equal(first, second)
}
