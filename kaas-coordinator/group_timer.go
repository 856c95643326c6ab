package coordinator

import "time"

// groupTimer is the one timer of a consumer, share or streams group, for its earliest deadline. It
// is used, and fires, under the slot's lock.
type groupTimer struct {
	timer *time.Timer // nil while none is set
	fires time.Time
}

// set makes the timer call g.expire no later than at; zero means never.
func (t *groupTimer) set(led *leadership, at time.Time, g interface{ expire() }) {
	if at.IsZero() || (t.timer != nil && !at.Before(t.fires)) {
		return
	}
	t.stop(led)
	var timer *time.Timer
	led.timers.Add(1)
	timer = time.AfterFunc(time.Until(at), func() {
		defer led.timers.Done()
		led.Lock()
		defer led.Unlock()
		if t.timer == timer { // not stopped while this goroutine waited for the lock
			t.timer = nil
			g.expire()
		}
	})
	t.timer, t.fires = timer, at
}

func (t *groupTimer) stop(led *leadership) {
	if t.timer != nil && t.timer.Stop() {
		led.timers.Done()
	}
	t.timer = nil
}
