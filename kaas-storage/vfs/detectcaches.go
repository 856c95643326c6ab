package vfs

// DetectCaches measures whether an NFS client answers the reads of a claim's check from its cache.
// Call it after Claim.Parent, which makes a client ask for a directory delegation. It takes a few
// calls to the server, and does nothing for other claims than those of OS on NFS.
//
// A proof moves all claims of that mount to a stronger check, until the process ends. The lack of
// one changes nothing, so no check ever passes because of a measurement.
func DetectCaches(claim Claim) {
	if measurable, is := Unguarded(claim).(interface{ detectCaches() }); is {
		measurable.detectCaches()
	}
}

// DelegationWarning says what to change if DetectCaches has proven that the mount of a file system
// from OS uses NFS directory delegations, and is otherwise empty. Claims are safe with them, but
// failovers are slow. It makes no file call.
func DelegationWarning(fsys FS) string {
	if measured, is := fsys.(interface{ statxCached() bool }); !is || !measured.statxCached() {
		return ""
	}
	return "NFS directory delegations are in use, so a failover can wait for the server's lease, " +
		"90 s by default. Boot every node with nfsv4.directory_delegations=N, or set the sysctl " +
		"fs.leases-enable=0 on a server with Linux 7.0.10 or later (docs/operate/nfs.md#directory-delegations)"
}
