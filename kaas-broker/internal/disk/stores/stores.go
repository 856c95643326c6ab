package stores

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/logends"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/mountpoints"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options describe the directories. Config is required; the rest is documented in broker.Options.
type Options struct {
	Config       *config.Config
	Deployment   string
	TakeOverFrom string
	Memory       vfs.FS
	OpenVolume   func(config.Volume) (vfs.FS, error)
	WrapFS       func(vfs.FS) vfs.FS
	Reclaimer    vfs.Reclaimer
	CPU          *evidence.CPUShortage
	Logger       zerolog.Logger
	// MayCreateCluster is documented in broker.Options.
	MayCreateCluster func(context.Context) error
	// Mounts tells which mounts are missing. The zero value knows none.
	Mounts mountpoints.Table
	// OpenFS opens the configured paths that Memory and OpenVolume do not provide.
	OpenFS Opener
	// Lock is that of an offline command, see Exclusively. Without it, Open locks as a broker.
	Lock *dirlock.Lock
	// Repair opens directories that are refused until they are repaired.
	Repair bool
	// Restore opens the target of a restore that has not finished.
	Restore bool
	// Rebuild, if set, lets Open and EnsureSlots replace what the cluster directory has lost. It is
	// called with a description of each loss.
	Rebuild func(loss string)

	unclaimed bool // Open takes no claim in single mode
}

// Stores are the open directories of one broker.
type Stores struct {
	Volumes *volumes.Pool   // with the topics
	Data    *storage.Volume // the default volume: the data directory
	Cluster *clusterdir.Dir
	Format  clusterdir.Format // of Cluster, when it was opened or migrated
	Claim   *Claim            // on Cluster
	Slots   *Slots            // in Cluster
	// LogEnds are in Cluster too. They are nil in dev mode, where nothing outlasts the process.
	LogEnds *logends.Store

	options     Options
	lock        *dirlock.Lock // of a broker; nil in dev mode
	fileSystems fileSystems
	// reopenCluster opens a new handle to the cluster directory.
	reopenCluster func() (vfs.Dir, error)
}

// slowStart is the time after which a starting broker logs that it waits for the file system.
const slowStart = 10 * time.Second

// Open opens the directories. In single mode it claims the cluster directory before it touches a
// volume, so that an earlier process is fenced as a whole before it loses single partitions.
//
// For a broker it migrates an older format level, and returns an ErrOldFormat if other brokers run at
// that level. An offline command calls Migrate itself.
func Open(ctx context.Context, o Options) (*Stores, error) {
	defer o.warnOfSlowStart().Stop()
	if o.Lock != nil {
		return openOnce(ctx, o)
	}
	return openMigrated(ctx, o)
}

func openOnce(ctx context.Context, o Options) (*Stores, error) {
	s := &Stores{options: o, fileSystems: fileSystems{options: o}}
	if err := s.open(ctx); err != nil {
		return nil, errors.Join(explainAccess(err, o.Config), s.Close())
	}
	return s, nil
}

func (s *Stores) open(ctx context.Context) error {
	o, c := s.options, s.options.Config
	data, cluster, path, err := s.fileSystems.open(ctx)
	if err != nil {
		return err
	}
	s.reopenCluster = func() (vfs.Dir, error) { return cluster.OpenDir(path) }
	withReserve := reserveFS{cluster, s.retryWhenFull(data, cluster)}
	if err := s.lockAsBroker(ctx, data, withReserve, path); err != nil {
		return err
	}
	if s.Cluster, err = openClusterDir(ctx, o, data, withReserve, path); err != nil {
		return err
	}
	s.Claim = &Claim{dir: s.Cluster, private: c.Mode == config.ModeDev, renewing: make(chan struct{}, 1)}
	if err := s.admitClusterDir(ctx); err != nil {
		return s.ClusterDirError(err)
	}
	options := volumeOptions(c, s.Cluster.ClusterID())
	if err := s.openData(data, options); err != nil {
		return err
	}
	pool := volumes.Options{
		Members: c.AllVolumes(), Default: s.Data, Volume: options, Cluster: s.Cluster, Logger: o.Logger, Open: s.fileSystems.openVolume,
		AdmitNew: s.admitNewVolume, CPU: o.CPU,
	}
	s.Slots = &Slots{Volume: s.Data, cluster: s.Cluster, rebuild: o.Rebuild}
	var nested bool
	if s.Slots.JournalRoot, nested = s.nestedPath(data, path); !nested {
		options.ID, options.MinFree, options.MinFreePercent = volumes.ClusterDir, 0, 0
		if s.Slots.Volume, err = storage.OpenVolume(cluster, options); err != nil {
			return s.ClusterDirError(err)
		}
		pool.ClusterVolume, pool.ClusterPath = s.Slots.Volume, c.ClusterDir
	}
	if c.Mode == config.ModeDev {
		s.Volumes = volumes.New(pool)
		return nil
	}
	if err := s.openLogEnds(); err != nil {
		return s.ClusterDirError(err)
	}
	pool.ProbeFile = fmt.Sprint(dirlock.ProbePrefix, c.BrokerID)
	s.Volumes = volumes.New(pool)
	if err := probeSpace(s.Cluster.Root(), c.BrokerID); err != nil {
		return s.ClusterDirError(err)
	}
	return nil
}

func (s *Stores) admitClusterDir(ctx context.Context) (err error) {
	s.Format, err = s.Cluster.Format()
	if err != nil {
		return err
	}
	if s.lock != nil && !formats.IsCurrent(s.Format) {
		return oldFormatError(s.Format)
	}
	if err := refuseLostMove(s.Cluster); err != nil && !s.options.Repair {
		return err
	}
	if err := checkFencing(s.options, s.Cluster.Root()); err != nil || s.options.Config.Mode != config.ModeSingle {
		return err
	}
	if err := refuseCluster(s.Cluster.Root()); err != nil || s.options.unclaimed {
		return err
	}
	return s.Claim.Take(ctx)
}

func volumeOptions(c *config.Config, clusterID string) storage.VolumeOptions {
	o := storage.VolumeOptions{ClusterID: clusterID, ID: assignment.DefaultVolume, AllowUnsafe: c.Storage.AllowUnsafe}
	if c.Mode != config.ModeDev { // there, a reserve would only take memory
		o.Reserve, o.MinFree, o.MinFreePercent = c.Storage.ReserveBytes, c.Storage.MinFreeBytes, c.Storage.MinFreePercent
	}
	return o
}

func (s *Stores) openData(data vfs.FS, options storage.VolumeOptions) (err error) {
	c := s.options.Config
	if isSeparate(c) {
		if err := refuseEmpty(data, s.Cluster.Root()); errors.Is(err, ErrNotMounted) {
			return fmt.Errorf("data directory %s is empty, and cluster directory %s has topics: %w", c.DataDir, c.ClusterDir, err)
		} else if err != nil {
			return fmt.Errorf("data directory %s: %w", c.DataDir, err)
		}
	}
	if s.Data, err = storage.OpenVolume(data, options); errors.Is(err, storage.ErrForeignVolume) {
		return fmt.Errorf("data directory %s does not belong to cluster directory %s: %w", c.DataDir, c.ClusterDir, err)
	} else if err != nil {
		return fmt.Errorf("data directory %s: %w", c.DataDir, err)
	}
	return nil
}

// ClusterDirError adds the path of the cluster directory to an error.
func (s *Stores) ClusterDirError(err error) error {
	return fmt.Errorf("cluster directory %s: %w", s.options.Config.ClusterDir, err)
}

// EnsureSlots creates and opens the coordinator's slots, for a process that uses the cluster
// directory alone.
func (s *Stores) EnsureSlots() error {
	count, err := s.Slots.Create(slot.DefaultCount)
	if err == nil {
		err = s.Slots.Open(count)
	}
	if err != nil {
		return explainAccess(s.ClusterDirError(err), s.options.Config)
	}
	return nil
}

// Journals returns the journals of all volumes and of the cluster directory.
func (s *Stores) Journals(engine *storage.Engine) *journals.Store {
	return &journals.Store{
		Engine: engine, Volumes: s.Volumes, Cluster: s.Cluster, LogEnds: s.LogEnds,
		Slots: journals.Root{Volume: s.Slots.Volume, Path: s.Slots.JournalRoot},
	}
}

// Online returns the volumes that can be used now, including a separate one of the cluster
// directory.
func (s *Stores) Online() []*storage.Volume {
	var all []*storage.Volume
	for _, m := range s.Volumes.Members() {
		if v, err := s.Volumes.Volume(m.Name); err == nil {
			all = append(all, v)
		}
	}
	if s.Slots.Volume != s.Data {
		all = append(all, s.Slots.Volume)
	}
	return all
}

// Start logs what Open has chosen, and returns the background tasks by name. Open does not log it,
// so that a start that fails logs only its error.
func (s *Stores) Start() map[string]func(context.Context) error {
	s.fileSystems.mounts.beginLogging()
	tasks := map[string]func(context.Context) error{"volumes": s.Volumes.Run}
	if c := s.options.Config; c.Mode != config.ModeDev && s.options.Memory == nil {
		s.options.recordMounts()
		tasks["file modes"] = s.options.shareFiles
		tasks["mounts"] = func(ctx context.Context) error {
			return s.fileSystems.mounts.watchDelegations(ctx, s.options.Logger)
		}
	}
	return tasks
}

// Close closes all directories.
func (s *Stores) Close() error {
	var errs []error
	if s.Slots != nil {
		errs = append(errs, s.Slots.close())
	}
	if s.Cluster != nil {
		errs = append(errs, s.Cluster.Close())
	}
	if s.Volumes != nil {
		errs = append(errs, s.Volumes.Close())
	}
	if s.lock != nil {
		s.lock.Close()
	}
	return errors.Join(append(errs, s.fileSystems.close())...)
}
