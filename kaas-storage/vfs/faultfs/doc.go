// Package faultfs has file systems for tests of what a failing disk or a power cut does to a program.
//
//   - [Fault] wraps another file system and calls a [vfs.Hook] around every operation, which may fail
//     it, shorten it or block it.
//   - [Crash] is a memory file system that knows what has been synced, and can show what a power cut
//     leaves behind.
//   - [Stale] wraps another file system and hides the removal of a claim, as the clients of some
//     shared file systems do.
//
// All of them pass the conformance tests in package vfstest, and are safe for concurrent use.
package faultfs
