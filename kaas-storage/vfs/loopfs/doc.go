// Package loopfs gives a test a small real file system of its own: tmpfs, or ext4 or xfs on a loop
// device. It needs Linux, root, mount(8), and mkfs.ext4 or mkfs.xfs, and skips the test otherwise.
//
// This package is public only for the other modules of kaas.
package loopfs
