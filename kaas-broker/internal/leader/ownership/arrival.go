package ownership

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// arrivalRetry is the time between two attempts to have moves recorded.
const arrivalRetry = time.Second

// tellArrivals runs until ctx ends. It passes the new location of each moved partition to
// Options.Arrived, and repeats that until the catalog shows the location. Until then, each new leader
// opens the old directory first, and is redirected. Without Options.Arrived, the controller learns
// the location from this broker's reports.
func (m *Manager) tellArrivals(ctx context.Context) {
	if m.options.Arrived == nil {
		return
	}
	failures := 0 // in a row; only the first is logged
	for {
		var again <-chan time.Time // stays nil if every location is recorded
		for _, led := range m.unrecorded() {
			again = time.After(arrivalRetry)
			err := m.options.Arrived(ctx, led)
			if err == nil || ctx.Err() != nil {
				failures = 0
				continue
			}
			failures++
			if failures == 1 {
				m.options.Logger.Warn().Ctx(ctx).Err(err).Stringer("topic", led.Topic).Int32("partition", led.Partition).
					Str("volume", led.Location.Volume).Msg("the new volume of a partition could not be recorded, which is tried again; its data is safe")
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-m.moved: // a leadership has begun in a location that the catalog lacks
		case <-again:
		}
	}
}

// unrecorded lists the led partitions whose new location is not in the catalog yet.
func (m *Manager) unrecorded() []active.Led {
	m.mu.Lock()
	defer m.mu.Unlock()
	var led []active.Led
	for _, e := range m.reviewLocked() {
		if e.isUnrecorded() {
			led = append(led, e.asLed())
		}
	}
	return led
}

// isUnrecorded reports whether the partition is led in a newer location than the catalog has.
func (e *entry) isUnrecorded() bool {
	return e.led() && e.leadership.location.Copy > e.place.location().Copy
}

// wake sends to a channel with a buffer of one, unless it has been woken already.
func wake(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}
