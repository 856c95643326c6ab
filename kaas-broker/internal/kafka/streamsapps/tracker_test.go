package streamsapps_test

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/streamsapps"
)

const backoff = 10 * time.Second

func starts(tracker *streamsapps.Tracker, group string, attempt streamsapps.Attempt) (started bool) {
	tracker.Create(group, backoff, func() streamsapps.Attempt { started = true; return attempt })
	synctest.Wait()
	return started
}

func TestFailuresBackOffAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracker := streamsapps.New()
		tracker.Deny("app", "denied")
		for i, step := range []struct {
			wait         time.Duration
			result, want string
			started      bool
		}{
			{0, "full", "full", true},
			{backoff - 1, "", "full", false},
			{1, "", "", true},
			{0, "again", "again", true},
		} {
			time.Sleep(step.wait)
			started := starts(tracker, "app", func(context.Context) string { return step.result })
			if got, _ := tracker.Failure("app"); got != step.want || started != step.started {
				t.Errorf("step %d: started %t, failure %q", i, started, got)
			}
		}
		time.Sleep(2 * time.Minute)
		if got, _ := tracker.Failure("app"); got != "" {
			t.Errorf("an abandoned group has the failure %q", got)
		}
	})
}

func TestAttemptsAreBoundedWhileTheyHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracker, running := streamsapps.New(), 0
		hang := func(ctx context.Context) string { <-ctx.Done(); return "" }
		for ; running < 1000 && starts(tracker, strconv.Itoa(running), hang); running++ {
			if starts(tracker, strconv.Itoa(running), hang) {
				t.Error("a group has two attempts")
			}
		}
		if running != 256 {
			t.Errorf("%d attempts run", running)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		tracker.Run(ended)
		if starts(tracker, "late", hang) {
			t.Error("an attempt starts after the end")
		}
	})
}
