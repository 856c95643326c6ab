// Package pace has small control loops that learn from the times of earlier file calls: whether a
// commit waits for more batches, whether commits overlap, and how large a piece of a transfer is.
// It also limits rates. It affects only latency and the number of calls, so every decision is safe.
// Package bandwidth decides when a transfer may begin.
//
// The loops assume a file server on which each call costs a round trip, and for which the calls of
// a node wait in one queue. They are independent of each other. A caller reports how long a call
// took, and asks before the next one.
//
// The package uses these terms:
//
//   - A commit writes and syncs batches, and then makes a claim check, which asks the file system
//     whether the writer has been fenced.
//   - Commits overlap if one begins while earlier ones wait for their checks; see [Overlap].
//   - A burst, for [Burst], is the batches that clients send together once they have their
//     responses. For a [Bucket], it is the most tokens that can be saved up.
//   - A debt is the negative balance of a bucket that has spent more tokens than it had.
//   - A transfer is a read, or a write with its sync. A piece is as much of it as is done at once,
//     and [Pieces] chooses that size.
//   - A turn is a function that waits until a transfer may begin, and then runs it; see [Turn].
//
// The files can be read in any order, except that limiter.go builds on bucket.go. Begin with
// overlap.go and burst.go for commits, or with pieces.go for background work.
package pace
