package repair

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	storeAttempts = 4
	storeTimeout  = 5 * time.Minute // covers the listing of a whole partition

	recoverAdvice = "to get back what only remote storage has, run --recover-remote before any broker starts"
)

// repairRemote makes the partitions agree with the store. It precedes the other repairs, whose
// transaction markers would take offsets that the store has records for.
func (r *repair) repairRemote(ctx context.Context) error {
	topics, err := r.survey()
	if err != nil {
		return err
	}
	stored, err := r.listStore(ctx)
	if err != nil {
		return err
	}
	if topics, err = r.addStored(ctx, topics, stored); err != nil {
		return err
	}
	if err := r.eachPartition(ctx, topics, r.planRemote); err != nil {
		return err
	}
	for _, t := range topics {
		r.reviseSettings(t)
		r.reviseSoftDeletion(t, topics)
	}
	// The settings come first: a repeated repair cannot tell that a partition was rebuilt.
	if err := r.writeRows(ctx, topics); err != nil {
		return err
	}
	return r.eachPartition(ctx, topics, r.applyRemote)
}

func (r *repair) planRemote(ctx context.Context, t *topic, index int32) error {
	if d, _ := newest(t.dirs[index]); !d.tiered && !t.stored[index] {
		return nil
	}
	p, err := r.take(ctx, t, index) // finds the log end
	if err != nil {
		return err
	}
	o := logtool.RemoteRestoreOptions{
		Store: r.Remote.Store, Prefix: r.remotePrefix(t.row.Name, t.row.ID, index), LogEnd: p.Offsets().LogEnd, Rebuild: r.Remote.Mode == Recover,
		LastHeader: lastHeader(p),
	}
	if err := p.Handover(ctx); err != nil {
		return err
	}
	return r.inPartition(t, index, func(dir vfs.Dir) error {
		return withRetries(ctx, func(ctx context.Context) error {
			plan, err := logtool.PlanRemoteRestore(ctx, dir, o)
			r.mutex.Lock()
			defer r.mutex.Unlock()
			r.plans[partitionID{t.row.ID, index}] = plan
			return err
		})
	})
}

// lastHeader returns the header of the last batch, or "" if the volume cannot serve that batch.
func lastHeader(p *storage.Partition) string {
	last := p.Offsets().LogEnd - 1
	if last < p.Tiers().LocalStart {
		return ""
	}
	section, err := p.Read(last, storage.ReadOptions{AtLeastOneBatch: true})
	if err != nil || section == nil {
		return ""
	}
	defer section.Release()
	header := make([]byte, batch.HeaderSize)
	if n, _ := section.ReadAt(header, 0); n < len(header) {
		return ""
	}
	return string(header)
}

func (r *repair) plan(t *topic, index int32) *logtool.RemoteRestore {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.plans[partitionID{t.row.ID, index}]
}

func (r *repair) applyRemote(_ context.Context, t *topic, index int32) error {
	plan := r.plan(t, index)
	if plan == nil {
		return nil
	}
	return r.inPartition(t, index, func(dir vfs.Dir) error {
		err := plan.Apply(dir)
		switch {
		case err == nil:
			r.reportRecovery(plan, t.label(index), dir.Path())
			r.reportMissing(plan, t.label(index))
			err = r.adviseOnMissing(plan, t.label(index), dir)
		case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
			err = fmt.Errorf("%w; free space on the volume or enlarge it, and run this command again", err)
		}
		return err
	})
}

func (r *repair) reportRecovery(plan *logtool.RemoteRestore, label, path string) {
	switch last := plan.RemoteEnd - 1; {
	case plan.Rebuilds:
		r.reportLossf("partition %s: recovered offsets %d to %d from remote storage; later records, if any, were not uploaded and are lost",
			label, plan.LogStart, last)
	case plan.Obstacle != "" && r.Remote.Mode == Recover:
		r.reportLossf("partition %s: is NOT recovered up to offset %d, because %s", label, last, plan.Obstacle)
		r.requiref("partition %s: to prefer the remote records, move its directory %s off the volume and run --recover-remote; "+
			"to prefer the volume's, run --adopt-remote", label, path)
	case plan.Obstacle != "":
		r.reportLossf("partition %s: keeps the volume's records, and is NOT recovered up to offset %d, because %s", label, last, plan.Obstacle)
	case plan.RemoteEnd > 0:
		r.reportLossf("partition %s: remote storage has later records, up to offset %d, whose offsets will be used again", label, last)
		r.advisef(recoverAdvice)
	}
	if len(plan.Saved) > 0 {
		r.advisef("partition %s: records that only the volume may have had are saved in %s/*.replaced.saved; "+
			"copy these segment files elsewhere if you need them, and delete them", label, path)
	}
}

func (r *repair) reportMissing(plan *logtool.RemoteRestore, label string) {
	if plan.Expired > 0 && !plan.Rebuilds {
		r.reportLossf("partition %s: the log start moves to %d, past remote segments that have expired", label, plan.LogStart)
	}
	if plan.Skipped > 0 {
		r.reportLossf("partition %s: offsets %d to %d have expired or are LOST in remote storage, so the log starts after them",
			label, plan.LogStart-plan.Skipped, plan.LogStart-1)
	}
	for _, gap := range plan.Missing {
		r.reportLossf("partition %s: offsets %d to %d are MISSING in remote storage, and reads of them fail", label, gap[0], gap[1]-1)
	}
}

// adviseOnMissing names delete-records only where that deletes nothing but missing offsets.
func (r *repair) adviseOnMissing(plan *logtool.RemoteRestore, label string, dir vfs.Dir) error {
	if len(plan.Missing) == 0 {
		return nil
	}
	state, err := logtool.ReadRemoteState(dir)
	if err != nil {
		return err
	}
	remedy := "move the consumers past them with kaas groups reset-offsets"
	if gap := plan.Missing[0]; len(plan.Missing) == 1 && gap[0] == plan.LogStart && gap[1] <= state.LocalStart {
		remedy = fmt.Sprintf("give up only them with kaas topics delete-records --before %d", gap[1])
	}
	r.requiref("partition %s: restore the objects of the MISSING offsets and run this command again, or start the brokers and %s", label, remedy)
	return nil
}

func (r *repair) inPartition(t *topic, index int32, work func(vfs.Dir) error) error {
	dir, err := r.openPartition(t, index)
	if err != nil {
		return err
	}
	return errors.Join(work(dir), dir.Close())
}

func withRetries(ctx context.Context, read func(context.Context) error) error {
	for attempt := 1; ; attempt++ {
		bounded, cancel := context.WithTimeout(ctx, storeTimeout)
		err := read(bounded)
		cancel()
		if err == nil || attempt == storeAttempts || retry.Sleep(ctx, retry.Delay(time.Second, time.Minute, attempt)) != nil {
			return err
		}
	}
}
