package access

import "github.com/kaas-rs/kaas/kaas-controller/policy"

// Heap sizes in bytes, with the indexes and the active controller's encoded copies, and without the names.
const (
	userMemory  = 1700
	entryMemory = 600 // of an ACL or a quota
)

// nameCopies is how often a name is in memory while a change is stored and sent.
const nameCopies = 4

// MemoryOf estimates the heap that users, ACLs and quotas take on each broker.
func MemoryOf(p *policy.Policy) int64 {
	size := len(p.Users)*userMemory + (len(p.Rules)+len(p.Quotas))*entryMemory
	for name := range p.Users {
		size += nameCopies * len(name)
	}
	for i := range p.Rules {
		size += nameCopies * (len(p.Rules[i].Name) + len(p.Rules[i].Principal))
	}
	return int64(size)
}
