// Package streamsgroup is the state machine of one streams group (KIP-1071). Behavior follows Kafka
// 4.4. Epochs, events and their rollback work as in package consumergroup, but members get tasks,
// each as active or as standby. Counting tasks that are being revoked, two invariants hold:
//
//   - A task is active on at most one member.
//   - A process has a task on at most one member, because its threads share a state directory.
//
// A [Machine] does no I/O, has no clock, and is not safe for concurrent use.
package streamsgroup
