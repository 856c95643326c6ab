// Package consumergroup is the state machine of one group of the consumer group protocol (KIP-848),
// including its members of the classic protocol. Behavior follows Kafka 4.3.
//
// Three epochs order all changes. The group epoch rises when subscriptions, members or topics
// change. The assignment epoch is the group epoch for which the target assignment was computed. A
// member reaches that epoch once it has revoked what the target takes from it, and is granted a
// partition only when no other member has it.
//
// A [Machine] does no I/O, has no clock and draws no ids. Each event is a transaction: the caller
// appends [Machine.Changes] as one batch and then calls [Machine.Commit], or calls
// [Machine.Rollback] if the event or the append failed. A Machine is not safe for concurrent use.
package consumergroup
