// Package office implements the active controller of a cluster. Brokers join it and report what
// they lead; it decides which of them are alive, and which broker should lead each partition.
//
// Its decisions are advisory. The claim in a partition's directory decides which broker may write,
// so a wrong decision costs a moment of availability, but never a record. The controller therefore
// trusts the leaderships that brokers report. It moves partitions from brokers that are dead,
// unreachable for clients, shutting down or drained, and from those that cannot write while another
// broker can. Unless Options.ReportOnly forbids it, it also moves them from brokers that are much
// slower than another, have a broken link, or fail repeatedly.
//
// This package never creates, changes or deletes a topic.
package office
