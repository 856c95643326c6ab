package clock

import (
	"sync"
	"time"
)

// JumpDelay is how long a forward jump of the wall clock must last before a Clock accepts it. That
// gives an operator or a time server time to correct the clock before data is deleted.
const JumpDelay = time.Hour

// tolerance is what a time server may step by; it is believed at once.
const tolerance = time.Minute

// Clock provides the time for decisions about expiry. Create one with New. It is safe for
// concurrent use.
type Clock struct {
	wall func() time.Time

	mu      sync.Mutex
	trusted time.Time // the time of day that was last believed
	at      time.Time // when that was; durations from here are monotonic
	ahead   time.Time // since when the time of day is ahead of what has passed since then; zero while it is not
}

// New returns a Clock that starts at the wall clock's time. wall is time.Now or a test's
// replacement; its monotonic reading is ignored.
func New(wall func() time.Time) *Clock {
	return &Clock{wall: wall, trusted: wall().Round(0), at: time.Now()}
}

// Resume is like New, for a process that knows a correct time from before its start. A wall clock
// that is ahead of that time counts as having just jumped.
func Resume(trusted time.Time, wall func() time.Time) *Clock {
	c := &Clock{wall: wall, trusted: trusted.Round(0), at: time.Now()}
	c.Now()
	return c
}

// Wall returns the wall clock's time, for timestamps.
func (c *Clock) Wall() time.Time { return c.wall() }

// Now returns a time that is never ahead of the wall clock. After a forward jump, it continues from
// the time before the jump until JumpDelay has passed since it first saw the jump.
func (c *Clock) Now() time.Time {
	now, wall := time.Now(), c.wall().Round(0)
	c.mu.Lock()
	defer c.mu.Unlock()
	expected := c.trusted.Add(now.Sub(c.at))
	leapt := wall.Sub(expected) > tolerance
	switch {
	case leapt && c.ahead.IsZero():
		c.ahead = now
		return expected
	case leapt && now.Sub(c.ahead) < JumpDelay:
		return expected
	}
	c.trusted, c.at, c.ahead = wall, now, time.Time{}
	return wall
}
