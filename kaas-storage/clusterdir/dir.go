package clusterdir

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	floorName       = "epoch_floor"
	producerName    = "producer_ids"
	incarnationName = "incarnations"
)

// Options configure Open. The zero value is usable.
type Options struct {
	// Path of the cluster directory below the file system's root; empty means the root itself.
	// Missing levels are made.
	Path string
	// ClusterID is the id that the directory must have, or gets if it is new. If it is empty, any
	// id is accepted, and a new directory gets a random one.
	ClusterID string
	// Level is the format level of a new directory; 0 means BaseLevel. An existing one keeps its
	// own.
	Level Level
	// MaxLevel is the highest format level that the caller supports; 0 means the result of MaxLevel.
	// A directory above it is refused with storage.ErrFutureVersion.
	MaxLevel Level
	// MustExist refuses a directory without a cluster id with ErrMissing, and leaves it empty.
	MustExist bool
	// Restore also opens a directory that is refused with ErrSnapshot, and implies MustExist. Set it
	// only for the target of a restore: the directory's user will change its files.
	Restore bool
	// CheckInterval is the time between two checks of Watch; 0 means one second.
	CheckInterval time.Duration
	// AllowUnsafe lets Claim succeed, with an error in the log, after storage.ErrRemovalUnnoticed.
	AllowUnsafe bool
	// Logger receives warnings about failed checks and cleanups.
	Logger zerolog.Logger
}

func (o Options) maxLevel() Level { return min(cmp.Or(o.MaxLevel, MaxLevel()), latestLevel) }

// Dir is an opened cluster directory.
type Dir struct {
	fs           vfs.FS
	root         vfs.Dir
	unguarded    vfs.Dir // the same handle as root
	allowUnsafe  bool
	restore      bool
	maxLevel     Level
	floor        counter
	producers    counter
	incarnations counter
	clusterID    string
	interval     time.Duration
	logger       zerolog.Logger

	formatMutex sync.Mutex // held across a change of the format

	mutex sync.Mutex
	claim *claim // nil until Claim succeeds

	// unseen is above every claim that this process has seen, whose name may have been removed since.
	unseen atomic.Int64
}

// Open opens the cluster directory in fs, making it when it does not exist. The cluster id is made
// by the first process that opens it. An error wraps storage.ErrFutureVersion, ErrFormat,
// ErrMissing, ErrMoved, ErrSnapshot or ErrForeignCluster if the directory must not be used. The
// caller still owns fs.
//
// Any number of processes may open a new directory at once, and any can finish what another has
// begun. Finished steps are skipped, and the cluster id is created exclusively.
func Open(ctx context.Context, fs vfs.FS, o Options) (*Dir, error) {
	if o.Path == "" {
		o.Path = "."
	}
	if o.CheckInterval <= 0 {
		o.CheckInterval = time.Second
	}
	d := &Dir{fs: fs, interval: o.CheckInterval, logger: o.Logger, allowUnsafe: o.AllowUnsafe, restore: o.Restore, maxLevel: o.maxLevel()}
	if err := d.open(ctx, o); err != nil {
		_ = d.Close()
		return nil, fmt.Errorf("open: %w", err) // callers know the path of a directory that may be a root here
	}
	return d, nil
}

func (d *Dir) open(ctx context.Context, o Options) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	var err error
	d.root, err = openMade(d.fs, o.Path)
	if err != nil {
		return err
	}
	// The version is checked before anything else is made in a directory that may be of a later
	// format.
	d.clusterID, err = clusterIdentity(ctx, d.root, o)
	if err != nil {
		return err
	}
	d.unguarded = d.root
	d.root = vfs.Guard(d.unguarded, d.CheckMounted)
	d.floor.dir, err = d.OpenSubdir(floorName)
	if err != nil {
		return err
	}
	d.floor.format = epochFormat
	d.producers.dir, err = d.OpenSubdir(producerName)
	if err != nil {
		return err
	}
	d.producers.format = blockFormat
	d.producers.resume = d.resumeLost(producerName)
	d.incarnations.dir, err = d.OpenSubdir(incarnationName)
	if err != nil {
		return err
	}
	d.incarnations.format = incarnationFormat
	d.incarnations.resume = d.resumeLost(incarnationName)
	return d.root.Sync()
}

// CheckMounted returns nil while the cluster directory can be reached, vfs.ErrMountLost if its
// mount is dead, and another error if that is unknown. It asks the file server.
func (d *Dir) CheckMounted() error { return vfs.CheckMounted(d.unguarded, IdentityName) }

// ClusterID is the cluster's id: 22 characters, a UUID in URL-safe base64 without padding, as
// Kafka's.
func (d *Dir) ClusterID() string { return d.clusterID }

// Root is the opened directory itself, for packages that keep files in it. It is closed by Close.
// On a dead mount it returns vfs.ErrMountLost, never fs.ErrNotExist.
func (d *Dir) Root() vfs.Dir { return d.root }

// Close releases all handles. The claim's name stays: the highest epoch of a directory never
// disappears, and the next process takes a higher one.
func (d *Dir) Close() error {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	var first error
	if d.claim != nil {
		first = d.claim.handle.Close()
		d.claim = nil
	}
	for _, dir := range []*Subdir{d.incarnations.dir, d.producers.dir, d.floor.dir} {
		if dir != nil {
			first = cmp.Or(first, dir.Close())
		}
	}
	if d.root != nil {
		first = cmp.Or(first, d.root.Close())
	}
	return first
}

func openMade(fs vfs.FS, path string) (vfs.Dir, error) {
	if err := fs.MkdirAll(path); err != nil {
		return nil, fmt.Errorf("make directory: %w", err)
	}
	dir, err := fs.OpenDir(path)
	if err != nil {
		return nil, fmt.Errorf("open directory: %w", err)
	}
	return dir, nil
}

func join(parent, name string) string {
	if parent == "." {
		return name
	}
	return parent + "/" + name
}
