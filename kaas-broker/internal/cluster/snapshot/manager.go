package snapshot

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/positions"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options are the parts of a term that a Manager works with.
type Options struct {
	Config      *config.Config
	Stores      *stores.Stores
	Assignments *assignment.Store
	Policies    *policy.Store
	Topics      *metastore.Store
	Positions   positions.Client
	DataPlane   *dataplane.Ref
	RemoteOwner *remoteowner.Monitor // may be nil
	// Peers returns the client for the other brokers. A single broker never calls it.
	Peers func() *http.Client
	// Now is the wall clock.
	Now    func() time.Time
	Logger zerolog.Logger
}

// Manager creates, lists and removes snapshots, and clones topics. It is safe for concurrent use.
type Manager struct {
	Options

	// turn lets one change of the snapshots' directories run at a time. changes also counts those that
	// were abandoned on a volume that hangs.
	turn, changes chan struct{}
	// reading needs only the first volume. checking needs all, and may hang on any of them, as may
	// refreshing.
	reading, checking, refreshing vfs.BoundedCall
	// requestChecks read snapshots for requests. cloning is the semaphore of the clone that is being built.
	requestChecks vfs.BoundedCall
	cloning       chan struct{}

	started   chan *creation // to Run, which takes it at once
	toMeasure chan *measurement
	sweepDue  chan struct{}
	attempts  int64          // only the goroutine of the creations uses it
	watches   sync.WaitGroup // of new snapshots

	backupLease backupLease
	// replacementsChecked is set once no replacement of an earlier term is unfinished.
	replacementsChecked atomic.Bool

	mu          sync.Mutex // never held across a file call
	creations   []*creation
	attemptID   string    // of the attempt under way, which sweeps spare
	cloneID     uuid.UUID // of the clone under way, likewise
	known       *adminapi.SnapshotList
	damage      []snapshots.Damage
	measurement *measurement        // nil once a client has its result
	linkCosts   map[string]linkCost // by volume
}

// maxReads bounds the calls of one kind that can hang on a dead file server.
const maxReads = 4

// New returns a manager that creates and removes nothing before Run.
func New(o Options) *Manager {
	return &Manager{
		Options: o, turn: make(chan struct{}, 1), changes: make(chan struct{}, maxReads), reading: vfs.BoundedCall{Slots: make(chan struct{}, maxReads)},
		started: make(chan *creation, 1), toMeasure: make(chan *measurement, 1), sweepDue: make(chan struct{}, 1),
		checking:      vfs.BoundedCall{Slots: make(chan struct{}, 1)},
		requestChecks: vfs.BoundedCall{Slots: make(chan struct{}, maxReads)}, cloning: make(chan struct{}, 1),
		refreshing: vfs.BoundedCall{Slots: make(chan struct{}, maxReads)}, linkCosts: map[string]linkCost{},
	}
}

// Run works until ctx ends. The next controller removes what an interrupted attempt has left.
func (m *Manager) Run(ctx context.Context) {
	if m.inMemory() {
		return
	}
	var upkeep sync.WaitGroup
	defer upkeep.Wait()
	upkeep.Go(func() { m.maintain(ctx) })
	upkeep.Go(func() { m.measure(ctx) })
	upkeep.Go(func() { m.purge(ctx) })
	defer m.watches.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case c := <-m.started:
			m.create(ctx, c)
		}
	}
}

func (m *Manager) inMemory() bool { return m.Config.Mode == config.ModeDev }

// Change starts a creation, deletes a snapshot, or takes a step of a backup. An error of the request
// wraps a *kerr.Error.
func (m *Manager) Change(ctx context.Context, change adminapi.SnapshotChange) error {
	switch err := snapshots.CheckName(change.Name); {
	case change.Backup != nil && (change.DryRun || change.Create != nil || change.Delete != nil):
		return adminapi.Refuse(kerr.InvalidRequest, "a step of a backup must come alone, and has no dry run")
	case change.Backup != nil:
		return m.changeBackup(ctx, *change.Backup)
	case err != nil:
		return adminapi.Refuse(kerr.InvalidRequest, "%v", err)
	case change.Create == nil && change.DryRun:
		return m.checkDeletion(ctx, change.Name, *change.Delete)
	case change.Create == nil:
		return m.delete(ctx, change.Name, *change.Delete)
	case m.inMemory():
		return adminapi.Refuse(kerr.InvalidRequest, "this broker keeps its records in memory; a snapshot needs --data-dir")
	default:
		return m.start(ctx, change.Name, *change.Create, change.DryRun)
	}
}

// Known is the last result of List, without creations. It never blocks, and is nil before the first.
func (m *Manager) Known() *adminapi.SnapshotList {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.known
}

// Damage lists the damaged files that a scrub has found, and that live partitions still have.
func (m *Manager) Damage() []snapshots.Damage {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.damage)
}

// withRoots runs work on the online volumes, and stops waiting for it when ctx ends.
func (m *Manager) withRoots(ctx context.Context, call vfs.BoundedCall, work func(snapshots.Roots) error) error {
	return m.onVolumes(ctx, call, m.volumes(), work)
}

// change is inTurn on the online volumes.
func (m *Manager) change(ctx context.Context, work func(snapshots.Roots) error) error {
	return m.inTurn(ctx, m.volumes(), work)
}

// inTurn runs work that renames, and abandons it when one of its volumes goes offline. Abandoned work
// fails its claim checks, so the fence against a replaced controller also holds against it.
func (m *Manager) inTurn(ctx context.Context, all []*storage.Volume, work func(snapshots.Roots) error) error {
	select {
	case m.turn <- struct{}{}:
		defer func() { <-m.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	ctx, abandon := context.WithCancel(ctx)
	defer abandon()
	call := vfs.BoundedCall{Slots: m.changes, OverdueAfter: time.Second, Overdue: func() (time.Duration, error) {
		online := m.volumes()
		if i := slices.IndexFunc(all, func(v *storage.Volume) bool { return !slices.Contains(online, v) }); i >= 0 {
			return 0, fmt.Errorf("volume %s has gone offline", all[i].ID())
		}
		return time.Second, nil
	}}
	return m.onVolumes(ctx, call, all, func(roots snapshots.Roots) error {
		if err := roots[0].Claim(); err != nil {
			return err
		}
		return work(roots)
	})
}
