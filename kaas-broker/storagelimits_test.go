package broker

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func TestKeyMapsShareASixteenthOfTheMemory(t *testing.T) {
	for name, tc := range map[string]struct {
		arguments     []string
		memory        int64
		volumes, want int
	}{
		"unknown memory": {nil, 0, 1, 16 << 20},
		"one volume":     {nil, 1 << 30, 1, 64 << 20},
		"two volumes":    {nil, 1 << 30, 2, 32 << 20},
		"much memory":    {nil, 64 << 30, 1, 128 << 20},
		"set":            {[]string{"--override", "log.cleaner.dedupe.buffer.size=16777216"}, 64 << 30, 1, 16 << 20},
	} {
		c, err := config.Load(config.Input{Args: tc.arguments})
		if err != nil {
			t.Fatal(err)
		}
		if got := keyMapBytes(c.Storage, tc.memory, tc.volumes); got != tc.want {
			t.Errorf("%s: got %d, want %d", name, got, tc.want)
		}
	}
}
