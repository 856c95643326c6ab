package election

import "errors"

// Errors that callers can test for.
var (
	// ErrReplaced: a later process with the same node id has started. This one must exit.
	ErrReplaced = errors.New("a later process has this broker's node id")
	// ErrNotController is the answer to Options.Ask from a broker that is not the controller.
	ErrNotController = errors.New("this broker is not the controller")
	// ErrAddress: the address does not fit into a heartbeat's name.
	ErrAddress = errors.New("not an address that can be shown to other brokers")
)

// Why a term ended.
var (
	errSilent   = errors.New("the controller's sign could not be renewed")
	errResigned = errors.New("the active controller resigned")
)

// errHung means that a file call has timed out. The call continues, and may still take effect.
var errHung = errors.New("file call has not returned")

// errAlive ends a claim: the controller that it would have replaced has renewed its heartbeat.
var errAlive = errors.New("the controller is alive")
