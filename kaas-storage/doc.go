// Package storage is a log engine: partitions of record batches in directories of a file system,
// each with one fenced writer.
//
// It owns the files of a partition and everything that keeps an acknowledged record from being
// lost: claims, takeover, group commit, recovery point, removal. It reads only the headers of
// record batches, knows a cluster only by the id in a volume's identity file, and knows nothing of
// requests or topics. DESIGN.md explains the internals.
//
// # Life cycle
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
