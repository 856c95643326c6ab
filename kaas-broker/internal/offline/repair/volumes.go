package repair

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/logends"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Choices are the flags of a repair.
type Choices struct {
	Remote Remote
	// RebuildAssignment lists the topics by their directories, also if the assignment is damaged or
	// missing.
	RebuildAssignment bool
	// RebuildClusterDir also replaces a lost cluster id, and lost users and coordinator partitions
	// with empty ones. It needs RebuildAssignment.
	RebuildClusterDir bool
	// LostVolumes are given up: an empty directory replaces each that is still configured.
	LostVolumes []string
	// Restore is set if the repair is the last step of a snapshot's restore.
	Restore *Restore
	// Loss is that of Options.
	Loss func(line string)
}

// Volumes locks and claims the directories of a stopped cluster, and repairs them. report gets a
// line for each change that clients can notice.
func Volumes(ctx context.Context, o stores.Options, choices Choices, report func(line string)) error {
	if o.Memory == nil && choices.Restore == nil {
		if err := stores.RefuseUnused(o); err != nil {
			return choices.Remote.explainUnused(err)
		}
	}
	return o.Exclusively(ctx, "repair-volumes", func(ctx context.Context, o stores.Options) error {
		return runLocked(ctx, o, choices, report)
	})
}

func runLocked(ctx context.Context, o stores.Options, choices Choices, report func(line string)) (err error) {
	remote := choices.Remote
	o.Repair, o.Restore = true, choices.Restore != nil
	if choices.RebuildClusterDir {
		o.Rebuild = choices.reportingLosses(report)
	}
	s, err := openUnclaimed(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	adoption, err := remote.prepare(ctx, s.Cluster, report)
	if err != nil {
		return err
	}
	r := newRepair(Options{
		Report: report, Loss: choices.Loss, ClusterID: s.Cluster.ClusterID(), Remote: remote, Summary: new(Summary), Members: s.Volumes.Members(),
		Config: func(overrides map[string]string) (storage.Config, error) {
			effective, err := topicconfig.Resolve(o.Config.Values, overrides)
			return effective.Storage(), err
		},
	})
	if err := o.Lock.Fence(); err != nil {
		return err
	}
	if err := r.begin(ctx, s, o.Config.Values, choices); err != nil {
		return err
	}
	r.adviseRestored()
	if err := r.disownBackups(s, choices); err != nil {
		return err
	}
	// The store is released first and adopted last, so a repair that fails gains no ownership.
	if remote.Mode == Release {
		if err := (remoteowner.Site{Dir: s.Cluster}).Release(ctx); err != nil {
			return err
		}
		report("remote storage: released; this cluster can read a store that is in use, but never changes it")
	}
	if err := r.runClaimed(ctx, s, o.Logger); err != nil {
		return r.finishRestore(s, err)
	}
	if adoption != nil {
		if err := adoption.Commit(ctx, s.Claim.Check); err != nil {
			return err
		}
		report("remote storage: now belongs to this cluster")
	}
	if err := r.finishRestore(s, nil); err != nil {
		return err
	}
	return r.Summary.Finish(report)
}

// begin claims or restores the cluster directory, and brings it to this release's format level.
func (r *repair) begin(ctx context.Context, s *stores.Stores, values config.Values, choices Choices) (err error) {
	r.restore = choices.Restore
	if r.restore != nil && !r.restore.ClusterDirOnly {
		err = r.fill(ctx, s)
	} else {
		err = r.claim(ctx, s, choices)
	}
	if err != nil {
		return err
	}
	if err := s.Migrate(); err != nil {
		return err
	}
	if r.restore != nil { // a restore pauses all topics
		return nil
	}
	return r.measureDowntime(s, values)
}

// reportingLosses returns a function that passes each line to report, and then to Loss.
func (c Choices) reportingLosses(report func(line string)) func(line string) {
	return func(line string) {
		report(line)
		if c.Loss != nil {
			c.Loss(strings.TrimPrefix(line, "WARNING: "))
		}
	}
}

// openUnclaimed opens the directories of a cluster or a single broker. Only the latter's mode would
// claim them at once.
func openUnclaimed(ctx context.Context, o stores.Options) (*stores.Stores, error) {
	c := *o.Config
	c.Mode, o.Config = config.ModeCluster, &c
	return stores.Open(ctx, o)
}

// claim takes the cluster directory, opens the volumes and reads the metadata. An offline volume is
// refused before the claim, and a new one gets its identity file after it.
func (r *repair) claim(ctx context.Context, s *stores.Stores, choices Choices) error {
	if err := r.forgetVolumes(s, choices.LostVolumes); err != nil {
		return err
	}
	_, unidentified, err := s.Volumes.OpenAll(ctx)
	if err == nil && choices.RebuildAssignment {
		err = requireAllVolumes(s, unidentified, choices.LostVolumes)
	}
	if err != nil {
		return err
	}
	if err := s.ClaimForRepair(ctx); err != nil {
		return s.ClusterDirError(err)
	}
	if r.restore != nil {
		if err := r.restore.Fill(ctx, s, nil); err != nil {
			return err
		}
	}
	if choices.RebuildClusterDir {
		if err := r.replaceLostPolicy(ctx, s); err != nil {
			return err
		}
	}
	r.before, err = readMetadata(ctx, s, choices.RebuildAssignment)
	if err != nil {
		return err
	}
	for _, name := range unidentified {
		r.reportf("volume %s: has no identity file, and is set up as a new volume", name)
	}
	r.Volumes, unidentified, err = s.Volumes.OpenAll(ctx)
	if len(unidentified) > 0 {
		return s.ClusterDirError(stores.ErrFenced)
	}
	return err
}

func (r *repair) runClaimed(ctx context.Context, s *stores.Stores, log zerolog.Logger) (err error) {
	if err := s.Cluster.SkipProducerIDs(time.Now()); err != nil {
		return err
	}
	r.Floor, err = s.Cluster.EpochFloor()
	if err != nil {
		return err
	}
	r.reached, err = logends.Read(s.Cluster.Root())
	if err != nil {
		return s.ClusterDirError(err)
	}
	err = r.openAssignment(ctx, s, assignment.Options{Epoch: int32(s.Claim.Epoch()), Controller: assignment.NoBroker, Check: s.Claim.Check, Logger: log})
	if err != nil {
		return err
	}
	defer r.Assignments.Close()
	if err := r.replaceRestoredKeys(ctx, s); err != nil {
		return s.ClusterDirError(err)
	}
	r.Engine, err = storage.NewEngine(storage.Options{Logger: log, RetentionInterval: -1, CompactionInterval: -1})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Engine.Close()) }()
	r.Slots, err = r.takeSlots(ctx, s)
	if err != nil {
		return err
	}
	err = r.run(ctx)
	for _, p := range r.Slots {
		err = errors.Join(err, p.Handover(ctx))
	}
	if err != nil {
		return err // the stored ends still protect the partitions that were not taken over
	}
	if err := logends.Remove(s.Cluster.Root()); err != nil {
		return s.ClusterDirError(err)
	}
	return nil
}

// takeSlots takes over all of the coordinator's partitions. The engine closes them.
func (r *repair) takeSlots(ctx context.Context, s *stores.Stores) ([]*storage.Partition, error) {
	if err := s.EnsureSlots(); err != nil {
		return nil, err
	}
	slots := make([]*storage.Partition, s.Slots.Count())
	for number := range slots {
		var known storage.Epoch // the controller ignores a leader below it, as a restored slot would have
		if rows := r.Assignments.Current().Slots; number < len(rows) {
			known = storage.Epoch(rows[number].Epoch)
		}
		k := assignment.SlotKey(int32(number))
		known = max(known, r.reached[k].Epoch)
		dir, err := s.Slots.OpenSlot(number)
		if err == nil {
			slots[number], err = r.Engine.Take(ctx, dir, storage.TakeOptions{
				Label: fmt.Sprintf("coordinator-%d", number), Volume: s.Slots.Volume, JournalRoot: s.Slots.JournalRoot, Config: slot.Config(),
				Essential: true, MinEpoch: known + 1,
			})
		}
		if err != nil {
			return nil, fmt.Errorf("coordinator partition %d: %w", number, adviseRepair(err, declare.CoordinatorTopic, number))
		}
		r.reportShortfall(k, slots[number])
	}
	return slots, nil
}
