package coordinator

import "time"

// Usage is what clients have accumulated in the slots that are served here.
type Usage struct {
	Slots            int
	Offsets          int64 // committed ones, also of deleted topics that can return
	TransactionalIDs int64
	// MemoryBytes estimates the heap of all state, without the garbage collector's headroom.
	MemoryBytes int64
	// OffsetBytes and TransactionBytes are parts of it. The rest is taken by groups.
	OffsetBytes, TransactionBytes int64
	// LargestSlotBytes is the part of the slot that takes most.
	LargestSlotBytes int64
}

// Usage takes constant time for each slot, and does not wait for storage.
func (c *Coordinator) Usage() (u Usage) {
	for _, led := range c.all() {
		if led.enter() != nil {
			continue
		}
		size := led.size()
		u.Slots++
		u.Offsets += led.offsets.Count
		u.TransactionalIDs += int64(len(led.transactions))
		u.MemoryBytes += size.memory()
		u.OffsetBytes += size.offsetBytes
		u.TransactionBytes += size.transactionBytes
		u.LargestSlotBytes = max(u.LargestSlotBytes, size.memory())
		led.Unlock()
	}
	return u
}

// MemoryBytes is that field of Usage, with the slots that are being replayed. It takes no lock, so
// Options.Memory may call it.
func (c *Coordinator) MemoryBytes() int64 { return c.memory.used.Load() }

// LastRefusal is when Options.Memory last refused something, or zero.
func (c *Coordinator) LastRefusal() time.Time {
	if at := c.memory.refused.Load(); at != nil {
		return *at
	}
	return time.Time{}
}
