package storage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	stampName   = ".kaas-volume.json"
	reserveName = ".kaas-reserve"
	// DefaultReserve is the size of the reserve file in bytes: enough for the claims and manifests
	// of many takeovers.
	DefaultReserve = 16 << 20
	minMargin      = 256 << 10
)

// Versions of the stamp; see Volume.AllowJournals.
const (
	plainStampVersion   = 1
	journalStampVersion = 2 // the newest that this software reads
)

// stamp is the identity of a volume, so that a wrong mount is noticed before anything is written to
// it.
type stamp struct {
	Version   int    `json:"version"`
	ClusterID string `json:"clusterId"`
	VolumeID  string `json:"volumeId"`
}

// VolumeOptions say what the caller expects of a volume.
type VolumeOptions struct {
	ClusterID string // must be the stamp's; written into an unstamped volume
	ID        string // likewise
	Reserve   int64  // bytes given up when the volume is full; 0 means no reserve
	Slots     int    // blocking file calls at a time; 0 means 64
	Relieve   bool   // drop closed segments early when little is free: for volumes in memory
	// Known: the volume has been stamped before, or is another's to stamp. Without a stamp it is not
	// the volume but what lies in its place, and is refused.
	Known bool
	// MinFree is how many bytes appends leave free, MinFreePercent how much of the volume; the
	// larger counts. What is in flight has room of its own in any case.
	MinFree        int64
	MinFreePercent int
	// AllowUnsafe uses a volume that does not fence, at the risk of losing acknowledged records. The
	// engine logs the failure, and Volume.FencingError returns it.
	AllowUnsafe bool
}

// Volume is an opened file system root that holds partitions: its identity, its room, and the bound
// on concurrent calls to it. It is safe for concurrent use.
type Volume struct {
	fs      vfs.FS
	id      string
	reserve int64
	minFree int64
	percent int // that appends leave free, too
	slots   chan struct{}
	lookups chan struct{}
	decodes chan struct{}
	garbage chan struct{} // holds a token while the garbage of a takeover is removed
	full    atomic.Bool
	room    atomic.Int64 // bytes that may still be appended before the next look at the free space
	usage   atomic.Pointer[vfs.Usage]
	relieve bool
	clock   *volumeClock // nil where it has none

	// journaled is the size of this process's journals. As many bytes of segments are unsynced, and
	// NFS reserves no space for those, so they are subtracted from the free space.
	journaled atomic.Int64

	syncs, syncNanos atomic.Int64 // see Syncs

	compactions *compactions // a pointer keeps Volume comparable

	fencing fencingState

	refreshing atomic.Bool // the engine is looking at it
	toldFull   atomic.Bool // what the log said last
	toldBroken time.Time   // when the log said last that it does not answer; of whoever refreshes
	mu         sync.Mutex  // of the reserve file
}

// defaultSlots bounds blocking calls of one volume, so that a hung one cannot use up the process's
// threads.
const defaultSlots = 64

const (
	// maxLookups bounds the searches by time of one volume, which must leave its slots to others.
	maxLookups = 4
	// maxDecodes bounds those of them that decompress a batch: a few kilobytes become
	// batch.DefaultLimit.
	maxDecodes = 2
)

func newVolume(filesystem vfs.FS, id string, slots int) *Volume {
	if slots <= 0 {
		slots = defaultSlots
	}
	v := &Volume{fs: filesystem, id: id, slots: make(chan struct{}, slots), lookups: make(chan struct{}, maxLookups), decodes: make(chan struct{}, maxDecodes)}
	v.compactions, v.garbage = newCompactions(), make(chan struct{}, 1)
	v.room.Store(math.MaxInt64 / 2)
	v.usage.Store(&vfs.Usage{})
	v.fencing.probed.Store(filesystem == nil)
	return v
}

// OpenVolume checks the identity of the volume at the root of filesystem, that its claims fence,
// and stamps an unstamped one. ErrForeignVolume means that it is another's, ErrFutureVersion that
// later software wrote the stamp, ErrNotFencing that no log is safe there, ErrUnstamped that
// something else lies where a known volume should be.
func OpenVolume(filesystem vfs.FS, o VolumeOptions) (*Volume, error) {
	root, err := filesystem.OpenDir(".")
	if err != nil {
		return nil, &StorageError{Op: "open volume", Path: ".", Err: err}
	}
	defer root.Close()
	stamped, err := checkStamp(root, o)
	if err != nil {
		return nil, err
	}
	v := newVolume(filesystem, o.ID, o.Slots)
	v.reserve, v.relieve, v.minFree, v.percent = o.Reserve, o.Relieve, o.MinFree, o.MinFreePercent
	v.fencing.allowUnsafe = o.AllowUnsafe
	// On a full volume takeovers try it: they need a directory, too.
	if err := v.checkFencing(); err != nil && (errors.Is(err, ErrNotFencing) || !isFull(err)) {
		return nil, err
	}
	if !stamped {
		if err := (stamp{plainStampVersion, o.ClusterID, o.ID}).write(root); err != nil {
			return nil, err
		}
	}
	if v.clock, err = openClock(root); err != nil {
		return nil, err
	}
	if err := v.restoreReserve(); err != nil && !isFull(err) {
		return nil, &StorageError{Op: "write reserve file", Path: root.Path(), Err: err}
	}
	return v, v.Refresh()
}

// CheckStamp tells whether filesystem is the volume that o names, as OpenVolume does, and changes
// nothing. A volume without a stamp is ErrUnstamped.
func CheckStamp(filesystem vfs.FS, o VolumeOptions) error {
	root, err := filesystem.OpenDir(".")
	if err != nil {
		return &StorageError{Op: "open volume", Path: ".", Err: err}
	}
	defer root.Close()
	o.Known = true
	_, err = checkStamp(root, o)
	return err
}

// IsStamped reports whether any cluster has used filesystem as a volume. It changes nothing.
func IsStamped(filesystem vfs.FS) (bool, error) {
	root, err := filesystem.OpenDir(".")
	if err != nil {
		return false, &StorageError{Op: "open volume", Path: ".", Err: err}
	}
	_, err = root.Stat(stampName)
	stamped := err == nil
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err := errors.Join(err, root.Close()); err != nil {
		return false, &StorageError{Op: "look for volume stamp", Path: ".", Err: err}
	}
	return stamped, nil
}

// checkStamp compares the stamp, if there is one or must be.
func checkStamp(root vfs.Dir, o VolumeOptions) (stamped bool, err error) {
	s, err := readStamp(root)
	switch {
	case errors.Is(err, fs.ErrNotExist) && o.Known:
		return false, fmt.Errorf("%s: %w", root.Path(), ErrUnstamped)
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case s.ClusterID != o.ClusterID || s.VolumeID != o.ID:
		return false, fmt.Errorf("%s is stamped for cluster %s volume %s, expected %s %s: %w",
			root.Path(), s.ClusterID, s.VolumeID, o.ClusterID, o.ID, ErrForeignVolume)
	}
	return true, nil
}

// readStamp outlasts a replacement of the file by another machine. An NFS client then reports a
// stale handle, and a GlusterFS client can read the file as empty for a while.
func readStamp(root vfs.Dir) (stamp, error) {
	for attempt := 0; ; attempt++ {
		s, err := readStampOnce(root)
		var damage *CorruptionError
		switch {
		case errors.As(err, &damage) && attempt < 6:
			time.Sleep(retry.Delay(50*time.Millisecond, 2*time.Second, attempt+1)) // about three seconds in all
		case errors.Is(err, syscall.ESTALE) && attempt < 3:
		default:
			return s, err
		}
		_, _ = root.List() // refreshes the client's cached name
	}
}

func readStampOnce(root vfs.Dir) (stamp, error) {
	data, err := vfs.ReadFile(root, stampName, 1<<16)
	if err != nil {
		return stamp{}, &StorageError{Op: "read volume stamp", Path: root.Path(), Err: err}
	}
	var s stamp
	if err := json.Unmarshal(data, &s); err != nil {
		return stamp{}, &CorruptionError{Dir: root.Path(), File: stampName, Offset: -1, Cause: err.Error()}
	}
	if s.Version > journalStampVersion {
		return stamp{}, fmt.Errorf("%s/%s has version %d, this software knows up to %d: %w", root.Path(), stampName, s.Version, journalStampVersion, ErrFutureVersion)
	}
	return s, nil
}

// write makes the volume ours. Two first openers may both do it: rename is atomic, and both write
// the same cluster.
func (s stamp) write(root vfs.Dir) error {
	data, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("encode volume stamp: %w", err)
	}
	if err := vfs.WriteFileAtomic(root, stampName, data); err != nil {
		return &StorageError{Op: "write volume stamp", Path: root.Path(), Err: err}
	}
	return nil
}

// FS returns the file system that the volume is the root of. Prefer OpenDir wherever a missing name
// means something.
func (v *Volume) FS() vfs.FS { return v.fs }

// ID returns the volume's name in its cluster.
func (v *Volume) ID() string { return v.id }

// Full reports whether the volume has no room for appends. It is looked at anew by the engine's
// sweep.
func (v *Volume) Full() bool { return v.full.Load() }

// Usage is the size and the free space when they were last looked at. It never asks the file
// system.
func (v *Volume) Usage() vfs.Usage { return *v.usage.Load() }

// Syncs returns how many commits have synced records on this volume since it was opened, and the
// total duration of those syncs.
func (v *Volume) Syncs() (count int64, took time.Duration) {
	return v.syncs.Load(), time.Duration(v.syncNanos.Load())
}

// admit takes bytes of an append from the room that was left when the free space was last looked
// at. Stopping here, and not at the first failed write, keeps what is in flight from failing, and
// its partition's epoch from ending.
func (v *Volume) admit(size int64) bool {
	if v.full.Load() {
		return false
	}
	if v.room.Add(-size) >= 0 {
		return true
	}
	v.full.Store(true)
	return false
}

// spare takes bytes of that room for what can be done later. Unlike admit it leaves some to
// appends, and does not call the volume full: what it refuses is removed again.
func (v *Volume) spare(size int64) bool {
	if !v.fits(size) {
		return false
	}
	v.room.Add(-size)
	return true
}

// fits reports whether so many bytes would leave some room to appends.
func (v *Volume) fits(size int64) bool { return !v.full.Load() && v.room.Load()-size >= v.margin() }

// hasJournalRoom is false near the floor, early enough for a trim to make room before appends stop.
func (v *Volume) hasJournalRoom() bool { return v.fits(v.journaled.Load() + v.margin()) }

// enter waits for a slot for blocking calls; leave gives it back.
func (v *Volume) enter(ctx context.Context) error {
	select {
	case v.slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (v *Volume) leave() { <-v.slots }

// enterLookup waits for a place among the searches by time; leave gives it back, also if it is
// called again.
func (v *Volume) enterLookup(ctx context.Context) (leave func(), err error) {
	return enterOne(ctx, v.lookups)
}

// enterDecode is enterLookup for a search that looks into a batch.
func (v *Volume) enterDecode(ctx context.Context) (leave func(), err error) {
	return enterOne(ctx, v.decodes)
}

func enterOne(ctx context.Context, places chan struct{}) (leave func(), err error) {
	select {
	case places <- struct{}{}:
		return sync.OnceFunc(func() { <-places }), nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// isFull tells a full disk or an exhausted quota from other failures.
func isFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// noteFull marks the volume as full and gives its reserve up, so that claims and manifests can
// still be written.
func (v *Volume) noteFull() error {
	if v.fs == nil {
		return nil // stands for unknown volumes, whose free space nobody looks at
	}
	v.full.Store(true)
	v.mu.Lock()
	defer v.mu.Unlock()
	root, err := v.fs.OpenDir(".")
	if err != nil {
		return &StorageError{Op: "give up reserve", Path: ".", Err: err}
	}
	defer root.Close()
	if err := root.Remove(reserveName); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return &StorageError{Op: "give up reserve", Path: root.Path(), Err: err}
	}
	return nil
}

// Refresh looks at the free space: it marks a volume as full before a write has to fail, and opens
// it again, with its reserve restored, once there is room for both. The engine calls it about once
// a second.
func (v *Volume) Refresh() error {
	usage, err := v.fs.Usage()
	if err != nil {
		return &StorageError{Op: "measure free space", Path: ".", Err: vfs.MountError(err)}
	}
	v.usage.Store(&usage)
	v.room.Store(max(usage.Free-v.journaled.Load(), v.floor()) - v.floor())
	switch {
	case usage.Free < v.margin():
		return v.noteFull()
	case usage.Free < v.floor():
		v.full.Store(true) // takeovers still find room, without the reserve
		return nil
	case !v.full.Load():
		return nil
	case usage.Free < v.reopensAt():
		return nil
	}
	if err := v.restoreReserve(); err != nil {
		if isFull(err) {
			return v.noteFull()
		}
		return &StorageError{Op: "restore reserve", Path: ".", Err: err}
	}
	v.full.Store(false)
	return nil
}

// margin is the free space in bytes that what is in flight may need.
func (v *Volume) margin() int64 { return max(v.reserve/2, minMargin) }

// floor is the free space in bytes below which appends stop.
func (v *Volume) floor() int64 {
	return max(v.margin(), v.minFree, v.usage.Load().Total/100*int64(min(v.percent, 100)))
}

// reopensAt is the free space in bytes from which a full volume takes appends again: more than
// where they stop, so that it does not flap.
func (v *Volume) reopensAt() int64 { return addBytes(addBytes(v.reserve, v.margin()), v.floor()) }

// addBytes adds two amounts of bytes, and saturates.
func addBytes(a, b int64) int64 {
	if b > 0 && a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}

// restoreReserve writes the reserve file anew. Nobody reads it; it may be torn, shared or missing
// without harm.
func (v *Volume) restoreReserve() error {
	if v.reserve <= 0 {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	root, err := v.fs.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	if entry, err := root.Stat(reserveName); err == nil && entry.Size >= v.reserve {
		return nil
	}
	if err := root.Remove(reserveName); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	err = fillReserve(root, v.reserve)
	// Another broker took the unfinished file for a torn one, and writes its own. A write to the
	// removed file gives ESTALE on NFS, ENOENT on some FUSE mounts, and EBADF on JuiceFS.
	if errors.Is(err, syscall.ESTALE) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.EBADF) {
		return nil
	}
	return err
}

// fillReserve writes real bytes: a sparse file would reserve nothing.
func fillReserve(root vfs.Dir, size int64) error {
	file, err := root.Create(reserveName)
	if err != nil {
		if errors.Is(err, fs.ErrExist) {
			return nil // another process on this volume is writing it
		}
		return err
	}
	defer file.Close()
	block := make([]byte, 1<<20)
	for at := int64(0); at < size; at += int64(len(block)) {
		if _, err := file.WriteAt(block[:min(int64(len(block)), size-at)], at); err != nil {
			return err
		}
	}
	return file.Sync()
}
