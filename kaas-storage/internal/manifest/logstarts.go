package manifest

import (
	"slices"
	"time"
)

// A remote segment can be kept for a delay (storage.RemoteOptions.DeleteDelay) after the log start
// has passed it, so that a restored backup of the volume still finds its segments. To delete
// segments, the leader must then know where the log start was a delay ago. So the manifest has a
// short history of the log start, RemoteState.LogStarts.
//
// The history may err in only one direction: it may say that the log start reached an offset later
// than it did, but never earlier. Objects are then deleted late, and never early. Dropping an entry
// errs in that direction, because its offsets then wait for the next entry. That is how the history
// stays short: time is divided into steps, and only the last entry of each step is kept. An object
// is thus kept up to about one step longer than the delay.

const (
	// maxLogStarts bounds the entries of the history.
	maxLogStarts = 32
	// stepsPerDelay is the number of steps in a delay. It leaves room for two more entries: the
	// newest that is older than the delay, and the one of the current step.
	stepsPerDelay = maxLogStarts - 2
)

// PastLogStart says that the log start had reached an offset by a time.
type PastLogStart struct {
	Offset int64 `json:"offset"`
	Time   int64 `json:"time"` // ms since 1970
}

// DelayedStart returns an offset that the log start had reached a delay ago. Without a history that
// is 0, so a lost history keeps objects longer.
func (v TierView) DelayedStart(delay time.Duration, now time.Time) int64 {
	if delay <= 0 {
		return v.LogStart
	}
	if n := v.expiredLogStarts(delay, now); n > 0 {
		return min(v.LogStarts[n-1].Offset, v.LogStart)
	}
	return 0
}

// expiredLogStarts counts the entries that are at least delay old. They are the first ones.
func (v TierView) expiredLogStarts(delay time.Duration, now time.Time) (n int) {
	for n < len(v.LogStarts) && now.UnixMilli()-v.LogStarts[n].Time >= delay.Milliseconds() {
		n++
	}
	return n
}

// LogStartRecorded reports whether the history has the current log start.
func (v TierView) LogStartRecorded() bool {
	if len(v.LogStarts) == 0 {
		return v.LogStart == 0
	}
	return v.LogStarts[len(v.LogStarts)-1].Offset >= v.LogStart
}

// RecordLogStart adds the current log start to the history. earlier and later are the readings of
// two clocks, those of the process and of the file system, one of which may be wrong. The new entry
// gets the later time, and old entries age by the earlier one, so that a wrong clock cannot shorten
// the delay.
func (v *TierView) RecordLogStart(delay time.Duration, earlier, later time.Time) {
	if delay <= 0 {
		v.LogStarts = nil
		return
	}
	if v.LogStartRecorded() {
		return
	}
	// Of the expired entries, DelayedStart needs only the newest. Other views share the slice.
	needed := max(v.expiredLogStarts(delay, earlier)-1, 0)
	history := slices.Clone(v.LogStarts[needed:])
	entry := PastLogStart{Offset: v.LogStart, Time: later.UnixMilli()}
	if last := len(history) - 1; last >= 0 {
		entry.Time = max(entry.Time, history[last].Time) // the times ascend even if the clock goes back
		step := delay.Milliseconds()/stepsPerDelay + 1   // in ms, and never 0
		if history[last].Time/step == entry.Time/step {
			history = history[:last] // the new entry replaces the earlier one of its step
		}
	}
	history = append(history, entry)
	if len(history) > maxLogStarts {
		// The delay was raised, so the older entries have shorter steps. The first one stays,
		// because it may be the expired one that DelayedStart returns.
		history = slices.Delete(history, 1, 2)
	}
	v.LogStarts = history
}
