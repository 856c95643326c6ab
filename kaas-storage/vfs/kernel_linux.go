package vfs

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// nfsModule exists while the kernel's client for NFS 4 is loaded.
const nfsModule = "/sys/module/nfsv4"

// The first release of Linux whose NFS client asks for directory delegations.
const firstDelegatingMajor, firstDelegatingMinor = 6, 19

func predatesDirectoryDelegations(release string) bool {
	return kernelBefore(release, firstDelegatingMajor, firstDelegatingMinor)
}

// kernelBefore is false for a release that it cannot parse.
func kernelBefore(release string, major, minor int) bool {
	var hasMajor, hasMinor int
	if _, err := fmt.Sscanf(release, "%d.%d", &hasMajor, &hasMinor); err != nil {
		return false
	}
	if hasMajor != major {
		return hasMajor < major
	}
	return hasMinor < minor
}

// kernelRelease is empty if it is unknown.
func kernelRelease() string {
	var name unix.Utsname
	if err := unix.Uname(&name); err != nil {
		return ""
	}
	return unix.ByteSliceToString(name.Release[:])
}
