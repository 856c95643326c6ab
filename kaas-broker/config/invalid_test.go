package config_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

const outOfRange = "-3"

// servedNumbers lists the numeric keys with these prefixes that take effect.
func servedNumbers(t *testing.T, prefixes ...string) (keys []config.Key) {
	for _, prefix := range prefixes {
		before := len(keys)
		for _, key := range append(config.Keys(), config.NewerKeys()...) {
			if key.Served && key.Type != configdef.TypeBoolean && strings.HasPrefix(key.Name, prefix) {
				keys = append(keys, key)
			}
		}
		if len(keys) == before {
			t.Fatalf("no key begins with %s", prefix)
		}
	}
	return keys
}

func expectRefused(t *testing.T, file, message string) {
	t.Helper()
	_, err := config.Load(config.Input{Args: []string{"--config", "f"}, ReadFile: func(string) ([]byte, error) { return []byte(file), nil }})
	if err == nil || !strings.Contains(err.Error(), message) {
		t.Errorf("%q: got %v, want an error with %q", file, err, message)
	}
}

func TestInvalidValuesStopTheStart(t *testing.T) {
	for _, key := range servedNumbers(t, "remote.", "log.local.", "group.share.") {
		expectRefused(t, key.Name+"="+outOfRange, key.Name)
		expectRefused(t, "listener.name.plaintext."+key.Name+"="+outOfRange, key.Name)
	}
}

func TestOnlyTheCurrentFormatLevelIsAccepted(t *testing.T) {
	for _, level := range []string{"0", "5"} {
		load(t, nil, nil, "kaas.format.level="+level)
	}
	for _, level := range []string{"-1", "1", "4", "6"} {
		expectRefused(t, "kaas.format.level="+level, "only at format level 5")
	}
}

func TestInvalidTieringValuesAreRefusedWithAndWithoutAStore(t *testing.T) {
	store := []string{"--data-dir", "/data", "--remote-storage", "file:///cold"}
	tiered := load(t, store, nil, "").Values
	for _, key := range servedNumbers(t, "remote.", "log.local.") {
		if _, err := config.Load(config.Input{Args: append(store, "--override", key.Name+"="+outOfRange)}); !errors.Is(err, configdef.ErrInvalidValue) {
			t.Errorf("starting with %s: %v", key.Name, err)
		}
		if _, _, err := tiered.CheckChange(key.Name, outOfRange, true); err == nil {
			t.Errorf("changing %s succeeds", key.Name)
		}
		if _, _, err := (config.Values{}).CheckChange(key.Name, outOfRange, true); err == nil {
			t.Errorf("changing %s without a remote store succeeds", key.Name)
		}
	}
}

// Tools can delete only the dynamic settings that are described.
func TestInvalidStoredValuesAreInert(t *testing.T) {
	for _, key := range servedNumbers(t, "remote.", "log.local.", "group.share.") {
		stored := map[string]string{key.Name: outOfRange}
		for _, values := range []config.Values{config.Values{}.Under(stored, nil), config.Values{}.Under(nil, stored)} {
			if value, _ := values.Lookup(key.Name); value.Text() != key.Default || len(values.DescribeChanged()) != 1 {
				t.Errorf("%s is %s, and described as %+v", key.Name, value.Text(), values.DescribeChanged())
			}
		}
	}
}
