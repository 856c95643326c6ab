// Package ownership keeps this broker's partitions open, those of topics and those of the
// coordinator's slots: it follows the catalog, takes over what is new or was lost, some at a time
// and those that requests wait for first, tries again what failed, and hands everything over at the
// end.
//
// It also moves partitions to the volumes that the catalog names, while it serves them, and finds
// those that others have moved.
//
// It does not decide who should lead. In a cluster the Plan says that, and a single broker leads
// every partition. Safety does not depend on that decision, because the claims of the log engine
// fence a leader whatever it believes.
//
// The package uses these terms:
//
//   - A slot is a partition of the coordinator, which stores groups, offsets and transactions.
//   - A takeover opens a partition as its leader, and fences any former leader. In a handover, the
//     former leader first closes the partition cleanly.
//   - A location is the place of a partition's directory: a volume and a copy number. The number is
//     0 until the first move, and then the epoch of the leader that moved the partition.
//   - A move copies a partition to another volume, and gives it a new location.
//   - A refused volume has been taken out of service as unsafe, for example because it does not
//     fence. Unlike other offline volumes, it does not come back while the process runs.
//   - The plan says which broker of a cluster should lead each partition; see Plan.
//   - An entry is the manager's state of one partition or slot, and its place is what the catalog
//     or the configuration says of it.
//   - A leadership is one period in which this broker leads a partition, under one epoch. A renewal
//     hands the partition over and takes it again, to get a new epoch.
//   - To abandon a partition is to close it without a handover.
//   - A partition is busy if it had a steady load before its leader failed, or if a producer waits
//     for it. The throttle limits the takeovers of idle partitions during a failover.
//   - A turn is a group of expensive handovers that begin together; see handoverQueue.
//   - A line is where partitions wait to move to one volume.
//   - Orphans are the former directories of a moved partition. A sweep removes them, and the
//     remains of failed moves.
//   - A bound partition may have records that are durable only in a shared journal.
//
// Life cycle: New, Run until its context ends, Shutdown or Close. A Manager is safe for concurrent
// use.
package ownership
