// Package broker is the whole of kaas in one process: it opens the directories, the topics and the
// listeners that a configuration names, and serves Kafka's protocol on them until it is told to
// stop.
//
// It opens, drains and closes the parts in order, and holds the control plane: cluster membership,
// the controller's term, request forwarding and access control. DESIGN.md names the files. Command
// kaas is a thin layer over it, and so is package brokertest, which runs a broker inside a Go test.
//
// # Life cycle
//
// Open makes a Broker and claims its directories; Run serves until its context ends, then drains,
// and leaves everything closed. A Broker runs once. Close is for one that never ran.
//
// # Concurrency
//
// Methods may be called concurrently. In single mode of two brokers on one directory the later one
// has it: Run of the earlier one returns ErrFenced.
package broker
