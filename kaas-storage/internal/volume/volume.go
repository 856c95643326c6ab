package volume

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options are described at storage.VolumeOptions.
type Options struct {
	ClusterID, ID           string
	Reserve, MinFree        int64
	Permits, MinFreePercent int
	Known, AllowUnsafe      bool
}

// Volume is the state that all partitions on one file system share. It is safe for concurrent use.
//
// Permits, SlowWork and lookups are semaphores. A channel serves blocked senders in arrival
// order, so a caller waits only until the work that arrived before it has left a place free.
type Volume struct {
	FS      vfs.FS // nil in the engine's stand-in for partitions that name no volume
	ID      string
	Local   bool          // reads are known not to cross a network
	Permits chan struct{} // see Enter
	// SlowWork admits the work whose file calls grow with the number of segments: takeovers and
	// retention passes. It is acquired before a permit, and has three quarters as many places as
	// Permits, so that such work leaves permits for commits.
	SlowWork chan struct{}
	lookups  chan struct{} // see maxLookups
	clock    *volumeClock  // nil unless Open has made the volume

	Space     Space
	reserve   reserve            // a file whose removal gives a full volume room for takeovers
	buffers   bufferReserve      // a second such file, for the records in write buffers
	copies    copyGate           // limits the space of the tails that takeovers copy at one time
	early     checkpointBudget   // limits the checkpoints that are made before they are due
	Overlap   pace.Overlap       // decides whether commits may overlap earlier claim checks
	Bandwidth *bandwidth.Account // decides when a large transfer may begin

	// These count the steps of all takeovers, and the journal entries that they have scanned. They
	// show a takeover that waits for others that the volume does not hang; see recovery.Progress.
	TakeoverSteps  atomic.Int64
	ScannedEntries atomic.Int64

	fencing fencingState
}

// defaultPermits bounds blocking calls of one volume, so that a hung one cannot use up the process's
// threads.
const defaultPermits = 64

// maxLookups bounds the searches by time of one volume, which must leave its permits to others.
const maxLookups = 16

// New makes no file call. With a nil file system, the volume has unlimited space and no identity.
func New(filesystem vfs.FS, id string, permits int) *Volume {
	if permits <= 0 {
		permits = defaultPermits
	}
	v := &Volume{
		FS:       filesystem,
		ID:       id,
		Permits:  make(chan struct{}, permits),
		SlowWork: make(chan struct{}, max(permits*3/4, 1)),
		lookups:  make(chan struct{}, maxLookups),
	}
	v.copies.front = make(chan struct{}, 1)
	v.Space.unlimit()
	v.Space.disk = filesystem
	v.Space.measuring = make(chan struct{}, 1)
	v.reserve.lock = make(chan struct{}, 1)
	v.fencing.probed.Store(filesystem == nil) // without a file system, there is nothing to test
	description, _ := vfs.Describe(filesystem)
	_, inMemory := filesystem.(*vfs.Mem)
	v.Local = inMemory || description.Mount.Local()
	v.Bandwidth = bandwidth.NewAccount(v.Local)
	return v
}

// Open checks the identity file, or writes one to a new volume, and tests that claims fence.
func Open(filesystem vfs.FS, o Options) (*Volume, error) {
	root, err := filesystem.OpenDir(".")
	if err != nil {
		return nil, &logdir.StorageError{Op: "open volume", Path: ".", Err: err}
	}
	defer root.Close()
	identified, err := compareIdentity(root, o)
	if err != nil {
		return nil, err
	}
	v := New(filesystem, o.ID, o.Permits)
	v.reserve.size = o.Reserve
	v.Space.minFree = o.MinFree
	v.Space.percent = o.MinFreePercent
	v.fencing.allowUnsafe = o.AllowUnsafe
	// The test of fencing creates a directory, which can fail on a full volume. Such a volume opens
	// all the same, because each takeover first repeats the test until it has passed.
	err = v.CheckFencing()
	postponed := logdir.IsFull(err) && !errors.Is(err, logdir.ErrNotFencing)
	if err != nil && !postponed {
		return nil, err
	}
	if !identified { // the volume has no identity file yet
		if err := (identity{identityVersion, o.ClusterID, o.ID}).write(root); err != nil {
			return nil, err
		}
	}
	if v.clock, err = openClock(root); err != nil {
		return nil, err
	}
	if usage, err := filesystem.Usage(); err == nil && usage.Total > 0 {
		v.reserve.size = min(v.reserve.size, maxReserve(usage.Total))
	}
	if err := v.Refresh(); err != nil {
		return nil, err
	}
	return v, nil
}

// maxReserve returns the size of the largest reserve file for a volume: a third of it, in whole
// blocks. Appends also leave half of the reserve's size free, so a small volume with a larger reserve
// could count as full for ever.
func maxReserve(totalBytes int64) int64 {
	blocks := totalBytes / 3 / logdir.FileBlock
	return blocks * logdir.FileBlock
}

// Enter waits for a permit for blocking calls; Leave returns it.
func (v *Volume) Enter(ctx context.Context) error {
	select {
	case v.Permits <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Leave returns a permit.
func (v *Volume) Leave() { <-v.Permits }

// EnterLookup waits for a place among the searches by time. leave gives it back, and does nothing
// if it is called again.
func (v *Volume) EnterLookup(ctx context.Context) (leave func(), err error) {
	return enterOne(ctx, v.lookups)
}

func enterOne(ctx context.Context, places chan struct{}) (leave func(), err error) {
	select {
	case places <- struct{}{}:
		return sync.OnceFunc(func() { <-places }), nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
