package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/topicconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Volumes opens and claims the directories of a stopped cluster, and repairs them. report gets a
// line for each change that clients can notice.
func Volumes(ctx context.Context, o stores.Options, remote Remote, report func(line string)) (err error) {
	if o.Memory == nil {
		if err := stores.RefuseUnused(o.Config); err != nil {
			return remote.explainUnused(err)
		}
	}
	c := *o.Config
	c.Mode, o.Config = config.ModeCluster, &c // opens the directories of either mode, and claims nothing
	o.Repair = true
	s, err := stores.Open(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	adoption, err := remote.prepare(ctx, s.Cluster, report)
	if err != nil {
		return err
	}
	if err := s.Cluster.CheckIdle(ctx); err != nil {
		return s.ClusterDirError(err)
	}
	online, err := awaitVolumes(ctx, s.Volumes)
	if err != nil {
		return err
	}
	if err := s.Claim.Take(ctx); err != nil {
		return s.ClusterDirError(err)
	}
	// The store is released first and adopted last, so a repair that fails gains no ownership.
	if remote.Mode == Release {
		if err := (remoteowner.Site{Dir: s.Cluster}).Release(ctx); err != nil {
			return err
		}
		report("remote storage: released; this cluster can read a store that is in use, but never changes it")
	}
	var summary Summary
	if err := repairClaimed(ctx, s, o, online, remote, report, &summary); err != nil {
		return err
	}
	if adoption != nil {
		if err := adoption.Commit(ctx, s.Claim.Check); err != nil {
			return err
		}
		report("remote storage: now belongs to this cluster")
	}
	return summary.Finish(report)
}

// awaitVolumes opens all volumes, and fails if one cannot be used.
func awaitVolumes(ctx context.Context, pool *volumes.Pool) (map[string]*storage.Volume, error) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { _ = pool.Run(ctx) })
	opened := make(map[string]*storage.Volume)
	for _, m := range pool.Members() {
		for opened[m.Name] == nil {
			pending := slices.Contains(pool.Usable(), m.Name)
			v, err := pool.Volume(m.Name)
			if err != nil && (!pending || ctx.Err() != nil) {
				return nil, err
			}
			if opened[m.Name] = v; err != nil {
				_ = retry.Sleep(ctx, 10*time.Millisecond) // the next round sees that ctx has ended
			}
		}
	}
	return opened, nil
}

func repairClaimed(ctx context.Context, s *stores.Stores, o stores.Options, online map[string]*storage.Volume, remote Remote, report func(string), summary *Summary) (err error) {
	root := s.Cluster.Root()
	if _, err := assignment.Read(root); err != nil { // assignment.Open would begin an empty one
		return fmt.Errorf("read the list of topics: %w", err)
	}
	if err := s.Cluster.SkipProducerIDs(time.Now()); err != nil {
		return err
	}
	floor, err := s.Cluster.EpochFloor()
	if err != nil {
		return err
	}
	ledger, err := assignment.Open(root, assignment.Options{
		Epoch: int32(s.Claim.Epoch()), Controller: assignment.NoBroker, Check: s.Claim.Check, Logger: o.Logger,
	})
	if err != nil {
		return err
	}
	defer ledger.Close()
	engine, err := storage.NewEngine(storage.Options{Logger: o.Logger, RetentionInterval: -1, CompactionInterval: -1})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	slots, err := takeSlots(ctx, s, engine)
	if err != nil {
		return err
	}
	err = Run(ctx, Options{
		Ledger: ledger, Volumes: online, Engine: engine, Slots: slots, Floor: floor, Report: report,
		ClusterID: s.Cluster.ClusterID(), Remote: remote, Summary: summary, Members: s.Volumes.Members(),
		Config: func(overrides map[string]string) (storage.Config, error) {
			effective, err := topicconfig.Resolve(o.Config.Values, overrides)
			return effective.Storage(), err
		},
	})
	for _, p := range slots {
		err = errors.Join(err, p.Handover(ctx))
	}
	return err
}

// takeSlots takes over all of the coordinator's partitions. The engine closes them.
func takeSlots(ctx context.Context, s *stores.Stores, engine *storage.Engine) ([]*storage.Partition, error) {
	if err := s.EnsureSlots(); err != nil {
		return nil, err
	}
	slots := make([]*storage.Partition, s.Slots.Count())
	for number := range slots {
		dir, err := s.Slots.OpenSlot(number)
		if err == nil {
			slots[number], err = engine.Take(ctx, dir, storage.TakeOptions{
				Label: fmt.Sprintf("coordinator-%d", number), Volume: s.Slots.Volume, JournalRoot: s.Slots.JournalRoot, Config: slot.Config(),
				Essential: true,
			})
		}
		if err != nil {
			return nil, fmt.Errorf("coordinator partition %d: %w", number, err)
		}
	}
	return slots, nil
}
