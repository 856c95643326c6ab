package topicconfig_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// A stored value can be invalid after a rollback, or a repair from an edited file.
func TestNoDefaultStandsInForAnInvalidLimit(t *testing.T) {
	for key, paused := range map[string]bool{
		"retention.ms": true, "retention.bytes": true, "cleanup.policy": true, "delete.retention.ms": true,
		"min.compaction.lag.ms": true, topicconfig.CleanupPaused: true, "segment.ms": false,
	} {
		e, err := topicconfig.Resolve(config.Values{}, map[string]string{key: "forever"})
		if c := e.Storage(); err == nil || c.Delete == paused {
			t.Errorf("%s: the error is %v, and retention is on: %v", key, err, c.Delete)
		}
	}
}
