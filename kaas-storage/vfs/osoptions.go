package vfs

// OSOptions change how OSWith opens a file system. The zero value gives what OS does.
type OSOptions struct {
	// Check forces a claim check. A weaker one than the mount needs can lose records.
	Check ClaimCheck
	Modes Modes
	// Reclaimer, if set, is called when an open fails with EMFILE. The open is then tried again.
	Reclaimer Reclaimer
	// ReadOnly makes every call that could change the file system fail with syscall.EROFS, Dir.OpenClaim
	// included. On FUSE, Direct then returns ErrStaleSize where it would correct a file's cached size.
	ReadOnly bool
}

// Reclaimer owns file descriptors that matter less than those of a file system.
type Reclaimer interface {
	// ReclaimDescriptors closes some of them. It is called concurrently, and must not use the file
	// system.
	ReclaimDescriptors()
}
