package coordinator

import (
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// retryInterval is the backoff after a timeout or a lookup that could not be stored or answered.
const retryInterval = time.Second

// eventMachine is a *consumergroup.Machine or a *streamsgroup.Machine.
type eventMachine interface {
	// The current event.
	Changes() ([]slot.Record, error)
	Reason() string
	HasGrown() bool
	Commit()
	Rollback()

	State() group.State
	Size() int
	Epoch() int32
	MemoryBytes() int64
	Tombstones() []slot.Record
	Unconfirmed() []uuid.UUID
	Deadline() time.Time

	// The rules for offsets.
	Subscribes(topic string) bool
	EmptySince() time.Time
	UsesEpochs(memberID string) bool
	CheckFetch(who group.Identity) error
}

// drivenGroup is the group that embeds a groupDriver, and gets the events that no request causes.
type drivenGroup interface {
	enabled() bool
	expireMembers() error
	topicsDeleted(ids []uuid.UUID)
}

// groupDriver is the common part of consumer groups and streams groups. It stores each event of
// their machine, runs the timer and starts lookups.
type groupDriver struct {
	led     *leadership
	id      string
	events  eventMachine
	owner   drivenGroup
	counted int64 // bytes in the memory budget of all groups
	closed  bool
	timer   groupTimer

	confirming lookup
	confirmed  bool // no topic is left to confirm
}

// endEvent ends the machine's current event, which has returned refusal. It appends the event's
// changes as one batch, after others. With an error the group is as it was before the event.
//
// The batch is atomic, and replaying it again changes nothing. Only the slot's owner appends, and a
// replaced owner's append never becomes durable. A member id or group id may be used again: removal
// leaves no key behind.
func (g *groupDriver) endEvent(refusal error, others ...slot.Record) (err error) {
	if err = refusal; err == nil {
		err = g.store(others)
	}
	if err != nil {
		g.events.Rollback()
		return err
	}
	if reason := g.events.Reason(); reason != "" {
		g.led.log.Info().Str("group", g.id).Int32("epoch", g.events.Epoch()).Int("members", g.size()).Str("reason", reason).
			Msg("group epoch raised")
	}
	g.events.Commit()
	g.track()
	return nil
}

func (g *groupDriver) store(others []slot.Record) error {
	if g.events.HasGrown() && !g.led.config.Room.Has(g.events.MemoryBytes()-g.counted) {
		return consumergroup.Refuse(group.ErrNotAvailable, "The coordinator is short of memory for members.")
	}
	records, err := g.events.Changes()
	if err != nil || len(records) == 0 {
		return err
	}
	if _, err := g.led.slot.Append(append(others, records...)...); err != nil {
		return appendError(err)
	}
	return nil
}

// track brings the memory budget and the timer up to date with the machine.
func (g *groupDriver) track() {
	g.count(g.events.MemoryBytes())
	g.arm(g.events.Deadline())
}

func (g *groupDriver) count(bytes int64) {
	if bytes != g.counted {
		g.led.config.Room.Take(bytes - g.counted)
		g.counted = bytes
	}
}

// arm makes the timer fire no later than at; zero means never.
func (g *groupDriver) arm(at time.Time) {
	if !g.closed {
		g.timer.set(g.led, at, g)
	}
}

// expire runs even while the protocol is disabled, so that a group ends without its members' help.
func (g *groupDriver) expire() {
	if err := g.owner.expireMembers(); err != nil {
		if !isGone(err) {
			g.led.log.Warn().Err(err).Str("group", g.id).Msg("expired members could not be removed")
		}
		g.arm(time.Now().Add(retryInterval))
	}
}

func (g *groupDriver) state() group.State { return g.events.State() }
func (g *groupDriver) size() int          { return g.events.Size() }
func (g *groupDriver) isVacant() bool     { return g.size() == 0 }

func (g *groupDriver) usesEpochs(memberID string) bool     { return g.events.UsesEpochs(memberID) }
func (g *groupDriver) checkFetch(who group.Identity) error { return g.events.CheckFetch(who) }

func (g *groupDriver) mayDelete(topic string) error {
	if g.events.Subscribes(topic) {
		return ErrSubscribed
	}
	return nil
}

func (g *groupDriver) use() offset.Use {
	if g.size() == 0 {
		return offset.Use{EmptySince: g.events.EmptySince()}
	}
	return offset.Use{Subscribed: g.events.Subscribes}
}

func (g *groupDriver) tombstones() []slot.Record { return g.events.Tombstones() }

func (g *groupDriver) close(error) {
	g.closed = true
	g.timer.stop(g.led)
	g.count(0)
}
