package formatlevel

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Errors of Update.
var (
	// ErrRefused means that nothing was changed.
	ErrRefused = errors.New("the format level cannot be changed")
	// ErrUnfinished means that the change may have begun. If so, it goes on in the background.
	ErrUnfinished = errors.New("the change of the format level is not finished")
	// ErrNotController means that this broker is not the active controller.
	ErrNotController = errors.New("this broker is not the active controller")
)

var errTermEnded = fmt.Errorf("%w, and the next active controller continues it", ErrUnfinished)

// electionTimeout is how long Update waits for a term that is about to begin.
const electionTimeout = 5 * time.Second

// Change is an administrator's request for a level.
type Change struct {
	Level     clusterdir.Level
	Downgrade bool // must be set to lower the level, and unset to raise it
	// Unsafe makes a downgrade delete the share groups and settings, and lock out the consumers, that
	// need a higher level. A safe one is refused while there are any. Neither deletes a mirror.
	Unsafe       bool
	ValidateOnly bool
	// Losses, unless it is nil, gets what an accepted unsafe downgrade deletes.
	Losses *adminapi.Losses
}

type request struct {
	Change
	answer chan acceptance // buffers one element
}

type acceptance struct {
	epoch     int64 // of the format that has the new target
	err       error
	transient bool // the change was refused because a slot did not answer
	losses    adminapi.Losses
}

// Update changes the level, and returns when the change is complete or ctx ends.
func (b *Broker) Update(ctx context.Context, change Change) error {
	c := b.awaitActive(ctx)
	if c == nil {
		return ErrNotController
	}
	accepted := c.submit(ctx, change)
	// A slot's coordinator that has just died is replaced within seconds.
	backoff := retry.Backoff{Initial: firstBackoff, Max: time.Second}
	for accepted.transient && retry.Sleep(ctx, backoff.Next()) == nil {
		next := c.submit(ctx, change)
		if errors.Is(next.err, ErrUnfinished) {
			return fmt.Errorf("%w; at the last attempt, %s", next.err, accepted.err.Error())
		}
		accepted = next
	}
	if change.Losses != nil {
		*change.Losses = accepted.losses
	}
	if accepted.err != nil || change.ValidateOnly {
		return accepted.err
	}
	err := c.await(ctx, change.Level, accepted.epoch)
	// A repetition awaits the same change at the next controller, which cannot report what is deleted already.
	if errors.Is(err, errTermEnded) && accepted.losses.IsEmpty() {
		return ErrNotController
	}
	return err
}

// submit hands a change to the controller's goroutine.
func (c *controller) submit(ctx context.Context, change Change) acceptance {
	r := request{change, make(chan acceptance, 1)}
	select {
	case c.requests <- r:
	case <-c.ended:
		return acceptance{err: fmt.Errorf("%w: the active controller has changed; repeat the request", ErrUnfinished)}
	case <-ctx.Done():
		return acceptance{err: fmt.Errorf("%w: the active controller is busy; repeat the request", ErrUnfinished)}
	}
	select {
	case accepted := <-r.answer:
		return accepted
	case <-ctx.Done():
		return acceptance{err: fmt.Errorf("%w: the active controller is still checking it; repeat the request", ErrUnfinished)}
	}
}

func (b *Broker) awaitActive(ctx context.Context) *controller {
	ctx, cancel := context.WithTimeout(ctx, electionTimeout)
	defer cancel()
	for {
		b.mu.Lock()
		active, activated := b.active, b.activated
		b.mu.Unlock()
		if active != nil {
			return active
		}
		select {
		case <-activated:
		case <-ctx.Done():
			return nil
		}
	}
}

// await waits for the end of the change that began at an epoch.
func (c *controller) await(ctx context.Context, level clusterdir.Level, epoch int64) error {
	for {
		last := c.status()
		current := last.format.Epoch >= epoch && last.format != clusterdir.Format{}
		switch {
		case current && last.format.Target != level:
			return fmt.Errorf("%w: level %d was requested meanwhile", ErrUnfinished, last.format.Target)
		case current && !last.format.Changing():
			return nil
		}
		select {
		case <-last.next:
		case <-c.ended:
			return errTermEnded
		case <-ctx.Done():
			if last.failure == nil {
				return fmt.Errorf("%w, and continues in the background", ErrUnfinished)
			}
			// Only the text: the cause must not choose the client's error code.
			return fmt.Errorf("%w, and continues in the background: %s", ErrUnfinished, last.failure.Error())
		}
	}
}

func (c *controller) accept(ctx context.Context, r request) acceptance {
	if err := c.load(); err != nil {
		return acceptance{err: err}
	}
	if err := c.validate(ctx, r.Change); err != nil {
		return acceptance{err: fmt.Errorf("%w: %s", ErrRefused, err.Error()), transient: errors.Is(err, errSlotUnavailable)}
	}
	var accepted acceptance
	if r.Unsafe && r.Losses != nil {
		accepted.losses = c.losses(ctx, r.Level)
	}
	if !r.ValidateOnly {
		accepted.err = c.retarget(ctx, r.Change)
		accepted.epoch = c.format.Epoch
	}
	return accepted
}

func (c *controller) validate(ctx context.Context, change Change) error {
	switch present := finalized(c.format); {
	case change.Level < clusterdir.BaseLevel || change.Level > formats.MaxLevel:
		return fmt.Errorf("the active controller supports levels %d to %d", clusterdir.BaseLevel, formats.MaxLevel)
	case change.Level < present && !change.Downgrade:
		return fmt.Errorf("it is %d, and only a downgrade lowers it", present)
	case change.Level > present && change.Downgrade:
		return fmt.Errorf("it is %d, and only an upgrade raises it", present)
	}
	return c.feasible(ctx, change)
}

// feasible checks what can be known before a change begins.
func (c *controller) feasible(ctx context.Context, change Change) error {
	level := change.Level
	if level == c.format.Target {
		return nil
	}
	brokers := c.survey(ctx)
	if err := brokers.agree(level); err != nil {
		return err
	}
	if level > c.format.Target {
		return brokers.support(level)
	}
	if c.format.Level <= level {
		return nil // a raise that is stuck can always be called off
	}
	if c.disablesMirrors(level) {
		if err := c.checkTieringUnused(ctx); err != nil {
			return err
		}
		if err := checkNoMirrors(c.term.Policies.Current(), c.term.Ledger.Current()); err != nil {
			return err
		}
	}
	if level < clusterdir.JournalLevel {
		if _, err := c.store.All(); err != nil {
			return err
		}
	}
	if dropsSlotRecords(c.format.Level, level) && !change.Unsafe {
		return c.checkUnused(ctx, level)
	}
	return nil
}

// retarget begins a change, turns the one under way around, or makes it unsafe.
func (c *controller) retarget(ctx context.Context, change Change) error {
	level := change.Level
	unsafe := change.Unsafe && level < c.format.Ceiling
	if level == c.format.Target && (c.format.Unsafe || !unsafe) {
		return nil
	}
	next := clusterdir.Format{Level: min(c.format.Level, level), Target: level, Ceiling: max(c.format.Ceiling, level), Unsafe: unsafe}
	if c.disablesMirrors(level) {
		return c.writeUnlessMirrored(ctx, next)
	}
	return c.write(next)
}

// followSetting begins the change that this broker's settings ask for.
func (c *controller) followSetting(ctx context.Context) error {
	level := c.broker.options.Configured
	if level == 0 {
		return nil
	}
	if err := c.feasible(ctx, Change{Level: level}); err != nil {
		return fmt.Errorf("the setting %s=%d is not applied yet: %w", Feature, level, err)
	}
	return c.retarget(ctx, Change{Level: level})
}
