package cli

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestProgressIsShownOnlyForSlowCommands(t *testing.T) {
	for took, want := range map[time.Duration]string{9 * time.Second: "", 25 * time.Second: "waiting (10s)\nwaiting (20s)\n"} {
		synctest.Test(t, func(t *testing.T) {
			var stderr strings.Builder
			stop := showProgress(&stderr, "waiting")
			time.Sleep(took)
			stop()
			if stderr.String() != want {
				t.Errorf("after %v: %q, want %q", took, &stderr, want)
			}
		})
	}
}
