package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/repair"
	"github.com/kaas-rs/kaas/kaas-broker/internal/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// RepairVolumes makes the directories of o.Config agree after they were restored from snapshots,
// which may be of different times. report gets a line for each change that clients can notice.
//
// All brokers must be stopped: the error wraps clusterdir.ErrInUse while those of a cluster run, and
// a single broker is fenced. After an error, call it again before any broker starts.
func RepairVolumes(ctx context.Context, o Options, report func(line string)) (err error) {
	if err := refuseUnused(o.Config); err != nil {
		return explainAccess(err, o.Config)
	}
	c := *o.Config
	c.Mode, o.Config = config.ModeCluster, &c // opens the directories of either mode, and claims nothing
	s, err := openStores(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	if err := s.cluster.CheckIdle(ctx); err != nil {
		return fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
	}
	volumes, err := s.awaitVolumes(ctx)
	if err != nil {
		return err
	}
	if err := s.claim(ctx); err != nil {
		return fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
	}
	return s.repair(ctx, o, volumes, report)
}

// refuseUnused keeps a wrong path, or a volume that was not restored, from becoming a new cluster.
func refuseUnused(c *config.Config) error {
	if c.Mode == config.ModeDev {
		return errors.New("name the data directory with --data-dir")
	}
	disk, err := openDisk(c, c.DataDir)
	if err != nil {
		return err
	}
	defer disk.Close()
	stamped, err := storage.IsStamped(disk)
	if err == nil && !stamped {
		return fmt.Errorf("data directory %s has no data of kaas: restore it first", c.DataDir)
	}
	return err
}

// awaitVolumes opens all volumes, and fails if one cannot be used.
func (s *stores) awaitVolumes(ctx context.Context) (map[string]*storage.Volume, error) {
	ctx, cancel := context.WithCancel(ctx)
	var pool sync.WaitGroup
	defer pool.Wait()
	defer cancel()
	pool.Go(func() { _ = s.volumes.Run(ctx) })
	opened := make(map[string]*storage.Volume)
	for _, m := range s.volumes.Members() {
		for opened[m.Name] == nil {
			pending := slices.Contains(s.volumes.Usable(), m.Name)
			v, err := s.volumes.Volume(m.Name)
			if err != nil && (!pending || ctx.Err() != nil) {
				return nil, err
			}
			if opened[m.Name] = v; err != nil {
				time.Sleep(10 * time.Millisecond)
			}
		}
	}
	return opened, nil
}

func (s *stores) repair(ctx context.Context, o Options, volumes map[string]*storage.Volume, report func(string)) (err error) {
	root := s.cluster.Root()
	if _, err := assignment.Read(root); err != nil { // assignment.Open would begin an empty one
		return fmt.Errorf("read the list of topics: %w", err)
	}
	if err := s.cluster.SkipProducerIDs(time.Now()); err != nil {
		return err
	}
	floor, err := s.cluster.EpochFloor()
	if err != nil {
		return err
	}
	ledger, err := assignment.Open(root, assignment.Options{
		Epoch: int32(s.epoch), Controller: assignment.NoBroker, Check: s.cluster.CheckClaim, Logger: o.Logger,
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
	slots, err := s.takeSlots(ctx, engine)
	if err != nil {
		return err
	}
	err = repair.Run(ctx, repair.Options{
		Ledger: ledger, Volumes: volumes, Engine: engine, Slots: slots, Floor: floor, Report: report,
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
func (s *stores) takeSlots(ctx context.Context, engine *storage.Engine) ([]*storage.Partition, error) {
	count, err := s.makeSlots(slot.DefaultCount)
	if err == nil {
		err = s.openSlots(count)
	}
	if err != nil {
		return nil, err
	}
	slots := make([]*storage.Partition, count)
	for number := range slots {
		dir, err := s.slots.OpenDir(slot.DirName(number))
		if err == nil {
			slots[number], err = engine.Take(ctx, dir, storage.TakeOptions{
				Label: fmt.Sprintf("coordinator-%d", number), Volume: s.slotsOn, JournalRoot: s.clusterPath, Config: slot.Config(),
			})
		}
		if err != nil {
			return nil, fmt.Errorf("coordinator slot %d: %w", number, err)
		}
	}
	return slots, nil
}
