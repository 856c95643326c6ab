// Package mirror is the active controller's part of following another cluster. It copies topics,
// settings, group offsets, ACLs and quotas, promotes topics, and reports the status. The leaders copy
// the records (package fetcher), and package adminapi defines the requests.
//
// Every decision is in the policy or the assignment, and the policy is written first. The rest is
// measured again by the next controller, so a term may end between any two writes.
//
// Each mirror has its own goroutines and connections. No lock is held during a request to a source,
// and an error of a source only changes the status.
//
// The tests that need two clusters run in kaas-broker:
//
//	go test . -run Mirror
package mirror
