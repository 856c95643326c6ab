package groupstate

import "github.com/kaas-rs/kaas/kaas-coordinator/group"

// NeedsNoMember reports whether a commit is accepted from outside a group of that size: from an
// admin client while it is empty, or in a transaction that names no member.
func NeedsNoMember(who group.Identity, transactional bool, size int) bool {
	anonymous := who.Generation == -1 && who.MemberID == "" && who.InstanceID == nil
	return (who.Generation < 0 && size == 0) || (anonymous && transactional)
}
