package config_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

// v0.0.7 started with any of these values.
func TestInvalidStreamsSettingsOnlyWarn(t *testing.T) {
	want := config.Values{}.StreamsGroups()
	want.MaxSize = 7
	for name, lines := range map[string]string{
		"out of range":       "group.streams.initial.rebalance.delay.ms=-1",
		"below its bound":    "group.streams.session.timeout.ms=10000",
		"above its bound":    "group.streams.num.standby.replicas=3",
		"too few heartbeats": "group.streams.session.timeout.ms=5000\ngroup.streams.min.session.timeout.ms=5000",
	} {
		c := load(t, nil, nil, "kaas.format.level=4\ngroup.streams.max.size=7\n"+lines)
		if len(c.Warnings) != 1 || c.Groups.Streams != want {
			t.Errorf("%s: got %+v with the warnings %v", name, c.Groups.Streams, c.Warnings)
		}
	}
}

func TestRebalanceProtocolsEnableStreamsGroups(t *testing.T) {
	for lines, want := range map[string]bool{"": true, "group.coordinator.rebalance.protocols=classic,consumer": false} {
		if got := load(t, nil, nil, lines).Groups.Streams.Enabled; got != want {
			t.Errorf("%q: enabled is %t", lines, got)
		}
	}
}
