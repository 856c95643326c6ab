package group

import (
	"cmp"
	"math"
	"time"
)

// Config holds the broker's settings for groups. A maximum of 0 means that of DefaultConfig.
type Config struct {
	MinSessionTimeout     time.Duration // [group.min.session.timeout.ms]
	MaxSessionTimeout     time.Duration // [group.max.session.timeout.ms]
	MaxSize               int           // members of a group [group.max.size]
	InitialRebalanceDelay time.Duration // the wait for more members after the first [group.initial.rebalance.delay.ms]
	Room                  *Room         // memory for the members of all groups; nil: no limit
}

// DefaultConfig returns Kafka 3.7's defaults.
func DefaultConfig() Config {
	return Config{
		MinSessionTimeout:     6 * time.Second,
		MaxSessionTimeout:     30 * time.Minute,
		MaxSize:               math.MaxInt32,
		InitialRebalanceDelay: 3 * time.Second,
	}
}

func (c Config) withDefaults() Config {
	d := DefaultConfig()
	c.MaxSessionTimeout, c.MaxSize = cmp.Or(c.MaxSessionTimeout, d.MaxSessionTimeout), cmp.Or(c.MaxSize, d.MaxSize)
	return c
}

// CheckSessionTimeout returns ErrSessionTimeout outside the bounds. Kafka asks this before it makes
// a group.
func (c Config) CheckSessionTimeout(timeout time.Duration) error {
	if timeout < c.MinSessionTimeout || timeout > c.withDefaults().MaxSessionTimeout {
		return ErrSessionTimeout
	}
	return nil
}

// newMemberTimeout is how long a new member may wait in its first join. It has no id yet and cannot
// send heartbeats, and clients that gave up must not fill the group for good.
const newMemberTimeout = 5 * time.Minute
