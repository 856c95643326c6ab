// Package loopfs gives a test a small real file system of its own: tmpfs, or ext4 or xfs on a loop
// device. It needs Linux, root, mount(8), and mkfs.ext4 or mkfs.xfs, and skips the test otherwise.
//
// Use it to see how a program behaves when a real disk is full or loses power.
package loopfs
