// Package manifest defines the stored state of a partition, and finds the local and remote segments
// that form its log.
//
// Each leadership has an epoch, and writes only files that have that epoch in their names. The
// manifest of the highest epoch says which files count. It divides the offsets like this:
//
//	LogStart     FirstLocal   OwnFirst         RecoveryPoint   Synced      end of the log
//	|------------|------------|----------------|---------------|-----------|
//	| store only |   chain    |                own segments                |
//	                                           |           tail            |
//
// Any of these ranges may be empty, and FirstLocal can pass OwnFirst as old files are removed. The
// manifest does not store the end of the log: a takeover finds it by reading the tail.
//
// The package uses these terms:
//
//   - The own epoch is that of the manifest's writer. Its segments, the own segments, begin at
//     OwnFirst and are found by listing the directory.
//   - The chain lists the closed epochs, which are the earlier ones that still have a part in the
//     log, each with the offsets and bytes that count.
//   - The recovery point is the offset below which all records and their index entries are synced.
//   - The tail is the log from the recovery point on, which the next leader verifies and copies.
//   - Synced, if set, is an offset up to which the tail is known to be durable, so that a log that
//     ends before it is damaged.
//   - A compacted file is written by a compaction or a repair, and replaces all other files in its
//     range of offsets. Cleaned is the offset up to which compaction has seen every key.
//   - A row has the length and the times of one segment, so that a takeover need not measure the
//     file. Manifest.Segments is the table of rows.
//   - The store is the remote store of a tiered log. FirstLocal, the local start, is the first
//     offset that needs a local file.
//   - A run is a gapless series of remote segments that one leadership has uploaded. The tiered end
//     is the end of the last run.
//   - A partition is bound while its manifest names a journal, which may then have the only durable
//     copy of some records.
//   - A mirror is a partition that copies a source's log at the same offsets. A filler is an empty
//     batch that stands for a gap in the source's offsets.
//
// Read manifest.go first, then segments.go for the local files and tiers.go for the remote ones.
package manifest
