package storage

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Volume is the public face of package internal/volume. Its methods have four subjects:
//
//   - Identity. The identity file names the cluster and the volume. It tells the volume from an
//     empty mount point or another cluster's volume.
//   - Space. A volume is full when it refuses appends. Its reserve is a file that only occupies
//     space, and is released so that claims and manifests can still be written then.
//   - Time. The file system's clock is one that all brokers share.
//   - Safety. The volume must fence, and a lost mount must not look like missing files.

// DefaultReserve is the size of the reserve file in bytes: enough for the claims and manifests
// of many takeovers.
const DefaultReserve = volume.DefaultReserve

// VolumeOptions say what the caller expects of a volume.
type VolumeOptions struct {
	ClusterID string // must match the identity file; written to a new volume
	ID        string // likewise
	Reserve   int64  // bytes set aside for when the volume is full; 0 means none
	Slots     int    // permits: the limit of concurrent blocking file calls; 0 means 64
	// Known requires an existing identity file. Without one the volume is probably not mounted, and
	// OpenVolume fails with ErrNoIdentity.
	Known bool
	// MinFree and MinFreePercent are the free space at which appends stop, in bytes and in percent
	// of the volume. The larger one applies. Space for writes in flight is always set aside.
	MinFree        int64
	MinFreePercent int
	// AllowUnsafe uses a volume that does not fence, at the risk of losing acknowledged records.
	// The engine logs the failure, and Volume.FencingError returns it.
	AllowUnsafe bool
}

func (o VolumeOptions) core() volume.Options {
	return volume.Options{
		ClusterID: o.ClusterID, ID: o.ID, Reserve: o.Reserve, Permits: o.Slots, Known: o.Known,
		MinFree: o.MinFree, MinFreePercent: o.MinFreePercent, AllowUnsafe: o.AllowUnsafe,
	}
}

// Volume is an opened file system root that holds partitions: its identity, its free space, and the
// bound on concurrent calls to it. It is safe for concurrent use.
type Volume struct {
	core   *volume.Volume
	upkeep *volumeUpkeep // the state of the engine's background work on the volume
}

// state returns the volume's core. For the zero Volume, which programs use as a placeholder, it
// returns an empty one.
func (v *Volume) state() *volume.Volume {
	if v.core == nil {
		return &volume.Volume{Bandwidth: bandwidth.NewAccount(true)} // as for a local disk
	}
	return v.core
}

// OpenVolume opens the volume at the root of filesystem. It checks the volume's identity file, or
// writes one to a new volume, and tests that claims fence.
//
// Errors: ErrForeignVolume, ErrFutureVersion, ErrNotFencing, and with VolumeOptions.Known,
// ErrNoIdentity.
func OpenVolume(filesystem vfs.FS, o VolumeOptions) (*Volume, error) {
	core, err := volume.Open(filesystem, o.core())
	if err != nil {
		return nil, err
	}
	return &Volume{core, newVolumeUpkeep()}, nil
}

// CheckIdentity checks the identity file as OpenVolume does, and changes nothing. It returns
// ErrNoIdentity if there is none.
func CheckIdentity(filesystem vfs.FS, o VolumeOptions) error {
	return volume.CheckIdentity(filesystem, o.core())
}

// FS returns the volume's file system. Prefer OpenDir, which can distinguish a missing file from a
// lost mount.
func (v *Volume) FS() vfs.FS { return v.state().FS }

// ID returns the volume's name in its cluster.
func (v *Volume) ID() string { return v.state().ID }

// Syncs returns how many commits have synced records on this volume since it was opened, and the
// total duration of those syncs.
func (v *Volume) Syncs() (count int64, took time.Duration) { return v.state().Bandwidth.Syncs() }

// Full reports whether the volume refuses appends; see FullError.
func (v *Volume) Full() bool { return v.state().Full() }

// FullError returns nil while the volume takes appends. Otherwise the error is a
// *VolumeFullError with the cause: free bytes, free inodes, or a write that was refused, as by a
// quota. It makes no file call; Refresh brings it up to date.
func (v *Volume) FullError() error { return v.state().FullError() }

// RetryWhenFull runs write, which must be safe to repeat. If that fails with ENOSPC or EDQUOT, it
// marks the volume as full and runs write again, with half of the reserve released and then with
// all of it. If there still is no space, the error also matches ErrStorageFull.
func (v *Volume) RetryWhenFull(write func() error) error { return v.state().RetryWhenFull(write) }

// Refresh measures the free space. It marks a volume as full before a write has to fail, and opens
// it again, with its reserve restored, once there is space for both. The engine calls it about once
// a second.
func (v *Volume) Refresh() error { return v.state().Refresh() }

// AdmitPartitions returns nil if the volume has space for the directories, claims and manifests of
// that many new partitions, and counts it as used. Otherwise the error matches ErrStorageFull.
func (v *Volume) AdmitPartitions(n int) error { return v.state().AdmitPartitions(n) }

// Usage is the size and the free space when they were last measured. It never asks the file system.
func (v *Volume) Usage() vfs.Usage { return v.state().Usage() }

// Later returns the later of now and the file system's time. Use it for timestamps that are stored
// on the volume, in case this machine's clock is behind.
func (v *Volume) Later(now time.Time) time.Time { return v.state().Later(now) }

// Earlier returns the earlier of now and the file system's time. Use it to decide what has expired,
// in case this machine's clock is ahead.
func (v *Volume) Earlier(now time.Time) time.Time { return v.state().Earlier(now) }

// FencingError returns the last proof that the volume does not fence, an error that matches
// ErrNotFencing, or nil. It makes no file call. While there is such an error, and unless
// VolumeOptions.AllowUnsafe is set, each takeover runs CheckFencing first. A test that passes
// clears the error.
func (v *Volume) FencingError() error { return v.state().FencingError() }

// CheckMounted returns nil while the volume can be reached, vfs.ErrMountLost if its mount is dead,
// and another error if that is unknown. It asks the file server.
func (v *Volume) CheckMounted() error { return v.state().CheckMounted() }

// OpenDir opens a directory of the volume. It, and every directory and claim opened from it,
// reports a name as missing only while the volume is mounted; see vfs.Guard.
func (v *Volume) OpenDir(path string) (vfs.Dir, error) { return v.state().OpenDir(path) }

// HasIdentity reports whether any cluster has used filesystem as a volume. It changes nothing.
func HasIdentity(filesystem vfs.FS) (bool, error) { return volume.HasIdentity(filesystem) }

// CheckFencing tests in a directory what claims rely on: only one Mkdir of a name succeeds, and a
// process that holds a directory open notices its removal. It returns ErrNotFencing if the test
// fails, and a *StorageError if it could not run or clean up; an error can match both. One process
// cannot test removals by another machine; package storagecheck does that.
func CheckFencing(dir vfs.Dir) error { return claim.CheckFencing(dir) }
