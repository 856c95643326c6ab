package access

import "github.com/kaas-rs/kaas/kaas-controller/policy"

// Heap sizes in bytes, with the indexes and the active controller's encoded copies, and without the names.
const (
	userMemory  = 1700
	entryMemory = 600 // of an ACL, a quota, or the settings of a resource
)

// nameCopies is how often a name is in memory while a change is stored and sent.
const nameCopies = 4

// MemoryOf estimates the heap that users, ACLs, quotas and dynamic settings take on each broker.
func MemoryOf(p *policy.Policy) int64 {
	size := len(p.Users)*userMemory + (len(p.Rules)+len(p.Quotas))*entryMemory
	for name := range p.Users {
		size += nameCopies * len(name)
	}
	for i := range p.Rules {
		size += nameCopies * (len(p.Rules[i].Name) + len(p.Rules[i].Principal))
	}
	for i := range p.Quotas {
		entity := &p.Quotas[i].Entity
		size += nameCopies * (len(entity.User) + len(entity.ClientID))
	}
	return int64(size + memoryOfSettings(p.Settings) + memoryOfSettings(p.Groups) + memoryOfSettings(p.Subscriptions))
}

func memoryOfSettings(resources map[string]map[string]string) (size int) {
	for name, settings := range resources {
		size += entryMemory + nameCopies*len(name)
		for key, value := range settings {
			size += nameCopies * (len(key) + len(value))
		}
	}
	return size
}
