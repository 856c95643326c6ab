package vfs

import (
	"errors"
	"fmt"
	"syscall"
)

// ClaimCheck selects the calls that Claim.Check makes. A later check includes the calls of an
// earlier one. All of them address the claim by its handle, leave it an empty directory, and cost
// the same however many files the partition has.
type ClaimCheck uint8

const (
	// CheckAuto stands for the check that the mount needs; see Mount.NeededCheck.
	CheckAuto ClaimCheck = iota
	// CheckStatx reads the link count with AT_STATX_FORCE_SYNC. An NFS client that may hold a directory
	// delegation also lists the claim, and continues as CheckSetattr if that could be cached too.
	CheckStatx
	// CheckSetattr first sets the claim's times. No cache can answer a write: the server refuses it
	// for a removed directory, or returns current attributes with its reply.
	CheckSetattr
	// CheckSetxattr also tries to replace an extended attribute that does not exist. It is for
	// clients that hide a failed setattr, as that of MooseFS does.
	CheckSetxattr

	strongestCheck = CheckSetxattr
)

var claimCheckNames = [...]string{
	CheckAuto: "auto", CheckStatx: "statx", CheckSetattr: "setattr", CheckSetxattr: "setxattr",
}

func (c ClaimCheck) String() string {
	if c <= strongestCheck {
		return claimCheckNames[c]
	}
	return fmt.Sprintf("claim check %d", uint8(c))
}

// ParseClaimCheck is the inverse of ClaimCheck.String. The empty name is CheckAuto.
func ParseClaimCheck(name string) (ClaimCheck, error) {
	for check, known := range claimCheckNames {
		if name == known || name == "" {
			return ClaimCheck(check), nil
		}
	}
	return CheckAuto, fmt.Errorf("unknown claim check %q: use auto, statx, setattr or setxattr", name)
}

// ClaimCalls are the file calls of a check, on the handle of one claim.
type ClaimCalls interface {
	Setattr() error
	// Setxattr returns nil also if the attribute is missing or the file system has none.
	Setxattr() error
	Statx() (links uint32, err error)
}

// Run makes the check, for an implementation of Claim. path is for messages.
//
// The statx comes last. An NFS server may accept a setattr for a removed directory that it still
// has in memory; its reply then has a link count of zero, which the client caches. So the statx
// sees the removal even if that cache answers it, after a timeout with softreval or under a directory
// delegation.
//
// Any process that has a handle may make the setattr, also a replaced leader, because nothing reads a
// claim's times.
func (c ClaimCheck) Run(calls ClaimCalls, path string) error {
	if c >= CheckSetattr {
		err := calls.Setattr()
		if errors.Is(err, syscall.EPERM) {
			// JuiceFS moves a removed directory to its trash, and refuses changes there. A missing
			// permission would be EACCES.
			return pathError("check", path, "", fmt.Errorf("%w (setattr is not permitted)", ErrUnlinked))
		}
		if err != nil {
			return unlinkedIfGone(err, path)
		}
	}
	if c >= CheckSetxattr {
		if err := calls.Setxattr(); err != nil {
			return unlinkedIfGone(err, path)
		}
	}
	links, err := calls.Statx()
	if err != nil {
		return unlinkedIfGone(err, path)
	}
	if links == 0 {
		return pathError("check", path, "", ErrUnlinked)
	}
	return nil
}

func unlinkedIfGone(err error, path string) error {
	if IsGone(err) {
		return pathError("check", path, "", ErrUnlinked)
	}
	return err
}
