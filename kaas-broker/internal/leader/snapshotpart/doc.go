// Package snapshotpart is one broker's part in a snapshot: it freezes, releases and links the
// partitions that the broker leads, when the active controller says so. A frozen partition takes no
// appends. Package snapshot is the controller's side.
//
// A [Participant] takes part in one attempt at a time. It drops the attempt when a later one begins, or
// when the controller stops calling. It has no goroutine of its own: the controller's calls do the work.
package snapshotpart
