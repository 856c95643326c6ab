// Package metastore creates, grows, configures and deletes topics for the active controller of the
// cluster: the only broker of a directory, or the one of several that was elected.
//
// The assignment (kaas-controller/assignment) lists the topics, and its only writer is the
// controller. A Store changes it together with the topics' directories on the volume:
//
//   - A new topic is "making" until its directories are durable, then "live". After a crash, the
//     next controller finishes the topics that are still "making".
//   - A topic grows by its directories first, and then by its partition count. A partition
//     below that count is never created again: if its directory is gone, it was lost.
//   - A topic is "deleting" before a file of it is touched, and there is no way back. Its row stays
//     until its directories and the offsets of all groups are gone, and an hour longer, so that a
//     late broker or a repeated request learns what became of it.
//   - Before the name of a deleted topic is reused, its leaders are fenced, and the floor of leader
//     epochs is raised above theirs. If a volume of the topic is offline, every registered broker must
//     have applied the deletion instead.
//   - A mirror topic gets its partition count and most settings from its source, and leader epochs
//     far above the source's, from a floor in its own row. Its row names the mirror for as long as
//     one of its manifests may follow.
//
// A change that has begun is finished, even if its caller stops waiting.
//
// All topics of one request are one change of the assignment. A Store lives as long as its
// assignment store: when a write has failed the stored list of topics is unknown, so the
// controller's epoch ends, and the next one reads what is on the disk. All methods may be called
// concurrently.
package metastore
