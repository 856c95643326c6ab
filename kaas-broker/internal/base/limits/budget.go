package limits

import (
	"math"
	"runtime/debug"
	"sync/atomic"
	"time"
)

const (
	// ProcessMemory is for the program's pages, the Go runtime and the broker's own work.
	ProcessMemory = 32 << 20
	// assumedMemory stands for a memory of unknown size.
	assumedMemory = 4 << 30

	// PartitionMemory is what a partition takes on its leader, without its producers.
	PartitionMemory = 32 << 10
	producerMemory  = 400
)

// The parts of the memory, after ProcessMemory. Garbage and the page cache get the rest, and whatever
// is not in use.
const (
	requestsPart           = 1.0 / 4
	decompressionPart      = 1.0 / 7
	usualDecompressionPart = 1.0 / 32
	producersPart          = 1.0 / 16
	// statePart is shared by all Consumers.
	statePart = 2.0 / 5
	// takeoverPart replaces statePart for state that is already stored.
	takeoverPart = 2.0 / 3
)

// Consumer is something that clients make a broker keep for longer than a request.
type Consumer int

// The consumers.
const (
	Cached Consumer = iota
	Connections
	Partitions
	FetchSessions
	Members
	Coordinator
	Users // with their ACLs and quotas, and the dynamic settings of all but topics
	TopicSettings
	consumerCount
)

// consumers has for each the part of the memory that it always gets, so that none can lock another
// out, and the most that it gets. A client that deletes groups needs a connection. Users and topic settings
// cannot stay offline, so a broker with a quarter of the memory must be able to load their most.
var consumers = [consumerCount]struct {
	name        string
	least, most float64
}{
	Cached:        {"caches", 1.0 / 5, 1.0 / 5},
	Connections:   {"connections", 1.0 / 10, statePart},
	Partitions:    {"partitions", 1.0 / 16, statePart},
	FetchSessions: {"fetch sessions", 0, 1.0 / 8},
	Members:       {"members", 1.0 / 32, statePart},
	Coordinator:   {"coordinator", 1.0 / 32, statePart},
	Users:         {"users", 1.0 / 32, 1.0 / 10},
	TopicSettings: {"topic settings", 1.0 / 64, 1.0 / 10},
}

// Consumers lists all of them.
func Consumers() []Consumer {
	return []Consumer{Cached, Connections, Partitions, FetchSessions, Members, Coordinator, Users, TopicSettings}
}

// String names the consumer for an operator.
func (c Consumer) String() string { return consumers[c].name }

// MemoryBudget divides a broker's memory, and is the only source of limits on what clients can make
// it allocate. These invariants are always true:
//
//   - Requests have fixed parts, and wait for them. If they shared one with state, stored offsets
//     could keep out the request that deletes them.
//   - State shares one part. Each Consumer counts its own bytes, and asks Limit before it grows.
//     Only growth is refused.
//   - No method blocks or takes a lock, so a consumer may call them under its own.
type MemoryBudget struct {
	total   int64
	usable  float64
	used    [consumerCount]atomic.Pointer[func() int64]
	refused [consumerCount]atomic.Pointer[time.Time]
}

// NewMemoryBudget divides so many bytes; 0 stands for an unknown size.
func NewMemoryBudget(bytes int64) *MemoryBudget {
	if bytes <= 0 {
		bytes = assumedMemory
	}
	return &MemoryBudget{total: bytes, usable: float64(max(bytes-ProcessMemory, bytes/2))}
}

// UsableMemory is Memory, or less if GOMEMLIMIT says so. That is meant to be 90 % of the memory.
func UsableMemory() int64 {
	memory, runtimeLimit := Memory(), debug.SetMemoryLimit(-1)
	if runtimeLimit > math.MaxInt64/10 {
		return memory
	}
	implied := runtimeLimit / 9 * 10
	if memory > 0 && memory <= implied+10 { // the tolerance undoes the rounding of 90 %
		return memory
	}
	return implied
}

// Total is the memory that is divided.
func (b *MemoryBudget) Total() int64 { return b.total }

func (b *MemoryBudget) part(of float64) int64 { return int64(b.usable * of) }

// Requests is the memory of all unanswered requests and their responses.
func (b *MemoryBudget) Requests() int64 { return b.part(requestsPart) }

// Decompression is the memory of batches while they are decompressed: for those of a usual size, and
// for the others.
func (b *MemoryBudget) Decompression() (usual, large int64) {
	// Each large batch gets a new buffer, and leaves it as garbage. A small broker has too little spare
	// memory for that.
	const smallBroker, leastPart = 96 << 20, 1.0 / 16
	large = max(int64((b.usable-smallBroker)*decompressionPart), b.part(leastPart))
	return b.part(usualDecompressionPart), large
}

// Producers is how many idempotent producers all partitions together remember.
func (b *MemoryBudget) Producers() int { return int(b.part(producersPart) / producerMemory) }

// Track makes used the source of a consumer's bytes. It must not block or take a lock.
func (b *MemoryBudget) Track(c Consumer, used func() int64) { b.used[c].Store(&used) }

// Used is how many bytes a consumer takes.
func (b *MemoryBudget) Used(c Consumer) int64 {
	if used := b.used[c].Load(); used != nil {
		return (*used)()
	}
	return 0
}

// Limit is up to how many bytes a consumer may grow beside the others.
func (b *MemoryBudget) Limit(c Consumer) int64 {
	return min(b.beside(c, statePart), b.part(consumers[c].most))
}

// NoteRefusal records that a consumer's growth was refused.
func (b *MemoryBudget) NoteRefusal(c Consumer) { b.refused[c].Store(new(time.Now())) }

// LastRefusal is the time of the latest NoteRefusal, or zero.
func (b *MemoryBudget) LastRefusal(c Consumer) time.Time {
	if at := b.refused[c].Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// TakeoverLimit is the higher limit for state that is already stored.
func (b *MemoryBudget) TakeoverLimit(c Consumer) int64 { return b.beside(c, takeoverPart) }

func (b *MemoryBudget) beside(c Consumer, shared float64) int64 {
	free := b.part(shared)
	for other := range consumerCount {
		if other != c {
			free -= b.Used(other)
		}
	}
	return max(free, b.part(consumers[c].least))
}
