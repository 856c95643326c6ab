// Package access applies the cluster's policy on one broker: users, ACLs, quotas and dynamic
// settings.
//
// [Policies] holds the newest policy, and passes each new one to its followers, among them [ACLs]
// and [Settings]. [Authentication] checks credentials against it, and [CloseRevoked] closes the
// connections of removed users. Only the active controller changes the policy: see package control.
//
// Most tests of this package need a whole broker. Run them in kaas-broker:
//
//	go test . -run 'Authentication|Reauth|Authoriz|Policies|Settings|JAAS|Issuer'
//
// Longer ones are in tests/clients.
package access
