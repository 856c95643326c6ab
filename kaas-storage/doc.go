// Package storage keeps durable logs of records in a file system, each with one fenced writer.
// [OpenLog] opens or creates a log:
//
//	disk, err := vfs.OS("/var/lib/shop")
//	orders, err := storage.OpenLog(ctx, disk, "orders")
//	offset, err := orders.Append(ctx, storage.Record{Value: []byte("two apples")})
//	for record, err := range orders.ReadContext(ctx, offset) { ... }
//	err = orders.Close(ctx)
//
// Most programs need only [Log], [Record] and the options [WithConfig], [WithRepair] and
// [WithRemotePrefix]. For several logs, use [OpenVolume], [NewEngine] and [Engine.OpenLog];
// [WithJournal] lets them share their syncs.
//
// # For brokers
//
// The other names are for brokers and their tools: partitions of raw record batches, epochs and
// claims, transactions, mirrors, moves between volumes, and the inspection and recovery of files and
// remote segments. The package knows nothing of requests or topics. DESIGN.md explains the internals.
//
// [NewEngine] starts the background work of a process; [Engine.Close] ends it. [InitPartition]
// prepares a directory once. [Engine.Take] makes this process its leader and returns a [Partition].
// The leadership ends when another leader takes over, or when a file operation fails or hangs
// ([Partition.Done], [Partition.Err]). In any case, close it with [Partition.Handover] or
// [Partition.Abandon]. The directory can then be taken over again. [OpenLog] does all of it for one
// log, and [Engine.OpenLog] for each of several.
//
// # Concurrency
//
// All types are safe for concurrent use. [Partition.Append] does not block on I/O: wait with its
// [Ticket]. Canceling a context ends a wait, never a write. Every goroutine belongs to an engine or
// a partition; a file call that never returns leaks its goroutine.
//
// # Errors
//
// Branch on the sentinels with errors.Is, and get details from [StorageError] and [CorruptionError]
// with errors.As.
package storage
