// Package coordinator is the group coordinator and the transaction coordinator. It stores members,
// committed offsets and transactional ids in the coordinator partitions (slots) that this process
// leads, and answers requests in plain Go types.
//
// # Life cycle
//
// [New], then [Coordinator.Run] until its context ends. Run asks the [Source] for the partition of
// each slot, replays it, serves it until its leadership ends, and asks again. In between the answer
// is [ErrNotCoordinator], during a replay [ErrLoading].
//
// # Group protocols
//
// A group follows the classic protocol ([Coordinator.Join]) or, if [Features] allow it, the
// consumer protocol of KIP-848 ([Coordinator.ConsumerHeartbeat]). It can migrate either way with
// its members. A share group of KIP-932 ([Coordinator.ShareHeartbeat]) keeps its type, and has
// delivery state ([Coordinator.LoadShares], [Coordinator.WriteShares]) in place of offsets. A
// streams group of KIP-1071 ([Coordinator.StreamsHeartbeat]) assigns tasks, and migrates only while
// empty.
//
// # Other processes
//
// Each slot is led by one process at a time, and different slots may be led by different ones. What
// a client asks about a slot that is led elsewhere is refused with [ErrNotCoordinator]: the client
// finds the way. What the slots owe one another goes through [Peers]: markers for the offsets of a
// transaction, its verification, and the removal of a deleted topic's offsets. A slot that is led
// here is served without them.
//
// # Promises
//
// No answer leaves before it is certain: what it rests on is appended, durable, and was still owned
// by this process at a check after the request arrived. Commits of one slot that are under way
// together share one sync. An error other than a context's says what did not happen, except for
// [ErrNotCoordinator], behind which a commit may be durable all the same, as after any lost answer.
//
// # Concurrency
//
// All methods are safe for concurrent use. The end of a context ends the wait for an answer, not
// what was begun. DESIGN.md walks a commit and a rebalance through the files.
package coordinator
