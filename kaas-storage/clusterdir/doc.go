// Package clusterdir owns the cluster directory: what a cluster keeps once, beside its topics'
// data.
//
//	cluster.json            cluster id, made once, and the format level; only SetFormat and Move change the file
//	leader.<epoch>/         claim of the process that runs on this directory: the only broker, or the controller of several
//	epoch_floor/<epoch>/    no partition's leader epoch begins below the highest of these
//	producer_ids/<block>/   blocks of 1,000 producer ids that were allocated
//	incarnations/<number>/  numbers that processes of brokers have taken
//
// It does not know the directory's other contents: the assignment and the users belong to the
// controller, and the coordinator's partitions to the log engine.
//
// Numbers that may only grow are names, not contents: a number is raised by making a directory of
// that name, which is one atomic step and needs no reading before writing. The highest name is
// never removed, so it can neither be lost nor go back, regardless of concurrent writers and
// crashes.
//
// Some tools leave empty directories out of a copy. The counters and the claim then resume above
// every number that can have been used; markers.go says how.
//
// A Dir is safe for concurrent use. Open it, Claim it, run Watch beside whatever serves from it,
// and Close it last.
//
// Tools that work on a stopped cluster use [Move] to move its directory, and [RebuildIdentity] to replace
// a lost cluster.json.
package clusterdir
