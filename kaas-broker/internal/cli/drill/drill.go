package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// Plan says what a drill does to the cluster.
type Plan struct {
	Faults []Fault
	// RecoveryTimeout bounds a fault, and the wait for a healthy cluster after it.
	RecoveryTimeout time.Duration
	// DryRun only lists the rounds.
	DryRun bool
}

var errNothingMoved = errors.New("no partition has moved, so the fault has tested nothing")

// drill is a session with faults.
type drill struct {
	*session
	Plan

	report     Report
	controller int32
}

// Run injects each fault into each broker in turn. It ends after the first round that does not pass,
// because further faults could only harm the cluster.
func Run(ctx context.Context, o Options, plan Plan) Report {
	d := &drill{Plan: plan, report: newReport()}
	var err error
	if d.session, err = open(ctx, o); err == nil {
		defer d.close(ctx)
		err = d.run(ctx)
	}
	d.report.conclude(unlessInterrupted(ctx, err))
	if plan.DryRun && err == nil {
		d.report.Verdict = Planned
	}
	return d.report
}

// unlessInterrupted replaces the error that an interrupt has caused.
func unlessInterrupted(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted")
	}
	return err
}

func (d *drill) run(ctx context.Context) error {
	if err := d.prepare(ctx); err != nil {
		return err
	}
	for _, fault := range d.Faults {
		for victim := range d.victims {
			if err := d.play(ctx, fault, victim); err != nil || len(d.report.Violations) > 0 {
				return err
			}
		}
	}
	return nil
}

func (d *drill) prepare(ctx context.Context) error {
	var status admin.Status
	err := d.await(ctx, d.Timeout, "waiting for a healthy cluster", func(ctx context.Context) (err error) {
		status, err = d.healthyStatus(ctx)
		return err
	})
	if err != nil {
		return err
	}
	d.controller = status.Controller
	if err := d.choose(ctx, &status); err != nil || d.DryRun {
		return err
	}
	// The rate is the same for any number of brokers, because each check reads all records.
	interval := time.Duration(max(len(d.brokers), 3)) * 15 * time.Millisecond
	if err := d.start(ctx, interval, func(*workload, operation, time.Duration) {}); err != nil {
		return err
	}
	d.controller, err = d.awaitRecovery(ctx, d.RecoveryTimeout)
	return err
}

// victims yields the active controller last, so that the other brokers fail without an election. If
// that role has moved to an earlier victim, it yields that broker again.
func (d *drill) victims(yield func(admin.BrokerStatus) bool) {
	isController := func(b admin.BrokerStatus) bool { return b.ID == d.controller }
	controllerFailed := false
	for remaining := slices.Clone(d.brokers); len(remaining) > 0; {
		i := max(0, slices.IndexFunc(remaining, func(b admin.BrokerStatus) bool { return !isController(b) }))
		controllerFailed = controllerFailed || isController(remaining[i])
		if !yield(remaining[i]) {
			return
		}
		remaining = slices.Delete(remaining, i, i+1)
	}
	if i := slices.IndexFunc(d.brokers, isController); i >= 0 && !controllerFailed {
		yield(d.brokers[i])
	}
}

// play runs one round, and adds it to the report.
func (d *drill) play(ctx context.Context, fault Fault, victim admin.BrokerStatus) error {
	host, _, _ := net.SplitHostPort(victim.Address) // the status has joined them
	round := Round{Fault: fault.name, Broker: victim.ID, Host: host, Controller: victim.ID == d.controller}
	defer func() { d.report.Rounds = append(d.report.Rounds, round) }()
	if d.DryRun {
		return nil
	}
	d.Notice(fmt.Sprintf("round %d, broker %d: %s", len(d.report.Rounds)+1, victim.ID, fault.name))
	for _, w := range d.workloads {
		w.progress.takePause()
	}
	var err error
	round.Moved, err = d.disturb(ctx, fault, victim)
	// The logs can show a violation even if the fault has failed, or the broker has not returned.
	found, unread := d.checkAll(ctx)
	round.Counts, round.Checked = found.Counts, unread == nil
	for _, w := range d.workloads {
		round.Acknowledged += w.history.takeAcknowledged()
		round.PauseMillis = max(round.PauseMillis, w.progress.takePause().Milliseconds())
	}
	d.report.Violations = append(d.report.Violations, found.messages...)
	if err = cmp.Or(err, unread); err != nil {
		return fmt.Errorf("broker %d: %w", victim.ID, err)
	}
	return nil
}

// disturb injects a fault under load, and waits for the failover and the recovery.
func (d *drill) disturb(ctx context.Context, fault Fault, victim admin.BrokerStatus) (moved int, _ error) {
	var before layout
	pinned, err := d.pin(ctx, victim.ID)
	defer pinned.stop()
	if err != nil {
		return 0, err
	}
	err = d.await(ctx, d.RecoveryTimeout, "writing to the broker", func(ctx context.Context) (err error) {
		if err = cmp.Or(d.returnLeaders(ctx), pinned.warm()); err == nil {
			before, err = d.layout(ctx)
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	if err := d.inject(ctx, fault, victim); err != nil {
		return 0, fmt.Errorf("the fault has failed: %w", err)
	}
	count := func(ctx context.Context) error {
		after, err := d.layout(ctx)
		if moved = max(moved, before.moved(victim.ID, after)); err == nil && moved == 0 {
			return errNothingMoved
		}
		return err
	}
	// A broker without a successor gets its new epochs only when it has restarted.
	if err := d.await(ctx, d.Timeout, "waiting for a failover", count); ctx.Err() != nil {
		return moved, err
	}
	if d.controller, err = d.awaitRecovery(ctx, d.RecoveryTimeout); err != nil {
		return moved, err
	}
	if err := count(ctx); moved == 0 {
		return 0, err
	}
	return moved, nil
}

func (d *drill) inject(ctx context.Context, fault Fault, victim admin.BrokerStatus) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	d.Activity("running the fault")
	defer context.AfterFunc(ctx, func() { d.Notice("interrupted; the fault ends first, so that the broker recovers") })()
	injecting, cancel := context.WithTimeout(context.WithoutCancel(ctx), d.RecoveryTimeout)
	defer cancel()
	return fault.inject(injecting, d.session, victim)
}

// checkAll does not wait for the logs of a damaged topic.
func (d *drill) checkAll(ctx context.Context) (found findings, unread error) {
	if found = d.damage(ctx); found.Damaged > 0 {
		return found, errDamaged
	}
	for _, w := range d.workloads {
		more, err := d.check(ctx, w)
		found.add(more)
		unread = cmp.Or(unread, err)
	}
	if unread != nil { // a broker may have found damage only when it was read
		found.add(d.damage(ctx))
	}
	return found, unread
}
