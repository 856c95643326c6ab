package metastore

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// limitDelay is how long a changed byte limit purges nothing. Sizes arrive with heartbeats, so at
// first the live topics may seem to fit a limit that they exceed.
const limitDelay = 3 * time.Second

// Usage is what the store needs of the byte limits of prefixes.
type Usage interface {
	// Size is what a live or soft-deleted topic stores. complete is false if a part is unknown.
	Size(topic *assignment.Topic) (bytes int64, complete bool)
	// Check returns an error if a topic's prefix has reached its limit.
	Check(topic string) error
}

// ApplyLimits has Run purge the soft-deleted topics that exceed a limit now. It does not block.
func (s *Store) ApplyLimits() { s.notify() }

// seenLimit is the byte limit of a prefix, and the time from which it may purge topics.
type seenLimit struct {
	maxBytes int64
	from     time.Time
}

// observeLimits notes the byte limits that have changed, and returns the time until the next one
// may purge topics.
func (s *Store) observeLimits(a *assignment.Assignment, now time.Time) time.Duration {
	if s.options.TopicLimit == nil {
		return clearedAge
	}
	next, seen := clearedAge, map[string]seenLimit{}
	for _, t := range a.Topics() {
		limit := s.limitOf(t.Name)
		if limit.MaxBytes <= 0 {
			continue
		}
		known := s.byteLimits[limit.Prefix]
		if known.maxBytes != limit.MaxBytes {
			known = seenLimit{limit.MaxBytes, now.Add(limitDelay)}
		}
		seen[limit.Prefix] = known
		if known.from.After(now) {
			next = min(next, known.from.Sub(now))
		}
	}
	s.byteLimits = seen
	return next
}

// prefixUsage adds up the live and soft-deleted topics of one prefix.
type prefixUsage struct {
	limit declare.TopicLimit

	livePartitions, deletedPartitions int
	bytes, purgeableBytes             int64
	partial                           bool              // some sizes are unknown, or older than the limit
	first                             *assignment.Topic // the purgeable topic with the least time left
}

// firstOverLimit returns a soft-deleted topic that its prefix has no room for, or nil.
func (s *Store) firstOverLimit(a *assignment.Assignment, now time.Time) *assignment.Topic {
	if s.options.TopicLimit == nil || !slices.ContainsFunc(a.NotLive(), isPurgeable) {
		return nil
	}
	var u prefixUsage
	for _, t := range a.Topics() { // by name, so those of a prefix are adjacent
		if limit := s.limitOf(t.Name); limit.Prefix != u.limit.Prefix {
			if u.mustPurge() {
				break
			}
			seen := s.byteLimits[limit.Prefix]
			u = prefixUsage{limit: limit, partial: seen.maxBytes != limit.MaxBytes || seen.from.After(now)}
		}
		if u.limit.Prefix != "" {
			s.addUsage(&u, t, now)
		}
	}
	if u.mustPurge() {
		return u.first
	}
	return nil
}

func (s *Store) addUsage(u *prefixUsage, t *assignment.Topic, now time.Time) {
	switch t.State {
	case assignment.Live:
		u.livePartitions += len(t.Partitions)
	case assignment.SoftDeleted:
		u.deletedPartitions += len(t.Partitions)
	default:
		return
	}
	var bytes int64
	if u.limit.MaxBytes > 0 && s.options.Usage != nil {
		var complete bool
		bytes, complete = s.options.Usage.Size(t)
		u.bytes, u.partial = u.bytes+bytes, u.partial || !complete
	}
	if !isPurgeable(t) {
		return
	}
	u.purgeableBytes += bytes
	if u.first == nil || s.countdownOf(t, now).timeLeft(now) < s.countdownOf(u.first, now).timeLeft(now) {
		u.first = t
	}
}

// mustPurge is false for a limit that the live topics exceed by themselves. So a limit that is
// mistyped far too low purges nothing.
func (u *prefixUsage) mustPurge() bool {
	maxBytes, maxPartitions := u.limit.MaxBytes, u.limit.MaxPartitions
	forBytes := !u.partial && u.bytes >= maxBytes && u.bytes-u.purgeableBytes < maxBytes
	forPartitions := maxPartitions > 0 && u.deletedPartitions > maxPartitions && u.livePartitions <= maxPartitions
	return u.first != nil && (forBytes || forPartitions)
}
