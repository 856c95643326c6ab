// Package cluster kills, freezes and restarts the brokers of one cluster, three processes of
// bin/kaas on one directory, while clients use them.
//
// One run (run_test.go) has these clients all the time:
//
//   - Producers with acks=1 and acks=all, idempotent and not, and a reader of everything. What any
//     of them was told stays true (package ledger): no acknowledged record is lost or moves. Records
//     of idempotent producers are there once and in the order of sending.
//   - A group that reads and commits (group_test.go). It reads everything; what is committed never
//     goes back.
//   - Programs that copy a topic in transactions, exactly once (copy_test.go).
//   - An administrator that makes, grows and deletes topics (topics_test.go). What it was answered
//     holds at every broker.
//
// Each fault prints how long producers got no answer from a partition. That is measured and never
// judged. A client waits for a frozen broker for two seconds at least.
//
//	KAAS_SEED=17 go test ./cluster                      # the same faults in the same order; which request each meets is not in the seed's power
//	KAAS_FAULT=rolling go test ./cluster                # only faults with that in their name
//	KAAS_CLUSTER_TIME=1h go test -timeout 0 ./cluster   # repeated runs
//
// The tests in consumer_protocol_test.go have members of Java 4.3, librdkafka and franz-go in one
// group of the consumer protocol (KIP-848). judge_test.go defines what their histories must
// satisfy.
//
// TestRollingUpgradeAndRollback (upgrade_test.go) plays a run in which the brokers change from the
// last release to this build and back.
//
// TestClusterOnNFS and TestBrokerOnNFS (rig_test.go) have brokers in virtual machines and a real
// NFS server, and fewer clients: `make nfs`. So do the tests of a paused leader, of directory
// delegations, and of retention and compaction (cleanup_on_nfs_test.go).
package cluster
