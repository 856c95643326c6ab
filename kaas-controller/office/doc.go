// Package office implements the active controller of a cluster. Brokers join it and report what
// they lead; it decides which of them are alive, and which broker should lead each partition.
//
// Its decisions are advisory. The claim in a partition's directory decides which broker may write,
// so a wrong decision costs a moment of availability, but never a record. The controller therefore
// trusts the leaderships that brokers report. It takes partitions only from brokers that are
// certainly dead, unreachable for clients, or shutting down.
//
// This package never creates, changes or deletes a topic.
package office
