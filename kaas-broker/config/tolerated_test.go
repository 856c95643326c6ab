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

// v0.0.3 ignored these keys, and started with any number.
func TestFormerlyIgnoredKeysOnlyWarn(t *testing.T) {
	for _, key := range servedNumbers(t, "remote.", "log.local.", "group.share.") {
		for _, name := range []string{key.Name, "listener.name.plaintext." + key.Name} {
			for _, level := range []string{"0", "3", "4"} {
				c, err := config.Load(config.Input{Args: []string{"--override", "kaas.format.level=" + level, "--override", name + "=" + outOfRange}})
				if err != nil {
					t.Errorf("level %s: %v", level, err)
				} else if value, _ := c.Values.Lookup(key.Name); len(c.Warnings) != 1 || value.Text() != key.Default {
					t.Errorf("%s at level %s is %s, with the warnings %v", name, level, value.Text(), c.Warnings)
				}
			}
		}
	}
}

func TestRemoteStoreMakesItsKeysStrict(t *testing.T) {
	store := []string{"--data-dir", "/data", "--remote-storage", "file:///cold"}
	tiered := load(t, store, nil, "group.share.max.size=0").Values
	for _, key := range servedNumbers(t, "remote.", "log.local.") {
		if _, err := config.Load(config.Input{Args: append(store, "--override", key.Name+"="+outOfRange)}); !errors.Is(err, configdef.ErrInvalidValue) {
			t.Errorf("starting with %s: %v", key.Name, err)
		}
		if _, _, err := tiered.CheckChange(key.Name, outOfRange, true); err == nil {
			t.Errorf("changing %s succeeds", key.Name)
		}
		if _, _, err := (config.Values{}).CheckChange(key.Name, outOfRange, true); (err == nil) != key.Dynamic {
			t.Errorf("changing %s without a remote store: %v", key.Name, err)
		}
	}
	if _, _, err := (config.Values{}).CheckChange("log.local.retention.ms", "soon", true); err == nil {
		t.Error("a value that every release refused is accepted")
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
