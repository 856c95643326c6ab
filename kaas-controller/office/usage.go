package office

import "time"

// SizeInterval is how often a session repeats the sizes that have not changed.
const SizeInterval = 10 * time.Second

// PartitionSize is what a partition counts against declare.TopicLimit.MaxBytes.
type PartitionSize struct {
	Key
	Epoch int32 // of the leader that reports it
	Bytes int64
	// Padding is the part of Bytes that only rounds small segments up. v0.0.7 reports none.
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
