package config_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func TestUnitsInEverySource(t *testing.T) {
	c := load(t, []string{"--override", "log.retention.hours=7d"}, []string{"KAAS_MESSAGE_MAX_BYTES=2MiB"}, "kaas.topic.soft.delete.ms=1h")
	for key, want := range map[string]string{"log.retention.hours": "168", "message.max.bytes": "2097152", "kaas.topic.soft.delete.ms": "3600000"} {
		if got, _ := c.Values.Lookup(key); got.Text() != want {
			t.Errorf("%s is %s, want %s", key, got.Text(), want)
		}
	}
	if _, _, err := c.Values.CheckChange("message.max.bytes", "2MiB", false); err == nil {
		t.Error("a Kafka client may send a unit")
	}
	_, err := config.Load(input(nil, []string{"KAAS_MESSAGE_MAX_BYTES=2GiB"}, ""))
	if want := "KAAS_MESSAGE_MAX_BYTES: Invalid value 2GiB for configuration message.max.bytes: Value must be no more than 2147483647 bytes"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %s", err, want)
	}
}
