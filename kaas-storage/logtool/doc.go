// Package logtool is for programs that inspect, verify and restore the files of a log without
// writing records, as kaas-log does. To read records, use [storage.OpenReader].
//
// # Inspection
//
// [Inspect] describes a log's directory: its claims, manifest, segments and producers.
// [Inspection.Verify] reads the whole log and reports damage, and [Inspection.Batches] yields the
// batches of a segment. [ReadDirState], [ReadMirrorState], [ReadRemoteState] and [BoundJournal]
// read less. None of them changes a file or disturbs the log's writer. On a file server, [ReadOnce]
// saves a third of a verification's calls.
//
// A repair fences the writer, so it is a takeover: see [storage.WithRepair] and [storage.Repair].
//
// # Restores
//
// Backups can be from different times, so a restored log can disagree with its directories on other
// volumes and with the remote store. While all writers are stopped, [FenceJournals] fences those
// that are only frozen, [UndoMove] revives the old directory of a moved log, and
// [PlanRemoteRestore] makes a log agree with its remote segments. [ListRemoteSegments] and
// [DescribeRemote] show what the store has.
package logtool
