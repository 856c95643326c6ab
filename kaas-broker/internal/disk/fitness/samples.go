package fitness

import (
	"slices"
	"time"
)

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
