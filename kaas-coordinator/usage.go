package coordinator

// Usage is what clients have accumulated in the slots that are served here.
type Usage struct {
	Slots            int
	Offsets          int64 // committed ones, also of deleted topics that can return
	TransactionalIDs int64
	// MemoryBytes estimates the heap of all state, without the garbage collector's headroom.
	MemoryBytes int64
}

// Heap sizes in bytes, which TestMemoryOfAccumulatedState compares with measurements.
const (
	groupMemory  = 1400
	recordMemory = 250 // of a record that the slot retains, beside its bytes and their decoded form
)

// Usage takes constant time for each slot, and does not wait for storage.
func (c *Coordinator) Usage() (u Usage) {
	for _, led := range c.all() {
		if led.enter() != nil {
			continue
		}
		records, bytes := led.slot.Retained()
		u.Slots++
		u.Offsets += led.offsets.Count
		u.TransactionalIDs += int64(len(led.transactions))
		// A transactional id takes about as much memory as its record.
		u.MemoryBytes += led.offsets.MemoryBytes + led.transactionBytes + int64(len(led.groups))*groupMemory + int64(records)*recordMemory + 2*bytes
		led.Unlock()
	}
	return u
}
