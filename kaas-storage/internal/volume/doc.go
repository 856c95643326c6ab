// Package volume has the state that the partitions on one file system share: its identity, clock,
// free space, reserve and permits for file calls.
//
// A takeover must write before it can serve a partition, so a volume has to refuse appends before
// the file system runs out of space. Each process measures the free space from time to time, and in
// between subtracts what it has admitted itself. Other brokers use the same space, and this process
// sees their writes only in its next measurement. Under a quota, the reported free space gives no
// warning, so a write that fails for lack of space also makes the volume full.
//
// The package uses these terms:
//
//   - To admit a write is to allow it, and to subtract its size from the estimate of the free
//     space.
//   - The margin is the free space that is kept for takeovers, checkpoints and essential writes.
//   - The floor is the free space below which ordinary appends stop, and is at least the margin.
//   - A full volume refuses ordinary appends until it reopens, which takes more free space than the
//     floor.
//   - Essential writes may use a part of the margin. They include transaction markers, and work
//     that frees space.
//   - The reserve is a file of random bytes that is released, by truncating or removing it, to give
//     a full volume room. The buffer reserve is a second such file, for the records in the brokers'
//     write buffers, which have no space in their segments yet.
//   - A filler is a file of random bytes that only occupies space. A trial is a filler that is
//     written and removed, to learn whether the volume takes writes.
//   - A tail is a partition's bytes after its recovery point. A takeover copies them, and a
//     checkpoint shortens the tail by advancing that point.
//   - A permit is a place in the semaphore that bounds the blocking file calls on a volume.
//   - The identity file names the cluster and the
//     volume, so that a wrong mount is noticed.
//   - A volume fences if a leader notices the removal of its claim there. The probe tests that; see
//     package claim.
//
// Read volume.go first, then space.go, where Space shows the order in which work stops, and
// reserve.go.
package volume
