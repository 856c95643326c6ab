package manifest

import (
	"slices"
	"time"
)

// maxLogStarts bounds the history. Two entries are not steps of the delay: the newest one that has
// expired, and the one for the current step.
const (
	maxLogStarts  = 32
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

// RecordLogStart adds the current log start to the history. The true time is between earlier and
// later. Removing an entry is always safe: its offsets then wait for the next one.
func (v *TierView) RecordLogStart(delay time.Duration, earlier, later time.Time) {
	if delay <= 0 {
		v.LogStarts = nil
		return
	}
	if v.LogStartRecorded() {
		return
	}
	history := slices.Clone(v.LogStarts[max(v.expiredLogStarts(delay, earlier)-1, 0):])
	entry, step := PastLogStart{v.LogStart, later.UnixMilli()}, delay.Milliseconds()/stepsPerDelay+1
	if last := len(history) - 1; last >= 0 {
		entry.Time = max(entry.Time, history[last].Time)
		if history[last].Time/step == entry.Time/step {
			history = history[:last]
		}
	}
	if history = append(history, entry); len(history) > maxLogStarts { // the delay was raised
		history = slices.Delete(history, 1, 2)
	}
	v.LogStarts = history
}
