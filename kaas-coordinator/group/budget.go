package group

import (
	"sync/atomic"
	"time"
)

// Room bounds what the members of all groups keep in memory, in bytes. Large members may fill only
// half of it, so that a few of them cannot lock out the ordinary ones. It is safe for concurrent use;
// a nil Room has no bound.
//
// Groups that ask at the same time may pass the limit together.
type Room struct {
	limit   func() int64
	used    atomic.Int64
	refused atomic.Pointer[time.Time]
}

const (
	// largeMember is the size from which a member is large. Those of Kafka's clients take some
	// hundred bytes, Connect's workers some thousand.
	largeMember = 64 << 10
	// memberOverhead is what a member takes beside its texts, mostly for its timers.
	memberOverhead = 512
)

// NewRoom returns an unused memory budget of the given size in bytes.
func NewRoom(limit int64) *Room { return NewChangingRoom(func() int64 { return limit }) }

// NewChangingRoom is NewRoom for a size that changes. limit must not block.
func NewChangingRoom(limit func() int64) *Room { return &Room{limit: limit} }

// Used is how many bytes are taken.
func (r *Room) Used() int64 {
	if r == nil {
		return 0
	}
	return r.used.Load()
}

// LastRefusal is when Has last returned false, or zero.
func (r *Room) LastRefusal() time.Time {
	if at := r.refused.Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// Has reports whether so many more bytes fit. A negative number always does.
func (r *Room) Has(more int64) bool {
	if r == nil || more <= 0 {
		return true
	}
	limit := r.limit()
	if more > largeMember {
		limit /= 2
	}
	if r.used.Load()+more <= limit {
		return true
	}
	r.refused.Store(new(time.Now()))
	return false
}

// Take counts so many more bytes, whether they fit or not. A negative number gives bytes back.
func (r *Room) Take(more int64) {
	if r != nil {
		r.used.Add(more)
	}
}

// memory is what a member counts in a Room.
func (m *member) memory() int64 {
	return memberMemory(m.id, m.instanceID, m.clientID, m.protocols) + int64(len(m.assignment))
}

func memberMemory(id string, instanceID *string, clientID string, protocols []Protocol) int64 {
	size := memberOverhead + len(id) + len(clientID) + sizeOf(protocols)
	if instanceID != nil {
		size += len(*instanceID)
	}
	return int64(size)
}

// pendingMemory is what a member id counts that has been given out and has not joined yet.
func pendingMemory(id string) int64 { return memberMemory(id, nil, "", nil) }

// recount updates a member's share of the memory budget.
func (r *roster) recount(m *member) {
	size := m.memory()
	r.budget.Take(size - m.counted)
	m.counted = size
}

// vacate releases a member's share of the memory budget.
func (r *roster) vacate(m *member) {
	r.budget.Take(-m.counted)
	m.counted = 0
}
