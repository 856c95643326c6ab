//go:build !unix

package snapshots

import "io/fs"

func hasOtherLinks(fs.FileInfo) bool { return false }

func haveSameOwner(fs.FileInfo, fs.FileInfo) bool { return true }
