// Package recovery reads what earlier leaders have left, in order to take a log over, verify it,
// repair it or restore it. It needs no running partition.
//
// An earlier leader may have crashed in the middle of a write, or may still be running. So a new
// leader never appends to an old file. It fences the earlier leaders, copies the tail into segments
// of its own epoch, and writes a manifest that counts the old files only up to the recovery point.
// A takeover fails if it finds damage. A repair is a takeover that reads the whole log and replaces
// the damaged files. A verification only reports, and a restore makes a directory from a backup
// agree with the remote store.
//
// The package uses these terms, and those of the packages manifest and claim:
//
//   - The recovery point is the offset below which the manifest guarantees that all records are
//     synced, and the tail is the log from there on.
//   - The copy is the new leader's synced copy of the tail. A dead tail is the bytes that the copy
//     has replaced, at the end of an old segment.
//   - Garbage is the files of older epochs that are no part of the log.
//   - A partition is bound while its manifest names a journal. A replay takes the batches that the
//     segments lack from that journal, and a sweep removes the journals that no takeover needs.
//   - A lazy takeover serves reads before it has written its manifest.
//   - Invalid bytes are torn if a crash during a write can explain them, and otherwise are damage.
//   - A run, in the tail, is the bytes of consecutive whole batches. In the remote store, it is a
//     gapless series of segments from one leadership.
//   - A source is a file of the log as a repair reads it, or its part on one side of the recovery
//     point.
//   - A gap, in a repair, is a range of offsets without an intact batch.
//   - A marker is the control batch that commits or aborts a transaction. A fragment is records
//     that certainly belong to one transaction, although gaps may have hidden markers.
//   - The stored log is what the remote store knows of a log, from the manifest in its newest
//     segment.
//   - To save bytes is to copy them to a file beside the log before they are dropped or replaced.
//
// Read takeover.go first: Take lists the five steps that other comments refer to by number. Then
// read tailwalk.go and tail.go. A repair begins in repair.go, a verification in verify.go, and a
// restore in restore.go.
package recovery
