// Package readiness says on a broker's own pod, in the condition kaas.rs/PartitionsReady, whether
// the broker serves its partitions. With a readiness gate of that name, Kubernetes sends clients to
// the pod, and goes on with an upgrade, only when it does. A Pacer delays that during a
// rolling update.
package readiness
