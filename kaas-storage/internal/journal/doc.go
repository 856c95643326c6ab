// Package journal makes small appends of many partitions durable with one write and one claim
// check.
//
// A journal is a directory with numbered files of entries and a claim, "open". One process creates
// it and appends to it through a [Writer]. Any process can end it with [Fence], and then read it
// through an [Index]. Its name is never used again. The segments remain the log: a journal keeps
// records durable only until their segments are synced.
//
// The package uses these terms:
//
//   - The owner is the process that has created the journal and appends to it.
//   - The claim is an empty directory that the owner keeps open, and a check asks the file system
//     whether it still exists. To fence a journal is to remove its claim durably.
//   - A source is a partition that appends to the journal. Its Synced offset is the one below which
//     its segments are durable without the journal.
//   - An entry has consecutive batches of one partition, with their leader epoch and end offset.
//   - A commit is the entries that share one write, one sync and one check. It is acknowledged when
//     that check has passed.
//   - A file is finished when nothing more is appended to it.
//   - Trimming is the owner's removal of the oldest files, once their entries are in synced
//     segments.
//   - A sweep is the removal, by any process, of a fenced journal that no takeover needs.
//   - Invalid bytes are torn if a crash during the last commit can explain them, and otherwise are
//     damage.
//   - The witness is an empty directory beside the journal, whose name says which files must exist.
//   - The lengths file, also beside the journal, says how many bytes of the latest files are
//     acknowledged.
//   - The origin file is never removed from [Dir], and so tells a swept journal from one that was
//     lost with that directory.
//
// The package knows nothing of segments or manifests. Package storage decides which commits are
// journaled and when a journal can be removed; its DESIGN.md has the rules.
//
// Read writer.go first, then entry.go for the format, and fence.go and index.go for the reader's
// side.
package journal
