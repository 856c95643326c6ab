package config_test

import "testing"

func TestInvalidStreamsSettings(t *testing.T) {
	for name, lines := range map[string]string{
		"out of range":       "group.streams.initial.rebalance.delay.ms=-1",
		"below its bound":    "group.streams.session.timeout.ms=10000",
		"above its bound":    "group.streams.num.standby.replicas=3",
		"too few heartbeats": "group.streams.session.timeout.ms=5000\ngroup.streams.min.session.timeout.ms=5000",
	} {
		t.Run(name, func(t *testing.T) { expectRefused(t, lines, "group.streams.") })
	}
}

func TestRebalanceProtocolsEnableStreamsGroups(t *testing.T) {
	for lines, want := range map[string]bool{"": true, "group.coordinator.rebalance.protocols=classic,consumer": false} {
		if got := load(t, nil, nil, lines).Groups.Streams.Enabled; got != want {
			t.Errorf("%q: enabled is %t", lines, got)
		}
	}
}
