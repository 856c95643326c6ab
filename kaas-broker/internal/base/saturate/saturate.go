// Package saturate converts the numbers of settings, flags and requests without overflow.
package saturate

import (
	"math"
	"time"
)

// Duration returns count units. What is too long for a duration becomes the longest one with whole
// units, about 292 years, and keeps its sign.
func Duration(count int64, unit time.Duration) time.Duration {
	most := math.MaxInt64 / int64(unit)
	return time.Duration(min(max(count, -most), most)) * unit
}
