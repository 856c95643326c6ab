package stores

import (
	"errors"
	"fmt"
	"syscall"
)

// ExplainRemoteIO adds the likely cause and its remedy to a "remote I/O error", and returns other
// errors as they are. Linux reports that error for a reply that it cannot decode. An old NFS-Ganesha
// sends such a reply to each request for a directory delegation, which can be part of any file call.
func ExplainRemoteIO(err error) error {
	if !errors.Is(err, syscall.EREMOTEIO) {
		return err
	}
	return fmt.Errorf("%w; the likely cause is NFS-Ganesha before 9.11 (Longhorn before 1.11.3), "+
		"which fails when Linux 6.19 or later asks for a directory delegation: upgrade the server, "+
		"or boot every node with nfsv4.directory_delegations=N", err)
}
