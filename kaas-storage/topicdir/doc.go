// Package topicdir lays out the directories of topics on volumes and creates and deletes them.
//
//	<escaped topic>/<topic id>/.config.json          the topic's configuration
//	<escaped topic>/<topic id>/<partition>/          what the log engine keeps
//	<escaped topic>/<topic id>/<partition>.<epoch>/  the same, moved here by the leader of that epoch
//
// A topic may have partitions on several volumes, and then has a directory on each of them. [Lookup]
// and [OpenReader] read a topic without a broker, and without a write.
//
// The id is part of the path so that a process that still works on an earlier topic of the same
// name cannot touch the present one. The package does not decide which topics there are: the caller
// does (a local metadata store, an operator), records the number of partitions after Create, and
// never has one below that number created again.
//
// All functions may be called again after an error or a crash, by any process, and finish what was
// begun. Foreign names (lost+found, .snapshot, .nfs and the like) are left alone.
//
// A context ends a function between two file calls, so nothing changes after it has returned. To stop
// waiting for a mount that hangs, run the function with [vfs.BoundedCall].
package topicdir
