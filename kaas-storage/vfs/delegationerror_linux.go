package vfs

import (
	"errors"
	"fmt"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// ExplainDelegationError adds the likely cause and its remedy to the errors with which a request for
// an NFS directory delegation fails. Such a request can be part of any file call. Other errors, and
// those that have the explanation already, are returned as they are. The errors of [OS] include it.
func ExplainDelegationError(err error) error {
	return explainDelegationError(err, clientFailsOnRefusal)
}

const (
	// Linux reports EREMOTEIO for a reply that it cannot decode.
	oldGaneshaCause = "the likely cause is NFS-Ganesha before 9.11 (Longhorn before 1.11.3), " +
		"which fails when Linux 6.19 or later asks for a directory delegation: upgrade the server, " +
		"or boot every node with nfsv4.directory_delegations=N"
	refusedDelegationCause = "on NFS, the likely cause is a server with Linux 6.19 to 7.0.9 and fs.leases-enable=0, " +
		"which fails when this node asks for a directory delegation: upgrade the server, or set fs.leases-enable=1 " +
		"there and boot every node with nfsv4.directory_delegations=N"
)

func explainDelegationError(err error, failsOnRefusal func() bool) error {
	if _, explained := errors.AsType[delegationError](err); explained {
		return err
	}
	switch {
	case errors.Is(err, unix.EREMOTEIO):
		return delegationError{err, oldGaneshaCause}
	case errors.Is(err, unix.EINVAL) && failsOnRefusal():
		return delegationError{err, refusedDelegationCause}
	}
	return err
}

type delegationError struct {
	err   error
	cause string
}

func (e delegationError) Error() string { return fmt.Sprintf("%v; %s", e.err, e.cause) }

func (e delegationError) Unwrap() error { return e.err }

// clientFailsOnRefusal keeps the explanation from the many other causes of EINVAL, on the machines
// that cannot have this one.
var clientFailsOnRefusal = sync.OnceValue(func() bool {
	_, err := os.Stat(nfsModule)
	return err == nil && failsOnRefusedDelegation(kernelRelease())
})

// failsOnRefusedDelegation reports whether a kernel's NFS client asks for directory delegations, and
// passes the server's NFS4ERR_INVAL on to the program.
func failsOnRefusedDelegation(release string) bool {
	return !predatesDirectoryDelegations(release) && kernelBefore(release, 7, 1)
}
