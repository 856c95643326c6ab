// Package journals is the active controller's work on the journals of the storage engine: it removes
// those of dead brokers, and unbinds partitions that have no leader to do that. The engine writes,
// fences and replays journals. Any broker may use the same takeover to write to a soft-deleted
// partition ([Unbinder.Borrow]).
//
// Everything here may be repeated, and may run on a controller that has been replaced: fencing a
// journal or a partition costs its owner a retry, never a record.
//
// Most tests of this package need a whole broker. Run them in kaas-broker:
//
//	go test . -run Journal
//
// Longer ones are in tests/simulation.
package journals
