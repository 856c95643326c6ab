// Package quota enforces client quotas: it measures rates, and computes the throttle time of a
// client that exceeds its quota (KIP-13, KIP-124, KIP-599, KIP-612).
//
// [Meters] hold a bucket for each recently active entity. The first 10 seconds of a rate are free;
// what goes beyond them is a debt, which time pays off at that rate. A debt belongs to whom the
// quota is for, not to a connection.
//
// The package knows no protocol: what is counted, and how clients are made to wait, is up to the
// caller.
//
// # Concurrency
//
// Meters are safe for concurrent use. Without any quota each call costs one atomic load.
package quota
