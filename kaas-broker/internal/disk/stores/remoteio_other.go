//go:build !linux

package stores

// ExplainRemoteIO returns err. Only Linux has the error that it explains.
func ExplainRemoteIO(err error) error { return err }
