// Package user gives each KafkaUser a Secret with a password or a certificate, and hands SCRAM
// verifiers to the cluster's controller.
//
// The user's Secret holds all state, so each step is one atomic write. A password is rotated in
// four steps, and the password in the Secret works at every moment:
//
//  1. The operator stores a verifier that accepts the old and the new password. It names the
//     verifier's revision in status.passwordRevision and copies it into the shared Secret.
//  2. The controller gives it to all brokers and sets status.appliedPasswordRevision.
//  3. The operator publishes the new password in the user's Secret.
//  4. After the overlap, the operator stores a verifier without the old password.
//
// A user with ACLs gets its first Secret only when the brokers have approved it, which they do not
// without an authorizer. A Secret with a certificate is deleted then (enforcement.go).
//
// The Secret is deleted after its user, but outlives the CRD (binding.go, deletion.go).
//
// Each team has a Reconciler of its own (teams.go). A team can write its Secrets and statuses, so only
// the name and the spec of a KafkaUser decide what is issued and shared.
package user
