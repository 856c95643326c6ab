package clusterdir

import "errors"

// The sentinel errors.
var (
	// ErrFenced: another process has taken over the cluster directory. This one must stop answering
	// and end.
	ErrFenced = errors.New("another process has taken over the cluster directory")
	// ErrNotClaimed: the call needs a claim, and Claim was not called or did not succeed.
	ErrNotClaimed = errors.New("cluster directory is not claimed")
	// ErrFormat: a file or name in the cluster directory cannot be understood.
	ErrFormat = errors.New("cluster directory cannot be read")
	// ErrForeignCluster: the directory belongs to a cluster of another id than the one that was
	// asked for.
	ErrForeignCluster = errors.New("cluster directory belongs to another cluster")
	// ErrMissing: a cluster directory was expected, and the directory has no cluster id.
	ErrMissing = errors.New("there is no cluster directory")
	// ErrMoved: the directory is the source of a Move, or the target of an unfinished one.
	ErrMoved = errors.New("cluster directory has been moved")
	// ErrSnapshot: the directory is part of a snapshot, or the target of an unfinished restore.
	ErrSnapshot = errors.New("cluster directory is a snapshot, or its restore has not finished")
	// ErrInUse: another process uses the directory, as when the source of a Move has changed.
	ErrInUse = errors.New("cluster directory is in use; all brokers must be stopped")
	// ErrExhausted: the last number of a range has been allocated.
	ErrExhausted = errors.New("no numbers are left")
)
