package broker_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

// The source keeps records for an hour.
func TestForcedPromotionOfAStaleMirrorKeepsItsRecords(t *testing.T) {
	for name, c := range map[string]struct {
		outage time.Duration
		paused bool
	}{
		"short outage":                   {2 * time.Minute, false},
		"a tenth of the retention":       {7 * time.Minute, true},
		"an outage beyond the retention": {61 * time.Minute, true},
	} {
		t.Run(name, func(t *testing.T) {
			playMirrored(t, 1, func(m *mirrored) {
				m.createThere("archive", map[string]string{"retention.ms": "-1"})
				m.create()
				m.awaitTopic("archive", adminapi.StateMirroring, "")
				m.cut(m.at, m.source)
				time.Sleep(c.outage)
				must.Succeed(m.t, m.change(adminapi.KeyForcePromote, adminapi.AllTopics))
				if got := m.awaitTopic("in", adminapi.StatePromoted, "").CleanupPaused; got != c.paused {
					m.t.Errorf("cleanup is paused: %t, want %t", got, c.paused)
				}
				if m.awaitTopic("archive", adminapi.StatePromoted, "").CleanupPaused {
					m.t.Error("a topic without retention is paused")
				}

				time.Sleep(11 * time.Minute) // two retention passes
				client := m.client(m.at)
				defer client.Close()
				starts, err := kadm.NewClient(client).ListStartOffsets(m.t.Context(), "in")
				if start, listed := starts.Lookup("in", 0); err != nil || !listed || start.Offset != 0 {
					m.t.Errorf("the log starts at %d: %v", start.Offset, err)
				}
			})
		})
	}
}
