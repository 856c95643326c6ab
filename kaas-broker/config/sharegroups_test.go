package config_test

import "testing"

func TestInvalidShareSettings(t *testing.T) {
	for name, lines := range map[string]string{
		"out of range":       "group.share.max.size=0",
		"below its bound":    "group.share.record.lock.duration.ms=2000",
		"above its bound":    "group.share.delivery.count.limit=8\ngroup.share.max.delivery.count.limit=6",
		"too few heartbeats": "group.share.session.timeout.ms=5000\ngroup.share.min.session.timeout.ms=5000",
	} {
		t.Run(name, func(t *testing.T) { expectRefused(t, lines, "group.share.") })
	}
}
