// Package push implements `kaas mirror push`: it copies to a Kafka cluster, the target, the
// records, topics and group offsets that only kaas has. It is a client of both clusters, stores
// nothing, and deletes nothing.
//
// A producer cannot choose offsets, so the copy must be right even where offsets move:
//
//   - The target is the only record of progress. At the start and after every error, a partition
//     searches kaas for the target's last committed record, and continues after it (resume.go,
//     search.go).
//   - A partition has one write in flight. All commands use one producer id and epoch, and continue
//     its sequence, so the target discards a late batch and that of a second command
//     (partition.go).
//   - Abort markers take the offsets that have no committed record on kaas. They have no sequence,
//     so they are never resent, late ones are fenced by their coordinator epoch, and a new command
//     makes the previous one stop (claim.go).
//   - A partition stops before a record would get another offset, unless its topic may get new
//     offsets (position.go).
//   - A group's offset is translated by searching the target for its next record (translate.go).
//
// Success means that applications miss nothing, however long ago the migration was:
//
//   - The target's retention must not have deleted, or be free to delete, a record that is needed
//     (gaps.go).
//   - A compacted partition compares the keys of both logs, because tombstones expire
//     (tombstones.go).
//   - The last round restarts the retention of the groups' offsets (group_expiry.go).
//   - Expired producer and transactional ids cost at most a retry: the sequence is read again.
//
// A dry run applies the target's limits to each record (limits.go), and probes the ACLs that only a
// write would show (acl_probes.go).
//
// Each partition has a goroutine that makes blocking calls. The calls that wait for one broker are
// merged into one request (merger.go). The goroutine of Run finds new topics, copies settings and
// group offsets, and decides when the copy is complete.
package push
