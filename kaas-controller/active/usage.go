package active

// This file has the types for byte limits on topics. A limit covers all topics whose names share a
// prefix, and their partitions have different leaders. So each broker reports the sizes of those
// that it leads (Report.Sizes), Options.Sizes passes them on to be summed, and the sessions carry
// the resulting Usage back to the brokers, which enforce the limits.

import "time"

// SizeInterval is how often a session repeats the sizes that have not changed.
const SizeInterval = 10 * time.Second

// PartitionSize is what a partition counts against declare.TopicLimit.MaxBytes.
type PartitionSize struct {
	Key
	Epoch int32 // of the leader that reports it
	Bytes int64
	// Padding is the part of Bytes that is not stored: a small closed segment counts as if it had a
	// minimum size.
	Padding int64
}

// Usage lists the prefixes of topic names that have a declare.TopicLimit.MaxBytes, in order. It
// must not be modified once it is published.
type Usage struct{ Prefixes []PrefixUsage }

// PrefixUsage is the sum of the sizes of a prefix's partitions.
type PrefixUsage struct {
	Prefix string
	Bytes  int64
	// Partial means that some sizes are missing, so Bytes is a lower bound.
	Partial bool
	Padding int64 // see PartitionSize
}
