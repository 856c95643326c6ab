//go:build !unix

package restic

import "io/fs"

func sameDevice(fs.FileInfo, fs.FileInfo) bool { return false }
