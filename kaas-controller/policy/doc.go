// Package policy stores a cluster's credentials, ACLs, quotas and dynamic broker settings.
//
// A Policy is one immutable version of that state. A Ledger is the controller's handle for changing
// it, and stores it in a file of the cluster directory.
//
//	users.<controller epoch>.json
//
// The file holds password verifiers, so only this process's user may read it. All brokers get each
// new policy on their sessions (package session).
//
// This package is public only for the other modules of kaas.
package policy
