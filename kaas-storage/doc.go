// Package storage keeps durable logs of records in a file system, each with one fenced writer. Most
// programs need only [Log], [Reader] and [Record].
//
// # Writing a log
//
// [OpenLog] opens or creates a [Log], and fences its previous writer:
//
//	disk, err := vfs.OS("/var/lib/shop")
//	orders, err := storage.OpenLog(ctx, disk, "orders", storage.WithRetention(24*time.Hour, 1<<30))
//	offset, err := orders.Append(ctx, storage.Record{Value: []byte("two apples")})
//	for record, err := range orders.ReadContext(ctx, offset) { ... }
//	err = orders.Close(context.WithoutCancel(ctx))
//
// [Log.AppendAt] is a conditional append. [Log.Get] reads one record, [Log.OffsetAt] finds one by time,
// and [Log.Follow] and [Log.Wait] wait for new ones. [Log.Size] measures the log, [Log.Trim] removes
// old records, [Log.Snapshot] stores a copy, and [RemoveLog] deletes the log. The options are
// [WithLock], [WithRetention], [WithCompaction], [WithCheckpointInterval], [WithConfig],
// [WithOptions], [WithRepair] and [WithRemotePrefix].
//
// # Reading without writing
//
// [OpenReader] opens a [Reader] of a log, a snapshot or a broker's partition. It creates nothing and
// fences no writer, so it also works on a read-only mount:
//
//	disk, err := vfs.OSWith("/var/lib/shop", vfs.OSOptions{ReadOnly: true})
//	orders, err := storage.OpenReader(disk, "orders")
//	bounds, err := orders.Bounds()
//	for record, err := range orders.Read(ctx, bounds.Start) { ... }
//
// [Reader.Follow] waits for the records of another process.
//
// # Several logs
//
// [OpenVolume], [NewEngine] and [Engine.OpenLog] open logs that share their background work. With
// [WithJournal] they also share their syncs.
//
// # Errors
//
// Branch on the sentinels with errors.Is, and get details from [StorageError] and [CorruptionError]
// with errors.As.
//
// # Concurrency
//
// All types are safe for concurrent use. A call whose context has already ended changes no file.
// Canceling a context later ends a wait, never a write. Every goroutine belongs to an engine or a
// partition; a file call that never returns leaks its goroutine.
//
// # For brokers
//
// The other names are for brokers: partitions of raw record batches, epochs and claims, transactions,
// mirrors, and moves between volumes. The package knows nothing of requests or topics. Package logtool
// inspects and restores the files of a log, and DESIGN.md explains the internals.
//
// [NewEngine] starts the background work of a process; [Engine.Close] ends it. [InitPartition]
// prepares a directory once. [Engine.Take] makes this process its leader and returns a [Partition].
// [Partition.Append] does not block on I/O: wait with its [Ticket]. The leadership ends when another
// leader takes over, or when a file operation fails or hangs ([Partition.Done], [Partition.Err]). In
// any case, close it with [Partition.Handover] or [Partition.Abandon]. The directory can then be
// taken over again. [OpenLog] does all of it for one log, and [Engine.OpenLog] for each of several.
//
// # Terms
//
//   - An epoch numbers one leadership of a partition. A takeover begins a leadership, and a
//     handover ends it cleanly.
//   - A claim is an empty directory that a leader keeps open. The next leader fences it by removing
//     the claim, and a claim check asks the file system whether that has happened.
//   - A commit makes a group of consecutive appends durable, and then checks the claim. With
//     Config.FlushMessages above 1, most commits only write, and leave both to a later one.
//   - The manifest is the file that says which segments form the log.
//   - The recovery point is the offset below which the manifest guarantees that records and indexes
//     are synced. A checkpoint writes a manifest to advance it.
//   - The tail is the log from the recovery point on, which a takeover verifies and copies.
//   - A journal lets the small commits of many partitions share one sync. A partition is bound
//     while its manifest names a journal.
//   - A write buffer keeps the newest bytes of a segment in memory. A journal has their durable copy.
//   - A lazy takeover serves reads before it has written its manifest.
//   - The maintenance lock of a partition serializes the writers of its manifest.
//   - A leadership is suspended after a commit has found no space. It then serves only reads.
//   - The local start is where the files of a tiered log begin. Older records are in a remote store.
//   - A volume is a file system that stores partitions. A permit is a place in the semaphore that
//     bounds its blocking file calls.
//   - A mirror copies a source's log at the same offsets, and a filler is an empty batch that
//     stands for a gap in those offsets.
package storage
