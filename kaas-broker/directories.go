package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/repair"
	"github.com/kaas-rs/kaas/kaas-broker/internal/stores"
)

// MoveClusterDir moves the cluster directory of stopped brokers, as clusterdir.Move describes. It
// creates the target directory if that is missing.
func MoveClusterDir(ctx context.Context, from, to string) error {
	return stores.MoveClusterDir(ctx, from, to)
}

// RepairVolumes makes the directories of o.Config agree after they were restored from snapshots,
// which may be of different times. report gets a line for each change that clients can notice.
//
// All brokers must be stopped: the error wraps clusterdir.ErrInUse while those of a cluster run, and
// a single broker is fenced. After an error, call it again before any broker starts.
func RepairVolumes(ctx context.Context, o Options, report func(line string)) error {
	return repair.Volumes(ctx, o.stores(), report)
}

func (o *Options) stores() stores.Options {
	return stores.Options{Config: o.Config, Memory: o.Memory, OpenVolume: o.OpenVolume, WrapFS: o.WrapFS, Logger: o.Logger}
}
