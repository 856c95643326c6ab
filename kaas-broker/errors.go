package broker

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
)

// Errors that end Run.
var (
	// ErrFenced means that another process has taken over the data or cluster directory. Two
	// processes never fight over one.
	ErrFenced = stores.ErrFenced
	// ErrSameNode comes with ErrFenced when a later process runs with the same node id in this
	// cluster.
	ErrSameNode = cluster.ErrSameNode
)

// Errors with which Open refuses the directories.
var (
	// ErrCluster refuses to run a single broker on the directory of a cluster: it would take over the
	// partitions of the other brokers.
	ErrCluster = stores.ErrCluster
	// ErrNotMounted refuses a directory that may lack its mount. The broker would create a second
	// cluster there, or be given partitions that it cannot lead.
	ErrNotMounted = stores.ErrNotMounted
	// ErrUnsafeStorage refuses a file system, or a forced claim check, with which acknowledged records
	// could be lost. The setting kaas.storage.allow.unsafe overrides it.
	ErrUnsafeStorage = stores.ErrUnsafeStorage
)
