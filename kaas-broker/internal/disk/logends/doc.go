// Package logends keeps, in the cluster directory, how far each partition's log has been durable. A
// takeover compares the log with that end. So it notices a log that has lost its end, or that an older
// copy has replaced, which the partition's own files cannot tell from a crash.
//
// Each broker appends to a file of its own, at most once a second and only if a log has grown or got a
// new leader. The latest entry of a partition counts, whichever file has it.
//
// These are the invariants:
//
//   - An entry is a lower bound: its records were synced and acknowledged before it was noted. So a
//     missing, damaged or outdated file can hide a loss, but never reports one.
//   - An entry names its leader epoch, and binds no log that a later leader has taken over; see
//     storage.TakeOptions.Reached. Whatever shortens a log on purpose does so under a later epoch, or
//     gives it a new topic id.
//   - No commit waits for these files.
//
// The files need no fence of their own. Each has one writer and a name that is never used again, and a
// torn entry fails its checksum. A file is removed only after another has its entries, or by a repair
// of the volumes. The directory lock keeps a frozen broker from bringing its entries back after that.
package logends
