package config_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func TestNoCleanerRateIsRefused(t *testing.T) {
	for value, want := range map[string]int64{
		"2097152": 2 << 20, "3e6": 3e6, "1": 1 << 20, "0.5": 1 << 20,
		"0": 0, "-1": 0, "Infinity": 0, "-Infinity": 0, "1.7976931348623157E308": 0,
	} {
		c, err := config.Load(config.Input{Args: []string{"--override", "log.cleaner.io.max.bytes.per.second=" + value}})
		if err != nil {
			t.Fatalf("%s: %v", value, err)
		}
		if got := c.Storage.CompactionBytesPerSecond; got != want {
			t.Errorf("%s gives %d, want %d", value, got, want)
		}
	}
}
