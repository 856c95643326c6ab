// Package snapshot is the active controller's side of snapshots. A [Manager] lives for one term.
//
// An attempt takes these steps. Each try has a new id and new directories.
//
//  1. Wait until every partition has a leader, and create the attempt's directories.
//  2. Freeze: each broker stops the appends to the partitions that it leads.
//  3. When all have answered, keep the assignment and the policy, and release the brokers. That is
//     the instant: no partition has taken an append between its freeze and now.
//  4. Link: each broker links its partitions as they were at the instant. A link ends with a claim
//     check, which proves that the broker was the leader then.
//  5. Write the cluster directory's files, and publish the directories by renaming them.
//
// An attempt to clone a topic reads a published snapshot, or takes steps 1 to 4 for that topic and the
// coordinator partitions. It links them a second time, takes the links over, ends their transactions,
// writes the groups' offsets, renames the topic's directories into place, and adds its row last.
//
// An import is an empty snapshot that kaas topics restore fills with a part of a backup. Its topics
// are cloned in the same way. Where a quota counts hard links, all of these need space for their
// links.
//
// The manager also removes expired snapshots and the remains of attempts, stores the state of
// backups, and turns the reports of a scrub into problems.
//
// The tests of this package need whole brokers. Run them in kaas-broker:
//
//	go test . -run 'Snapshot|Clone'
//	go test ./internal/cli/topicrestore
package snapshot
