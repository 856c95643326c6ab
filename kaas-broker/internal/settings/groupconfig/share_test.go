package groupconfig_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

func TestShareSettingsOverrideTheBrokersWithinBounds(t *testing.T) {
	current := &policy.Policy{Groups: map[string]settings{"own": {
		"share.session.timeout.ms": "50000", "share.heartbeat.interval.ms": "6000", "share.record.lock.duration.ms": "1000",
		"share.delivery.count.limit": "25", "share.partition.max.record.locks": "300", "share.isolation.level": "read_committed",
		"share.renew.acknowledge.enable": "false", "share.auto.offset.reset": "earliest",
		groupconfig.DeadLetterTopic: "dlq.own", groupconfig.DeadLetterCopy: "true",
	}}}
	r := groupconfig.NewResolver(config.Values{}, 3, func() *policy.Policy { return current })
	for group, want := range map[string]groupconfig.Share{
		"own": {
			SessionTimeout: 50 * time.Second, HeartbeatInterval: 6 * time.Second, LockDuration: 15 * time.Second,
			DeliveryLimit: 10, MaxLocks: 300, ReadCommitted: true, OffsetReset: "earliest",
			DeadLetters: groupconfig.DeadLetters{Topic: "dlq.own", CopyRecords: true, Prefix: "dlq."},
		},
		"other": {
			SessionTimeout: 45 * time.Second, HeartbeatInterval: 5 * time.Second, LockDuration: 30 * time.Second,
			DeliveryLimit: 5, MaxLocks: 2000, RenewEnabled: true, DeadLetters: groupconfig.DeadLetters{Prefix: "dlq."},
		},
	} {
		if got := r.Share(group); got != want {
			t.Errorf("%s: got %+v, want %+v", group, got, want)
		}
	}
}

func TestOffsetResetTimestamp(t *testing.T) {
	const now = 1_800_000_000_000
	for reset, want := range map[groupconfig.OffsetReset]int64{
		"": groupconfig.Latest, "latest": groupconfig.Latest, "earliest": groupconfig.Earliest,
		"by_duration:P1DT2H3M4.5S": now - 93_784_500, "by_duration:pt0,25s": now - 250, "by_duration:P99999999999999D": 0,
	} {
		if got := reset.Timestamp(time.UnixMilli(now)); got != want {
			t.Errorf("%q: got %d, want %d", reset, got, want)
		}
	}
}
