package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// RemoteMode says what becomes of the store of tiered storage. A cluster that has used one needs it.
type RemoteMode string

const (
	// Release is for a copy beside its original, which then only reads the store. It does not contact
	// the store.
	Release RemoteMode = "release"
	// Adopt makes the volumes the store's owner. It fails if the store was never this cluster's, or if
	// its owner is running.
	Adopt RemoteMode = "adopt"
	// Recover adopts the store, and rebuilds the topics and partitions of which it has later records
	// than the volumes.
	Recover RemoteMode = "recover"
)

// Remote is the part of a repair that concerns tiered storage.
type Remote struct {
	Mode  RemoteMode
	Store remote.Store // for Adopt and Recover
}

func (r Remote) adopts() bool { return r.Mode == Adopt || r.Mode == Recover }

var errNoMode = errors.New("this cluster uses remote storage, so add one of these flags (in the chart: remoteStorage.onRepair): " +
	"--recover-remote if the volumes replace the original, --adopt-remote to do so without the records " +
	"that were uploaded after the snapshot, or --release-remote for a copy beside the original")

// explainUnused says how to recover without a backup.
func (r Remote) explainUnused(err error) error {
	if r.Mode != Recover || !errors.Is(err, stores.ErrUnused) && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return fmt.Errorf("%w; without a backup, run kaas on it once with --override kaas.cluster.id=ID, "+
		"where ID is the store's top directory, stop it, and repeat this command", err)
}

// Check refuses a missing or incomplete choice. used says whether the cluster has owned a store.
func (r Remote) Check(used bool) error {
	switch {
	case r.Mode == "" && used:
		return errNoMode
	case r.Mode == "" || r.Mode == Release:
		return nil
	case !r.adopts():
		return fmt.Errorf("unknown repair of remote storage %q: use release, adopt or recover", r.Mode)
	case r.Store == nil:
		return fmt.Errorf("--%s-remote needs --remote-storage", r.Mode)
	}
	return nil
}

// prepare makes every check that can refuse the mode, before anything is written. The result is nil
// unless the mode adopts the store.
func (r Remote) prepare(ctx context.Context, dir *clusterdir.Dir, report func(string)) (*remoteowner.Adoption, error) {
	site := remoteowner.Site{Dir: dir, Store: r.Store}
	if r.Mode == "" {
		used, err := site.Used(ctx)
		return nil, cmp.Or(r.Check(used), err)
	}
	if err := r.Check(true); err != nil || r.Mode == Release {
		return nil, err
	}
	adoption, err := site.BeginAdoption(ctx)
	if err != nil {
		return nil, err
	}
	report(fmt.Sprintf("remote storage: waiting %.0f seconds to see that no running cluster owns it", remoteowner.QuietPeriod.Seconds()))
	return adoption, adoption.Wait(ctx)
}
