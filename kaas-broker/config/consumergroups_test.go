package config_test

import (
	"slices"
	"strings"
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

// Earlier releases ignored these keys, so their values must not stop an upgraded broker.
func TestInvalidConsumerSettings(t *testing.T) {
	cases := []struct {
		name, file, message string
		disables            bool
	}{
		{"below the minimum", "group.consumer.session.timeout.ms=10000", "at least group.consumer.min.session.timeout.ms (45000)", false},
		{"maximum below the default", "group.consumer.max.assignment.interval.ms=10", "no more than group.consumer.max.assignment.interval.ms", false},
		{"heartbeat not below the session", "group.consumer.min.session.timeout.ms=1\ngroup.consumer.session.timeout.ms=5000", "less than", false},
		{"no members", "group.consumer.max.size=0", "at least 1", false},
		{"no number", "group.consumer.assignment.interval.ms=soon", "Not a number", false},
		{"unknown policy", "group.consumer.migration.policy=sideways", "must be one of", false},
		{"without classic", "group.coordinator.rebalance.protocols=consumer", "'classic'", false},
		{"custom assignor", "group.consumer.assignors=com.example.Mine", "cannot load classes", true},
		{"no assignor", "group.consumer.assignors=", "must not be empty", true},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			loaded := load(t, nil, nil, c.file)
			if len(loaded.Warnings) != 1 || !strings.Contains(loaded.Warnings[0].Message, c.message) {
				t.Errorf("warnings %v", loaded.Warnings)
			}
			if got := loaded.Groups.Consumer; got.Enabled == c.disables || !c.disables && got != defaultConsumerGroups() {
				t.Errorf("%+v", got)
			}
			_, err := config.Load(config.Input{
				Args:     []string{"--config", "f"},
				ReadFile: func(string) ([]byte, error) { return []byte(c.file + "\nkaas.format.level=3"), nil },
			})
			if err == nil || !strings.Contains(err.Error(), c.message) {
				t.Errorf("with format level 3: %v", err)
			}
		})
	}
}
