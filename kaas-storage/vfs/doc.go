// Package vfs is the interface between the log engine and a file system.
//
// It offers exactly the calls that the engine's safety argument relies on: operations relative to
// an opened directory, exclusive creation of directories, held directories whose removal can be
// noticed ([Claim]), data syncs and directory syncs. Snapshots also need [Link] and [Move]. Nothing
// here knows what a log is.
//
// There are two file systems:
//
//   - [OS] is the real one, on Linux and macOS. The build tag kaas_portable selects the backend of
//     macOS on Linux, for tests.
//   - [Mem] keeps everything in memory, within a budget of bytes.
//
// Both pass the conformance tests in package vfstest. Package faultfs has file systems that fail or
// lose power, for tests; a [Hook] controls their operations.
//
// # Claim checks
//
// The calls that notice a removal on another machine depend on the file system.
// [OS] reads the [Mount] from mountinfo and chooses a [ClaimCheck] for it.
//
// # Caches
//
// The client of a shared file system can keep an old size or old pages of a file
// that another machine has written. [Direct] and [ReadFile] read from the server.
//
// # Calls that hang
//
// No call takes a context, because the kernel cannot interrupt one that waits
// for a file server. [BoundedCall] bounds the wait instead.
//
// # Life cycle
//
// Close what was opened: files, directories, claims, then the file system.
// Closing a file system does not close what was opened from it.
//
// # Concurrency
//
// Everything is safe for concurrent use, except that closing a handle while
// another call uses it makes that call fail with [fs.ErrClosed].
package vfs
