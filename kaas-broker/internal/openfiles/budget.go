// Package openfiles estimates how many file descriptors a broker needs, and refuses partitions that
// would exceed the limit of the process.
package openfiles

import (
	"fmt"
	"math"
)

// ParallelTakeovers is how many partitions a broker takes over at a time.
const ParallelTakeovers = 64

// The counts per partition are those of the log engine: an idle partition holds its claim, an active
// one also its directory, the last segment and its two indexes.
const (
	filesOfProcess   = 64
	filesPerIdle     = 1
	filesPerActive   = 5
	filesPerTakeover = 4
	fewConnections   = 100
	manyConnections  = 1000
)

// Budget is the limit of one process, and what it needs besides the topics' partitions.
type Budget struct {
	Limit          int64 // 0: unknown
	MaxConnections int
	InMemory       bool       // partitions and slots need no descriptors
	Slots          func() int // the number of coordinator slots
}

// Needs is an estimate. broker.FileNeeds documents the fields.
type Needs struct{ Partitions, Least, Ample int }

// Needs estimates the descriptors for that many partitions.
func (b Budget) Needs(partitions int) Needs {
	open, connections := partitions, b.MaxConnections
	if !b.InMemory {
		open += b.Slots()
	}
	if connections <= 0 {
		connections = math.MaxInt
	}
	takeovers := min(open, ParallelTakeovers) * filesPerTakeover
	return Needs{
		Partitions: partitions,
		Least:      filesOfProcess + open*filesPerIdle + takeovers + min(connections, fewConnections),
		Ample:      filesOfProcess + open*filesPerActive + takeovers + min(connections, manyConnections),
	}
}

// Check refuses a number of partitions with which the broker could not be started again.
func (b Budget) Check(partitions int) error {
	if b.Limit <= 0 || b.InMemory {
		return nil
	}
	if needs := b.Needs(partitions); int64(needs.Least) > b.Limit {
		return fmt.Errorf("%d partitions in all need at least %d open files, the broker may open %d: raise its limit (ulimit -n %d) and start it again",
			partitions, needs.Least, b.Limit, needs.Ample)
	}
	return nil
}

// OpenPartitions is how many idle partitions keep their active segment open. They get a quarter of
// the limit at most, so that claims and connections keep the rest.
func (b Budget) OpenPartitions() int {
	const assumedLimit, most = 1024, 1 << 16
	limit := b.Limit
	if limit <= 0 {
		limit = assumedLimit
	}
	return int(min(limit/4/(filesPerActive-filesPerIdle), most))
}
