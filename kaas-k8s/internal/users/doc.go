// Package users gives principals the ACLs and quotas that the KafkaUser resources of a namespace
// declare.
//
// A Controller runs beside the active controller, for each of its terms. The cluster remembers the
// last applied spec of each resource, and applies only the differences, so administrators' changes
// through Kafka's API stay. This package therefore does not watch ACLs and quotas, and does not
// write their changes back to resources.
//
// Passwords come from the operator. It names a revision in the resource's status and puts the
// verifier into a shared Secret. The Controller takes that revision and confirms it in the status.
// It also polls the Secret, so a password is replaced while the status cannot be written. A
// verifier that is missing from the Secret never removes a password.
//
// A user is revoked when its resource is deleted or missing from a complete list, while KafkaUser
// and the namespace still exist. Resources that this process saw vanish with their kind or their
// namespace are lost: ACLs stay, and the resource is written again, so that an administrator can
// delete it.
//
// The brokers refuse the operator's certificates for a revoked user, by their subject, until a user of
// that name accepts them again (certificates.go).
//
// The Controller revokes without any write to the API server. It audits the access in force every
// 10 s, and reports access that should have ended.
//
// Each team has a reconciler of its own, with its own view, queue and workers. It reaches the cluster
// only through a scope, which hides the users of other namespaces and confines all that is stored.
//
// Concurrency: each resource has one worker at a time. The view has a lock of its own, which is
// never held during a call to the API server or the cluster.
package users
