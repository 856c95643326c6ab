// Package assignment holds what a cluster's controller decides: which topics exist, which broker
// leads each partition, and which brokers are alive.
//
// An Assignment is one immutable version of that state. A Ledger is the controller's handle for
// changing it, and stores it in a file of the cluster directory.
//
//	assignment.<controller epoch>.json
//
// The file with the highest epoch is current. Only the controller of that epoch writes it, so a
// replaced controller that has not noticed yet writes to a file that is no longer read.
//
// This package is public only for the other modules of kaas.
package assignment
