package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/mountpoints"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
)

// MoveClusterDir moves the cluster directory of stopped brokers, as clusterdir.Move describes. It
// creates the target directory if that is missing. It locks both directories, as RepairVolumes does.
func MoveClusterDir(ctx context.Context, from, to string) error {
	return stores.Opener(nil).MoveClusterDir(ctx, from, to)
}

// RepairVolumes makes the directories of o.Config agree after they were restored from snapshots,
// which may be of different times. report gets a line for each change that clients can notice.
//
// It locks the directories, so that no broker starts meanwhile. The error wraps clusterdir.ErrInUse
// while a broker or another repair runs on them. A frozen broker that cannot be told from a dead one is
// fenced. After an error, call it again before any broker starts. It refuses a cluster that has used
// tiered storage: see RepairTieredVolumes.
func RepairVolumes(ctx context.Context, o Options, report func(line string)) error {
	return RepairTieredVolumes(ctx, o, "", report)
}

// RemoteRepair says what a repair does with the store of tiered storage.
type RemoteRepair string

const (
	// ReleaseRemote is for a copy beside its original, which then only reads the store. It does not
	// contact the store.
	ReleaseRemote RemoteRepair = "release"
	// AdoptRemote makes the volumes the store's owner. It takes 90 seconds, and fails if the store
	// was never this cluster's or if its owner is running. It turns off the retention of topics
	// with remote records, because it may be outdated.
	AdoptRemote RemoteRepair = "adopt"
	// RecoverRemote adopts the store, and rebuilds the topics and partitions of which it has later
	// records than the volumes.
	RecoverRemote RemoteRepair = "recover"
)

// RepairTieredVolumes is RepairVolumes for a cluster that may have used tiered storage.
func RepairTieredVolumes(ctx context.Context, o Options, mode RemoteRepair, report func(line string)) error {
	return repairVolumes(ctx, o, mode, repair.Choices{}, report)
}

// RebuildAssignment is RepairTieredVolumes for a cluster whose assignment.*.json is damaged or missing.
// It lists the topics by their directories, and needs all volumes. Each topic gets
// kaas.cleanup.paused=true, because the settings in its directory may be outdated. mode is empty
// without tiered storage.
func RebuildAssignment(ctx context.Context, o Options, mode RemoteRepair, report func(line string)) error {
	return repairVolumes(ctx, o, mode, repair.Choices{RebuildAssignment: true}, report)
}

// RebuildClusterDir is RebuildAssignment for a cluster directory that has lost other files too, or is
// lost as a whole. It keeps what is readable. The cluster id comes from the data directory, with the
// highest format level. Lost users, ACLs and coordinator partitions are replaced with empty ones.
func RebuildClusterDir(ctx context.Context, o Options, mode RemoteRepair, report func(line string)) error {
	return repairVolumes(ctx, o, mode, repair.Choices{RebuildAssignment: true, RebuildClusterDir: true}, report)
}

func repairVolumes(ctx context.Context, o Options, mode RemoteRepair, choices repair.Choices, report func(line string)) error {
	return repair.WithRemote(ctx, o.Config, repair.RemoteMode(mode), o.OpenRemoteStore, func(remote repair.Remote) error {
		choices.Remote = remote
		return repair.Volumes(ctx, o.stores(), choices, report)
	})
}

func (o *Options) stores() stores.Options {
	return stores.Options{
		Config: o.Config, Memory: o.Memory, OpenVolume: o.OpenVolume, WrapFS: o.WrapFS, Logger: o.Logger, TakeOverFrom: o.TakeOverFrom,
		MayCreateCluster: o.MayCreateCluster, Mounts: mountpoints.OfMachine(o.StateDir),
	}
}
