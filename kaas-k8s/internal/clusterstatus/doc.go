// Package clusterstatus writes what only the active controller knows into the status of the
// KafkaCluster: its own name and version, partitions without a leader, and deleted topics that can
// still be restored.
//
// The operator derives the condition Ready from those fields and from the pods, because a dead
// broker cannot report its own death. In turn, the controller sets Ready to Unknown when the
// operator has died.
package clusterstatus
