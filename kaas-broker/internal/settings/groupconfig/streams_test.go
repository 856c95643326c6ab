package groupconfig_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

func TestStreamsSettings(t *testing.T) {
	p := &policy.Policy{Groups: map[string]map[string]string{"tuned": {
		"streams.session.timeout.ms": "50000", "streams.heartbeat.interval.ms": "6000", "streams.assignment.interval.ms": "0",
		"streams.initial.rebalance.delay.ms": "0", "streams.task.offset.interval.ms": "20000", "streams.acceptable.recovery.lag": "7",
		"streams.rack.aware.assignment.tags": "zone,host",
		"streams.num.standby.replicas":       "3", // stored under a higher bound
	}}}
	resolver := groupconfig.NewResolver(config.Values{}, 0, func() *policy.Policy { return p })
	for group, want := range map[string]groupconfig.Streams{
		"plain": {
			SessionTimeout: 45 * time.Second, HeartbeatInterval: 5 * time.Second, AssignmentInterval: time.Second,
			InitialDelay: 3 * time.Second, TaskOffsetInterval: time.Minute, RecoveryLag: 10_000,
		},
		"tuned": {
			SessionTimeout: 50 * time.Second, HeartbeatInterval: 6 * time.Second, TaskOffsetInterval: 20 * time.Second,
			Standbys: 2, RecoveryLag: 7, RackAwareTags: []string{"zone", "host"},
		},
	} {
		if got := resolver.Streams(group); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", group, got, want)
		}
	}
}

func TestDescribeHasTheDefaultsOfKafka44(t *testing.T) {
	described := map[string]string{}
	for _, entry := range groupconfig.Describe(config.Values{}, nil) {
		described[entry.Name] = *entry.Value
	}
	for name, want := range map[string]string{
		groupconfig.DeadLetterTopic: "", groupconfig.DeadLetterCopy: "false",
		"streams.assignor.name": "sticky", "streams.rack.aware.assignment.tags": "",
	} {
		if got, listed := described[name]; !listed || got != want {
			t.Errorf("%s: listed %v with %q, want %q", name, listed, got, want)
		}
	}
	if _, listed := described["streams.num.warmup.replicas"]; listed {
		t.Error("an internal key is listed although it is not set")
	}
}
