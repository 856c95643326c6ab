package vfs

// OSOptions change how OSWith opens a file system. The zero value gives what OS does.
type OSOptions struct {
	// Check forces a claim check. A weaker one than the mount needs can lose records.
	Check ClaimCheck
	Modes Modes
}

// OSWithCheck is OS with a forced claim check.
//
// Deprecated: Use OSWith.
func OSWithCheck(root string, check ClaimCheck) (FS, error) {
	return OSWith(root, OSOptions{Check: check})
}

// OSWithModes is OSWithCheck with other permissions for new files and directories.
//
// Deprecated: Use OSWith.
func OSWithModes(root string, check ClaimCheck, modes Modes) (FS, error) {
	return OSWith(root, OSOptions{Check: check, Modes: modes})
}
