// Package simulation plays whole clusters that meet trouble: three to seven real brokers on one
// network and three volumes, each with a file server of its own, all in memory, with franz-go as
// their clients, in virtual time. Package internal/testcluster runs the brokers. In two of five seeds
// the cluster directory has a fourth volume.
//
// A seed chooses the schedule ([NewSchedule]): brokers are killed, with or without losing their
// page cache, frozen and thawed, replaced while they are frozen, ended in order, cut from each
// other and from clients; file calls are slow or hang, for one broker or, on one volume, for all; a
// volume is full; its file server crashes and loses unsynced changes; a frozen broker blocks the
// cluster directory for the others, as on CephFS; the mounts of a broker answer ENOENT to
// everything; some machines have a clock that is eight days off. Partitions are sent to other
// volumes, or all that lie on one, and something else goes wrong while they move.
//
// In two of five seeds a volume runs out of free space, inodes or quota for some seconds, often
// while a broker fails or the file server crashes. In one of three a broker ends, and before the
// takeover one synced bit of its segments or journals is flipped, or a journal file is deleted. An
// operator then repairs each partition that /healthz names, and another consumer starts at offset 0.
//
// In one of three seeds a broker becomes a standby: its mounts turn read-only, fail or get 100 times
// slower, or an administrator drains it. Separate tests check how soon its partitions leave and
// return, that skewed load is spread, and that the moves come to an end.
//
// Meanwhile two idempotent producers send to a topic, two clients commit offsets of groups, one
// makes, grows and deletes topics and makes them again, one gives users new passwords, and one
// disconnects in the middle of its requests. Package exactlyonce runs transactions and a group that
// copies over the same [Cluster].
//
// In half of the seeds, consumers with outdated metadata ask every broker for the newest acknowledged
// records and for the ends of the partitions, also a leader that is frozen or was replaced.
//
// Four consumer groups run beside them, with members that send their own requests. One group never
// changes. In the others, members of the consumer group protocol (KIP-848) join, leave, vanish,
// stall, lose responses, revoke late, return as static members, change their subscriptions, follow
// the changing topics with a regular expression, and commit offsets. Two of these groups also have
// classic members, eager and cooperative, and so migrate between the protocols.
//
// The judge is this, while it happens and when all is quiet:
//
//   - A record that was acknowledged is at its offset. No record is there twice. Those of a
//     producer are in its order.
//   - No client reads two records at one offset, or an offset out of turn.
//   - No broker answers OFFSET_OUT_OF_RANGE for a record that was acknowledged before the request, or
//     names a log end below it.
//   - A committed offset is never lower than one that a client has seen before.
//   - No partition has two owners in a group. A member owns it from the response that assigns it
//     until it gives it up, is fenced, or its session or rebalance timeout may have passed.
//   - A member's epoch never goes back. No member is removed before a timeout may have passed, or
//     fenced unless it has lost two responses in a row.
//   - A commit for a partition that its member has lost is refused.
//   - The group that never changes keeps its epoch and assignment through every failover.
//   - A minute after the last trouble each subscribed partition has exactly one owner.
//   - A topic that was made is there with its id, its partitions and its records; one that was
//     deleted is not, and its id never comes back.
//   - A topic whose client left while it was created or deleted exists, or can be created.
//   - No broker shows an older password of a user than it has shown before, and a password that was
//     confirmed is soon shown by all.
//   - No trouble reaches a producer as an error, and a minute after the last one no client waits any
//     more.
//   - A minute after the last trouble each partition lies on the volume that it was sent to.
//   - A broker that ends in order has nothing to complain of.
//   - While a client has waited for a minute, a problem is listed. Once all is healed, none is.
//     TestStallsAreListed makes each kind of trouble last that long.
//   - No storage trial takes a volume for unsafe.
//   - No log line and no /healthz names damage before any is injected. After that /healthz names
//     only the damaged partition or, for a journal, partitions of topics.
//   - A record may be missing only if a repair names its offset, and after a wrong bit in a segment
//     only if it was in that batch. A named offset holds no record, and no offset is used twice.
//   - A repair keeps the intact batches after a torn write, and their producer resends them
//     (docs/reference/recovery.md). So a record may be stored again, or overtake earlier ones, if it
//     was unacknowledged at the power loss before the damage and the repair has kept it behind a gap.
//   - In package exactlyonce: transactions are there as a whole or not at all, aborted ones are
//     never read, and the copy has each record once.
//
// A seed that fails prints its schedule, what happened, and the command that plays it alone:
//
//	KAAS_SEED=17 go test -run '^TestCluster$' -v                  # one seed; with KAAS_VERBOSE=1 the logs of all brokers, too
//	KAAS_SEEDS=1000 KAAS_FIRST_SEED=5000 go test -run TestCluster # many; KAAS_SEEDS=3m plays for three minutes
//
// The judge can fail. These rules were taken out, one at a time, and so many seeds were played
// until one failed; the tests whose names end in Found do it again, with TIER=soak:
//
//   - the check of the claim behind a write: 61 seeds
//   - the check of the claim after a change of topics, or of users: 1 seed of
//     TestControllerFreezesDuringAChange
//   - the claim check before OFFSET_OUT_OF_RANGE: 9 seeds, or 1 of TestWokenLeaderResetsNoConsumer
//   - the blocking of appends in the last step of a move between volumes: 3
//   - a broker that comes to a directory that a partition has left goes where it has moved to: 13
//   - a new leader asks whether it is still assigned (storage.TakeOptions.StillAssigned): none of
//     142 random schedules, since no record depends on it; 2 seeds of
//     TestFrozenNewLeaderLeavesItsSuccessorAlone
//   - the identity of markers in a partition: 7 seeds of package exactlyonce
//   - the same in a slot of the coordinator: 2 seeds of TestLateMarkerCommitsNoOffsets
//   - a partition is handed over only after its revocation is acknowledged: 1
//   - a heartbeat is answered only when it is durable and the claim is checked: 4
//   - each change of a member's epoch and assignment is stored: 3
//   - a commit is fenced by the member epoch: 1
//   - a new coordinator restores the topics that a group knows: 5
//   - a wrong checksum in a tail is damage: 19 at most
//   - a torn write is no damage: 1 seed of TestPowerOffIsRecoveredFromTheJournal
//   - a repair names the lost offsets: 11 at most
//   - a repair skips the offsets that a lost journal may have used: 9 at most
//   - a full volume takes appends again: 1
//
// TestSickBroker gives one of three brokers a fault that comes and goes, with a period of 5 to 160 s
// and a duty cycle of 10 to 100 %. One mount hangs, is slow or fails, one direction of a link is cut,
// or the process freezes or crashes. At night, two further tests play each kind of fault, and an hour.
//
//   - After the first two minutes each client is served 95 % of the time. An operation that takes
//     over 2 s counts as not served for all of its duration.
//   - The partitions change their leaders at most 10 times each, on average.
//   - When a client waits over 5 s twice in three minutes, a problem is listed.
//
// TestSeveralFaults draws two or three different faults, in sequence or overlapping, while brokers
// join, restart and are drained. It plays each seed with both values of kaas.fault.history.action.
//
//   - No producer waits for 30 s in which some broker is healthy.
//   - For each fault, standbys cost the average partition at most 10 s and two moves more than only
//     reporting does.
//
// TestBusyBrokersListNothing has no fault, but bursts of requests and brokers without enough CPU time.
//
// TestMirror copies a busy topic from a second cluster, which loses power once. Brokers are killed and
// frozen during the mirror's creation, a resync, the copy, a planned or forced promotion, and the
// mirror's deletion.
//
// TestShareGroup kills and freezes the leaders and the coordinator of a share group, and resets it.
// No record is skipped, none returns more than a second after its acceptance
// was confirmed, and no leader delivers a locked one.
//
// TestSnapshots creates snapshots during transfers between accounts, an exactly-once pipeline,
// compaction, retention, moves and failures. It restores each one, which must show one instant.
// TestClones clones the transfers instead, and uses the clones up without changing their source.
//
// Package bubble says what is not the same each time. Further limits: a frozen process has no
// effect and hears nothing, but its timers run on, so that it has noticed the freeze when it wakes
// up. All brokers have the same virtual clock for timeouts. Connections between a broker and itself
// are never cut. The judge of groups assumes that a member's heartbeats take effect in the order in
// which it sent them, as the protocol does. Damage spares the coordinator's slots, the cluster
// directory, and a batch's offset and leader epoch, which no checksum covers.
package simulation
