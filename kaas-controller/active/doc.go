// Package active implements the active controller of a cluster. Brokers join it and report what
// they lead; it decides which of them are alive, and which broker should lead each partition.
//
// Its decisions are advisory. The claim in a partition's directory decides which broker may write,
// so a wrong decision costs a moment of availability, but never a record. The controller therefore
// trusts the leaderships that brokers report. It moves partitions from brokers that are dead,
// unreachable for clients, shutting down or drained, and from those that cannot write while another
// broker can. Unless Options.ReportOnly forbids it, it also moves them from brokers that are much
// slower than another, have a broken link, or fail repeatedly.
//
// The package uses these terms:
//
//   - A slot is a partition of the coordinator, which stores groups, offsets and transactions.
//   - A location is the volume that stores a partition, and a copy number that rises with each move
//     between volumes.
//   - A fenced broker counts as dead, and loses all its partitions.
//   - A standby is a live broker that leads only if no better one is available; see rank.
//   - A drain moves the partitions of a broker away, a few at a time.
//   - An overloaded broker sheds partitions: some of them move to brokers with less load.
//   - A pinned partition stays with the broker that an administrator has chosen.
//   - The assignment has the brokers, and the actual and the assigned leader of each partition. The
//     store keeps it, and a plan is one pass that decides those leaders.
//   - A table is the partitions of one topic, or the slots, during a plan.
//   - A session carries one broker's reports to the controller, and the assignments back.
//   - A directory heartbeat is a broker's heartbeat in the cluster directory.
//   - A term is the time of one controller, under one epoch.
//   - A loss is the time that a broker has recently spent on waits and errors, and its evidence is
//     its reported losses. A link is its connection to another broker.
//   - A suspect has clearly higher losses than another broker, or is an end of a bad link.
//   - A broker is blocked on a volume that it cannot write to while another broker can.
//   - A backoff keeps a broker a standby for a while after a fault or repeated failures.
//
// This package never creates, changes or deletes a topic.
package active
