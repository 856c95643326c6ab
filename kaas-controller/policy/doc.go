// Package policy stores a cluster's credentials, ACLs, quotas and dynamic broker settings.
//
// A Policy is one immutable version of that state. A Store is the controller's handle for changing
// it, and keeps it in a file of the cluster directory.
//
//	users.<controller epoch>.json
//
// The file holds password verifiers, so only this process's user may read it. All brokers get each
// new policy on their sessions (package session).
//
// A tool can audit a cluster's users and ACLs from its directory or from a snapshot, without a
// broker: [Read] returns the current policy, and changes nothing.
package policy
