// Package bandwidth decides when a transfer to or from a volume may begin. Each volume has one
// Account. No safety rule depends on it: a wrong decision costs only time.
//
// # Goal
//
// A file server has no priorities. All calls of a node wait in one queue there, so a heartbeat waits
// for every large transfer that was sent before it, and the controller counts a wait of 100 ms against
// the broker. The Account therefore sends only as much as keeps the server busy. The rest waits in
// this process, where small calls can pass it.
//
// A fixed limit does not work, because a share has anything from 5 MB/s to gigabytes, and other
// brokers use it too. So each limit follows the times of recent transfers.
//
// # Classes of work
//
//	class       method       queue        bytes in flight
//	commit      BeginCommit  a window     256 KiB, plus what the server completes in Commit.Queue
//	copy        Copy         its own      the same
//	read        Read         the gate     1 to 16 MiB, and less while reads slow down commits
//	background  Background   the gate     as a read-ahead, in pieces that take 25 to 50 ms
//
// A copy is a takeover's read or sync. Copies do not share the window of commits, because a takeover
// has a permit of the volume while it waits, which a commit in flight may need. Background work is
// what no request waits for: compactions, moves, uploads and the reserve. A queue with nothing in
// flight admits a transfer of any size.
//
// # What does not wait here
//
// Local disks and essential partitions bypass the windows. So do a commit of at most 8 KiB
// (SmallCommit), a copy of at most 32 KiB (SmallCopy), and a journaled commit that waits for the
// engine's commit interval. A repair and the rescue of a removed segment are rare and urgent, so
// they write in pieces but take no turn.
//
// Other limits can delay a transfer too, but none counts the volume's bandwidth:
//
//   - pace.Burst and pace.Overlap save calls of one partition.
//   - pace.Limiter and pace.Bucket apply rates that an operator has set.
//   - readahead.Budget bounds the bytes that are read in vain. It omits a read-ahead, and never waits.
//   - Volume.EnterCopy guards the free space of a volume that is nearly full. A copy then also waits
//     for all earlier ones.
//   - The broker bounds how many takeovers run at once. Those are mostly small calls, and only the
//     broker knows which partition a client waits for.
//
// # Inputs
//
//   - A window measures its rate from the commits or copies that it has completed.
//   - The gate measures how long its own calls take, and learns the time of each commit's sync from
//     NoteSync.
//   - Review is called once a second, and learns whether the cluster is in a failover.
//
// # Pauses
//
// A pause stops classes of work from beginning, and ends by itself after maxPause (1.5 s). Pauses
// can overlap. Quiesce pauses all large transfers, so that the broker can time a call on a quiet
// mount. Review pauses commits and background work for a failover, whose calls are serial and would
// each wait behind a full window. An urgent commit ignores every pause.
//
// # Hangs
//
// If the oldest transfer of a queue does not end within the queue's hang timeout, the transfers in
// flight stop counting, so that one file that hangs blocks no other. The timeout is 5 s for a window.
// For the gate it is twice the longest recent call, from 100 ms to 10 s.
//
// That rule only admits more work. Whether a commit has failed is for its partition to decide, which
// the window tells when no commit at all has completed for Commit.Deadline.
//
// # The worst wait
//
//   - A commit or a copy waits at most twice as long as it would in arrival order. Urgent commits add
//     their own time.
//   - A read waits for those that arrived before it. A read-ahead or background work also waits for
//     the demanded reads of the next 100 ms.
//   - Each Quiesce adds up to 1.5 s. Failovers add up to 10 s of a minute to commits and background
//     work. Each hang adds one hang timeout.
//
// For example, 600 partitions each have a commit of 16 KiB waiting on a share of 10 MB/s, which is
// one second of work. A commit of 900 KiB arrives. Later small ones pass it, until they have had as
// many bytes as were waiting. It thus begins within two seconds.
package bandwidth
