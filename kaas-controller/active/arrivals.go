package active

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// arrivalsEvery is the interval between two calls of Options.Arrived.
const arrivalsEvery = time.Second

// arrivals returns, for Options.Arrived, the partitions that a broker last reported to lead in a
// newer location than the assignment has. Such a report proves a move to another volume, because no
// broker can lead a partition in a location before the move there is complete.
//
// If several brokers report a partition, the highest copy number counts, even if its broker has
// failed since. A lower number comes from a replaced leader that has not noticed yet.
//
// After a call that has found any, arrivals returns nil for arrivalsEvery. The caller holds o.mu.
func (o *Controller) arrivals(a *assignment.Assignment, now time.Time) []Led {
	if now.Before(o.loop.arrivalsAt) {
		return nil
	}
	newest := map[Key]Led{}
	for _, b := range o.brokers {
		for _, led := range b.said.Led {
			if led.Location.Copy > newest[led.Key].Location.Copy && led.Location.Copy > recordedCopy(a, led.Key) {
				newest[led.Key] = led
			}
		}
	}
	o.loop.arrivalsAt = time.Time{}
	if len(newest) > 0 {
		// Options.Arrived may fail to record them, so Run looks again even if nothing changes.
		o.loop.arrivalsAt = now.Add(arrivalsEvery)
	}
	return slices.SortedFunc(maps.Values(newest), compareLed)
}

// recordedCopy returns a partition's copy number in the assignment. For a partition that is unknown
// or being deleted it returns the maximum, so that no report counts as an arrival.
func recordedCopy(a *assignment.Assignment, key Key) int32 {
	t, found := a.Topic(key.Topic)
	if !found || t.State == assignment.Deleting || key.Partition < 0 || int(key.Partition) >= len(t.Partitions) {
		return math.MaxInt32
	}
	return t.Partitions[key.Partition].Copy
}
