//go:build !linux

package vfs

// ExplainDelegationError returns err. Only Linux asks for NFS directory delegations.
func ExplainDelegationError(err error) error { return err }
