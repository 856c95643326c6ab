package ownership

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// storeFindingTimeout limits storeFinding, which may have to wait for a snapshot or a move of the
// partition.
const storeFindingTimeout = 5 * time.Second

// ErrRepairing means that a repair of the partition is under way.
var ErrRepairing = errors.New("a repair of the partition is under way")

// Repair reads the whole log of a partition that is assigned to this broker, while it is served. If
// the log is damaged and this is no dry run, one takeover with storage.TakeOptions.Repair replaces
// the leadership. The end of ctx stops the reading, but nothing after it.
//
// These are the steps. A dry run ends after the second, in which it only lists the transactions.
//
//  1. planRepair finds the damage, and storeFinding stores it for later leaders. From then on
//     (notePlannedLoss), transactions that may lose records cannot commit, even after a dry run.
//  2. Options.FenceTransactions aborts the open transactions that may lose records, so that none of
//     them commits with a part missing.
//  3. rewriteSlot has the coordinator append a slot's state, which it still has in memory.
//  4. takeToRepair takes the partition over, and so replaces the damaged files. It repeats the
//     second step before that, because the log may have lost more since the first.
//
// Errors: ErrElsewhere, ErrUnknownPartition for a slot that does not exist, ErrRepairing, and those
// of storage.Engine.Take.
func (m *Manager) Repair(ctx context.Context, k assignment.Key, dryRun bool) (adminapi.RepairReport, error) {
	e, err := m.beginRepair(k)
	if err != nil {
		return adminapi.RepairReport{}, err
	}
	defer m.endRepair(e)
	report, err := m.planRepair(ctx, e, dryRun)
	ctx, cancel := m.untilShutdown(context.WithoutCancel(ctx))
	defer cancel()
	m.storeFinding(ctx, e, report.Repair)
	if fence := m.options.FenceTransactions; err == nil && fence != nil {
		m.notePlannedLoss(e, report.Repair)
		// No transaction is aborted for a repair that will be refused for lack of space.
		onlyList := dryRun || report.MissingBytes > 0
		report.Unfinished, err = fence(ctx, k, m.withOpenTransactions(e, report.Repair), onlyList)
	}
	if err != nil || dryRun {
		return report, err
	}
	if len(report.Findings) == 0 && !m.reportsDamage(e) {
		return report, nil // there is nothing to repair
	}
	if report.MissingBytes > 0 {
		return adminapi.RepairReport{}, fmt.Errorf("%w: the repair needs %s more free space on volume %s",
			storage.ErrStorageFull, display.Bytes(report.MissingBytes), report.Volume)
	}
	if err := m.rewriteSlot(ctx, e); err != nil {
		return adminapi.RepairReport{}, err
	}
	p, err := m.takeToRepair(ctx, e, &repairOrder{plan: new(report.Repair), before: m.fenceAgain(k, &report)})
	if err != nil {
		m.options.Logger.Error().Ctx(ctx).Err(err).Str("partition", e.label).Msg("partition could not be repaired")
		return adminapi.RepairReport{}, err
	}
	planned := report.Findings
	report.Repair = *p.Repaired()
	if len(report.Findings) == 0 {
		report.Findings = planned // the rewrite or the handover has removed the damage
	} else if slices.Contains(planned, lostFinding()) {
		// The engine has seen only the empty directory that has replaced the lost one. Its first
		// finding, the missing manifest, gives way to the real cause.
		report.Findings = slices.Concat(planned, report.Findings[1:])
	}
	report.Done = len(report.Findings) > 0
	if report.Done {
		m.options.Logger.Warn().Ctx(ctx).Str("partition", e.label).Interface("repair", report).Msg("partition was repaired")
	}
	return report, nil
}

// untilShutdown returns a context that also ends with the manager.
func (m *Manager) untilShutdown(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(m.ctx, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

// fenceAgain returns storage.TakeOptions.BeforeRepair, which adds to the report's transactions. It
// runs while the partition is offline and still damaged, so none of them can commit first, even if
// this broker dies. A slot needs none: rewriteSlot has saved what it may lose since the plan.
func (m *Manager) fenceAgain(k assignment.Key, report *adminapi.RepairReport) func(context.Context, storage.Repair) error {
	if k.IsSlot() || m.options.FenceTransactions == nil {
		return nil
	}
	return func(ctx context.Context, final storage.Repair) error {
		found, err := m.options.FenceTransactions(ctx, k, final, false)
		for _, t := range found {
			isListed := func(listed adminapi.UnfinishedTransaction) bool { return listed.ProducerID == t.ProducerID }
			if t.Fenced || !slices.ContainsFunc(report.Unfinished, isListed) {
				report.Unfinished = append(report.Unfinished, t)
			}
		}
		return err
	}
}

// storeFinding stores the first finding of a repair plan that concerns lost records or a
// transaction index. Later leaders then report the damage, even if no repair follows. Other
// findings need not be stored: a leader finds a damaged manifest or journal itself, and the other
// indexes have no state.
func (m *Manager) storeFinding(ctx context.Context, e *entry, plan storage.Repair) {
	m.mu.Lock()
	p, led := e.partition, e.led()
	m.mu.Unlock()
	if !led {
		return
	}
	end := lossEnd(p, plan) // It is 0 if no record is lost.
	i := slices.IndexFunc(plan.Findings, func(f storage.Finding) bool {
		return (path.Ext(f.File) == ".log" && end > 0) || path.Ext(f.File) == ".txnindex"
	})
	if i < 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, storeFindingTimeout)
	defer cancel()
	if err := p.ReportDamage(ctx, plan.Findings[i], end); err != nil {
		m.options.Logger.Warn().Ctx(ctx).Err(err).Str("partition", e.label).Msg("damage is not stored yet: a crash would end its report")
	}
}

// rewriteSlot saves the state of a slot that the coordinator serves, before the repair drops it
// from memory. Only the end of ctx and a full volume stop the repair. After any other error, as for
// a slot that is offline or whose leadership ends, the slot is repaired from its files.
func (m *Manager) rewriteSlot(ctx context.Context, e *entry) error {
	if !e.key.IsSlot() || m.options.Slots.Rewrite == nil {
		return nil
	}
	err := m.options.Slots.Rewrite(ctx, int(e.key.Partition))
	if err != nil && (ctx.Err() != nil || errors.Is(err, storage.ErrStorageFull)) {
		return fmt.Errorf("save the coordinator's state: %w", err)
	}
	return nil
}

func (m *Manager) beginRepair(k assignment.Key) (*entry, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.entries[k]
	slots := m.options.Slots
	switch {
	case k.IsSlot() && (slots == nil || k.Partition < 0 || int(k.Partition) >= slots.Count):
		return nil, fmt.Errorf("coordinator partition %d: %w", k.Partition, ErrUnknownPartition)
	case e == nil || !e.wanted:
		return nil, ErrElsewhere
	case e.repairing:
		return nil, ErrRepairing
	}
	e.repairing = true
	m.work.Add(1) // Shutdown is not waiting yet, because it drops all entries first
	return e, nil
}

func (m *Manager) endRepair(e *entry) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e.repairing = false
	m.work.Done()
}

// reportsDamage reports whether Health lists the partition as damaged. The log may be sound by now,
// because retention has removed the damaged segment or an operator has restored it. Only a takeover
// ends the report, so Repair runs one even without findings.
func (m *Manager) reportsDamage(e *entry) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return e.damage().Err != nil
}

// planRepair reads the partition's files, and returns what a repair would do. Unless this is a dry
// run, it also replaces a lost directory with an empty one.
func (m *Manager) planRepair(ctx context.Context, e *entry, dryRun bool) (adminapi.RepairReport, error) {
	ctx, cancel := m.untilShutdown(ctx)
	defer cancel()
	m.mu.Lock()
	at, location := e.place, e.location
	since := m.storedEndsSinceLocked(e)
	var leader *storage.Partition
	if e.led() {
		leader = e.partition
	}
	m.mu.Unlock()
	reached, err := m.options.LogEnds.Lookup(ctx, e.key, since)
	if err != nil {
		return adminapi.RepairReport{}, err
	}
	dir, o, err := openToTake(ctx, e, at, location)
	o.Reached = reached
	setExactEnd(&o, leader)
	lost := false
	if errors.Is(err, errNoDirectory) {
		// The directory is not at its location. It counts as lost only if no other volume can have it.
		err = m.locate(ctx, e.key, at, location, err)
		switch {
		case !errors.Is(err, errLostDirectory): // it may be on another volume, so err is returned
		case dryRun:
			return m.planLost(ctx, location, o)
		default:
			lost = true
			ctx = m.ctx // the repair has begun
			dir, err = m.replaceLost(ctx, e.key, at, location)
		}
	}
	if err != nil {
		return adminapi.RepairReport{}, err
	}
	report := adminapi.RepairReport{Volume: location.Volume, Directory: dir.Path()}
	plan, err := m.options.Engine.PlanRepair(ctx, dir, o)
	if err != nil {
		return adminapi.RepairReport{}, err
	}
	if lost {
		plan.Findings = []storage.Finding{lostFinding()}
	}
	report.Repair = *plan
	return report, nil
}

// setExactEnd tells a repair, or its dry run, where this broker's leadership has the end of the log.
// leader is nil if the partition is offline.
func setExactEnd(o *storage.TakeOptions, leader *storage.Partition) {
	if leader == nil {
		return
	}
	offsets := leader.Offsets()
	end := storage.LogEnd{Epoch: leader.Epoch(), Offset: offsets.HighWatermark, Start: offsets.LogStart}
	if o.Reached.Epoch <= end.Epoch { // otherwise another broker has led the partition since
		o.Reached = end
		o.ReachedIsExact = true
	}
}

// repairOrder makes a takeover a repair.
type repairOrder struct {
	plan   *storage.Repair
	before func(context.Context, storage.Repair) error
	leader *storage.Partition // which is closed before the takeover; nil if the partition is offline
}

// takeToRepair runs the takeover of a repair. That is recorded as the entry's running takeover, so
// that no retry or move fences it. It bypasses the queue, and has no timeout, because it reads the
// whole log.
func (m *Manager) takeToRepair(ctx context.Context, e *entry, order *repairOrder) (*storage.Partition, error) {
	if err := m.lockWhenIdle(ctx, e); err != nil {
		return nil, err
	}
	var serving *storage.Partition
	if e.led() {
		serving = e.partition
		e.failure = ErrRepairing
		e.announceLocked()
	}
	e.state = queuedNowhere
	taking, cancel := context.WithCancel(m.ctx)
	order.leader = serving
	take := m.beginTakeoverLocked(e, cancel, order)
	m.mu.Unlock()
	m.tell()
	m.options.Logger.Info().Ctx(ctx).Str("partition", e.label).Msg("partition is offline for a repair")
	// The leadership is closed first, because the takeover would fence it. A broker without a
	// cluster takes a fence as proof that another process has its data, and stops.
	if serving != nil && serving.Handover(taking) != nil {
		serving.Abandon()
	}
	return take(taking)
}

// lockWhenIdle takes the mutex once the entry has neither a takeover nor a move under way. A move
// is canceled, and tried again after the repair. The mutex is held only if the result is nil.
func (m *Manager) lockWhenIdle(ctx context.Context, e *entry) error {
	for ctx.Err() == nil {
		m.mu.Lock()
		var done <-chan struct{}
		switch {
		case e.gone || !e.wanted:
			m.mu.Unlock()
			return ErrElsewhere
		case e.taking != nil:
			done = e.taking.done
		case e.move.attempt != nil:
			e.move.attempt.cancel()
			done = e.move.attempt.done
		default:
			return nil
		}
		m.mu.Unlock()
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}
