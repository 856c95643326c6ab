// Package delivery delivers transaction markers to the current leader of a partition or slot.
//
// [Markers] is the coordinator's Delivery: each partition's marker is written here or by a peer.
// [Local] writes those of partitions that are led here, for this broker's transactions and for
// those of its peers. [Deleted] writes those of soft-deleted topics, which have no leader.
// [Slots] is the coordinator's way to slots that are led elsewhere.
// [Records] takes dead letters and echoed offsets to the leaders of their partitions.
// [Mirrors] is the active controller's way to the leaders of mirrored partitions and groups.
//
// Who leads what is guidance, and may be old. Safety does not depend on it: a broker answers only
// for partitions whose claim it holds, and everything else is an error, after which the coordinator
// asks again.
package delivery
