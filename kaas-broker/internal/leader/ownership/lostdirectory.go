package ownership

import (
	"context"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A partition's directory is lost if neither its location nor any other volume has it. Its takeovers
// then keep failing, until a repair replaces the directory with an empty one.

var (
	// errNoDirectory means that a partition's location has no directory for it. It may have moved.
	errNoDirectory = errors.New("the directory is missing")
	// errLostDirectory accompanies errNoDirectory once it is certain that the partition has not
	// moved; see Manager.locate. Only then may a repair make an empty directory, because the leader
	// of that one would sweep any older directory, which may have the only copy of the records.
	errLostDirectory = errors.New("no volume has the partition")
)

// lostAttempts is how many takeovers in a row must fail before the health report (health.go) shows
// a lost directory as damage. Until then, the catalog or a cached lookup may be out of date.
const lostAttempts = 5

// lostFinding is what a repair reports for a lost directory. Offset -1 stands for whole files.
func lostFinding() storage.Finding {
	return storage.Finding{File: "*", Offset: -1, What: errNoDirectory.Error() + "; an empty one replaces it", Damage: true}
}

// planLost plans the repair of a partition without a directory. A dry run must not create one, so
// the engine is shown an empty directory in memory.
func (m *Manager) planLost(ctx context.Context, location assignment.Location, o storage.TakeOptions) (adminapi.RepairReport, error) {
	empty, err := vfs.NewMem(0).OpenDir(".")
	if err != nil {
		return adminapi.RepairReport{}, err
	}
	plan, err := m.options.Engine.PlanRepair(ctx, empty, o)
	if err != nil {
		return adminapi.RepairReport{}, err
	}
	plan.Findings = []storage.Finding{lostFinding()}
	return adminapi.RepairReport{Repair: *plan, Volume: location.Volume, Directory: o.Path}, nil
}

// replaceLost makes an empty directory for the takeover of a repair.
//
// If the repair is interrupted, the directory is left without a manifest, and only another repair
// can take it over. A repair that finds no files continues the log far above its possible end, so
// the offsets of the lost log are not used again.
func (m *Manager) replaceLost(ctx context.Context, k assignment.Key, at place, location assignment.Location) (vfs.Dir, error) {
	volume, err := at.volume(location)
	if err != nil {
		return nil, err
	}
	// The partition may have been reassigned, or have moved, since it was found to be lost.
	if err := m.checkAssigned(k, at, location); err != nil {
		return nil, fmt.Errorf("replace the lost directory: %w", err)
	}
	return openDir(ctx, func() (vfs.Dir, error) { return at.replace(volume, location) })
}
