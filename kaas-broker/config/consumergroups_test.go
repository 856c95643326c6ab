package config_test

import (
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func defaultConsumerGroups() config.ConsumerGroups { return config.Values{}.ConsumerGroups() }

func TestConsumerGroups(t *testing.T) {
	c := load(t, nil, nil, `group.consumer.session.timeout.ms=2000
group.consumer.min.session.timeout.ms=1000
group.consumer.heartbeat.interval.ms=200
group.consumer.min.heartbeat.interval.ms=100
group.consumer.max.assignment.interval.ms=3000
group.consumer.max.size=7
group.consumer.assignors=org.apache.kafka.coordinator.group.assignor.RangeAssignor, uniform, range
group.consumer.migration.policy=UPGRADE
group.consumer.regex.refresh.interval.ms=10000
`)
	got := c.Groups.Consumer
	if got.SessionTimeout != (config.Bounded{Default: 2 * time.Second, Min: time.Second, Max: time.Minute}) ||
		got.HeartbeatInterval != (config.Bounded{Default: 200 * time.Millisecond, Min: 100 * time.Millisecond, Max: 15 * time.Second}) ||
		got.AssignmentInterval != (config.Bounded{Default: time.Second, Max: 3 * time.Second}) ||
		!got.Enabled || got.MaxSize != 7 || !got.Upgrade || got.Downgrade || got.RegexRefreshInterval != 10*time.Second ||
		!slices.Equal(got.Assignors(), []string{"range", "uniform"}) || len(c.Warnings) != 0 {
		t.Errorf("%+v, warnings %v", got, c.Warnings)
	}
	if load(t, nil, nil, "group.coordinator.rebalance.protocols=classic").Groups.Consumer.Enabled {
		t.Error("the protocol is enabled although it is not listed")
	}
}

func TestInvalidConsumerSettings(t *testing.T) {
	cases := []struct {
		name, file, message string
	}{
		{"below the minimum", "group.consumer.session.timeout.ms=10000", "at least group.consumer.min.session.timeout.ms (45000)"},
		{"maximum below the default", "group.consumer.max.assignment.interval.ms=10", "no more than group.consumer.max.assignment.interval.ms"},
		{"heartbeat not below the session", "group.consumer.min.session.timeout.ms=1\ngroup.consumer.session.timeout.ms=5000", "less than"},
		{"no members", "group.consumer.max.size=0", "at least 1"},
		{"no number", "group.consumer.assignment.interval.ms=soon", "Not a number"},
		{"unknown policy", "group.consumer.migration.policy=sideways", "must be one of"},
		{"without classic", "group.coordinator.rebalance.protocols=consumer", "'classic'"},
		{"custom assignor", "group.consumer.assignors=com.example.Mine", "cannot load classes"},
		{"no assignor", "group.consumer.assignors=", "must not be empty"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { expectRefused(t, c.file, c.message) })
	}
}
