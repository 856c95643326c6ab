package fitness

import (
	"slices"
	"time"
)

const (
	// memory is how long an episode counts.
	memory = 5 * time.Minute
	// tolerated is how much of that time a recurring fault may take: 2 %.
	tolerated = memory / 50
)

// episodes are the recent occurrences of one kind of fault, the oldest first.
type episodes []episode

type episode struct {
	began, ended time.Time
	length       time.Duration // as measured, which leaves out pauses of this process
}

// note records that the episode that began at that time has lasted until now.
func (e *episodes) note(began time.Time, length time.Duration) {
	*e = slices.DeleteFunc(*e, func(p episode) bool { return p.began.Equal(began) || time.Since(p.ended) >= memory })
	*e = append(*e, episode{began, time.Now(), length})
}

func (e episodes) recent() bool { return len(e) > 0 && time.Since(e[len(e)-1].ended) < memory }

// recurring sums the episodes within memory, except the longest: a single outage is over when it
// ends.
func (e episodes) recurring() time.Duration {
	var sum, longest time.Duration
	for _, p := range e {
		length := max(0, min(p.length, memory-time.Since(p.ended)))
		sum, longest = sum+length, max(longest, length)
	}
	return sum - longest
}

// samples are the last seven measurements, the oldest first.
type samples []time.Duration

func (s *samples) add(d time.Duration) { *s = append((*s)[max(0, len(*s)-6):], d) }

// median is 0 until there are as many samples as it takes to change one. Otherwise a new broker would
// report a slowdown of the file server long before the others, and be blamed for it.
func (s samples) median() time.Duration {
	if len(s) < 4 {
		return 0
	}
	return slices.Sorted(slices.Values(s))[(len(s)-1)/2]
}
