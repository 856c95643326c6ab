// Package trial tests, between two brokers, the three properties of a shared volume on which
// fencing rests: only one mkdir of a name succeeds, the holder of a claim notices its removal at
// once, and synced data is visible to the next leader. One process cannot test them, because it
// cannot see another client's cache.
//
// A [Prover] runs a trial on every volume when its broker starts, after a change of controller and
// every three minutes. It repeats the local probe (storage.CheckFencing) as often.
//
// # Verdicts
//
// Only a violation counts: calls that succeeded, with a result that a safe file system never gives.
// Errors, timeouts and lost answers are inconclusive, and the trial is repeated later. A violation
// is definite when it has occurred in three trials, each with new names.
//
// A failed trial does not say which of the two mounts is at fault. So each of the two brokers tries
// all other brokers, and finds the volume unsafe unless one of these trials passes. If both pass,
// the broker that began the trial gives way: two brokers that cannot fence each other never both
// stay. The verdict lasts until the process ends.
//
// # Files
//
//	.kaas-trials/trial.<random>/{data,marker,claim/,race.<n>/}
//
// Trials have a directory of their own, so that one that waits for a frozen client holds no lock on
// a directory that partitions need.
//
// Each trial has a random name and is never resumed, and nothing else reads its files. Both brokers
// remove it at its end, or a minute after its start, and any broker removes one that it has seen
// for five minutes. Such a cleanup removes the data file first, and a violation counts only if that
// file is still there afterwards.
package trial
