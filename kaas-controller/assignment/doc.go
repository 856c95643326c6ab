// Package assignment holds what a cluster's controller decides: which topics exist, which broker
// leads each partition, and which brokers are alive.
//
// An Assignment is one immutable version of that state. A Store is the controller's handle for
// changing it, and keeps it in a file of the cluster directory.
//
//	assignment.<controller epoch>.json
//
// The file with the highest epoch is current. Only the controller of that epoch writes it, so a
// replaced controller that has not noticed yet writes to a file that is no longer read.
//
// A tool can learn a cluster's topics and leaders from its directory or from a snapshot, without a
// broker: [Read] returns the current assignment, and changes nothing.
package assignment
