package groupconfig

import (
	"strconv"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

// Share is what applies to one share group: its own settings over the broker's.
type Share struct {
	SessionTimeout, HeartbeatInterval, LockDuration time.Duration
	DeliveryLimit, MaxLocks                         int
	ReadCommitted, RenewEnabled                     bool
	OffsetReset                                     OffsetReset
	DeadLetters                                     DeadLetters
}

// DeadLetters says what becomes of the records that a share group gives up on (KIP-1191).
type DeadLetters struct {
	Topic       string // empty: they are dropped
	CopyRecords bool
	// Prefix and Create are the broker's settings for that topic.
	Prefix string
	Create bool
}

// Share is Of for a share group.
func (r *Resolver) Share(group string) Share {
	d := r.defaults()
	own := d.own(group)
	return Share{
		SessionTimeout:    duration(own[keyShareSessionTimeout], d.shares.SessionTimeout),
		HeartbeatInterval: duration(own[keyShareHeartbeatInterval], d.shares.HeartbeatInterval),
		LockDuration:      duration(own[keyLockDuration], d.shares.LockDuration),
		DeliveryLimit:     count(own[keyDeliveryLimit], d.shares.DeliveryLimit),
		MaxLocks:          count(own[keyMaxLocks], d.shares.MaxLocks),
		ReadCommitted:     own[keyIsolationLevel] == "read_committed",
		RenewEnabled:      own[keyRenewEnable] != "false",
		OffsetReset:       OffsetReset(own[keyOffsetReset]),
		DeadLetters: DeadLetters{
			Topic: own[DeadLetterTopic], CopyRecords: own[DeadLetterCopy] == "true",
			Prefix: d.shares.DeadLetterPrefix, Create: d.shares.CreateDeadLetterTopics,
		},
	}
}

func count(text string, bounds config.BoundedCount) int {
	if text == "" {
		return bounds.Default // Atoi would allocate its error
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		return bounds.Default
	}
	return min(max(n, bounds.Min), bounds.Max)
}

// OffsetReset is a value of share.auto.offset.reset. Empty means latest.
type OffsetReset string

// The timestamps with which ListOffsets asks for the bounds of a log.
const (
	Latest   int64 = -1
	Earliest int64 = -2
)

// Timestamp returns where a new share-partition starts: Latest, Earliest, or a time in milliseconds
// since 1970.
func (r OffsetReset) Timestamp(now time.Time) int64 {
	parts := offsetResets().FindStringSubmatch(string(r))
	switch {
	case r == "earliest":
		return Earliest
	case r == "latest" || parts == nil:
		return Latest
	}
	at := float64(now.UnixMilli()) // a valid duration can overflow an integer
	for i, unit := range [...]time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		n, _ := strconv.ParseFloat(strings.Replace(parts[i+1], ",", ".", 1), 64) // 0 for a missing unit
		at -= n * float64(unit.Milliseconds())
	}
	return int64(max(at, 0))
}
