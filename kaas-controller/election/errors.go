package election

import "errors"

// Errors that callers can test for.
var (
	// ErrReplaced means that a later process with the same node id has started. This one must exit.
	ErrReplaced = errors.New("a later process has this broker's node id")
	// ErrNotController is the answer to Options.Ask from a broker that is not the controller.
	ErrNotController = errors.New("this broker is not the controller")
	// ErrAddress means that Options.Address cannot be part of a heartbeat's name, because it is too
	// long or has a slash, a backslash or a NUL byte.
	ErrAddress = errors.New("not an address that can be shown to other brokers")
)

// Why a term ended.
var (
	// errSilent means that the controller could not renew its heartbeat ("sign"), although other
	// brokers may be able to renew theirs; see awaitIsolation.
	errSilent = errors.New("the controller's heartbeat file could not be renewed")
	// errResigned means that Options.Serve has returned while the term was still running.
	errResigned = errors.New("the active controller resigned")
)

// errHung means that a file call has timed out. If the call had begun, it continues, and may still
// take effect.
var errHung = errors.New("file call has not returned")

// errAlive cancels this broker's unfinished claim, because the controller that it would replace has
// renewed its heartbeat.
var errAlive = errors.New("the controller is alive")
