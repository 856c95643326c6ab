package brokerconfig_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/brokerconfig"
)

func shared(t *testing.T, overrides string) map[string]brokerconfig.SharedValue {
	t.Helper()
	arguments := []string{"--data-dir", t.TempDir()}
	for override := range strings.FieldsSeq(overrides) {
		arguments = append(arguments, "--override", override)
	}
	c, err := config.Load(config.Input{Args: arguments})
	if err != nil {
		t.Fatal(err)
	}
	return brokerconfig.Shared(c.Values)
}

func TestSharedComparesEffectiveValues(t *testing.T) {
	for name, c := range map[string]struct{ one, other, differ string }{
		"hours":               {"log.retention.hours=720", "log.retention.hours=1", "log.retention.ms"},
		"units":               {"log.retention.hours=1 log.roll.hours=1", "log.retention.minutes=60 log.roll.ms=3600000", ""},
		"forever":             {"log.retention.hours=-1", "log.retention.ms=-1", ""},
		"overridden":          {"log.retention.ms=5 log.retention.hours=1", "log.retention.ms=5", ""},
		"explicit default":    {"num.partitions=1 log.retention.ms=604800000", "", ""},
		"order of a list":     {"log.cleanup.policy=compact,delete", "log.cleanup.policy=delete,compact", ""},
		"order of users":      {"super.users=User:a;User:b", "super.users=User:b;User:a", ""},
		"default assignor":    {"group.consumer.assignors=range,uniform", "", "group.consumer.assignors"},
		"timestamp bounds":    {"log.message.timestamp.difference.max.ms=9", "log.message.timestamp.before.max.ms=9 log.message.timestamp.after.max.ms=9", ""},
		"default of v0.0.10":  {"log.message.timestamp.after.max.ms=9223372036854775807", "", ""},
		"coordinators":        {"offsets.retention.minutes=1 group.max.size=5", "", "group.max.size offsets.retention.minutes"},
		"of one broker":       {"broker.rack=a max.connections=9 kaas.log.level=warn kaas.tail.cache.bytes=0", "", ""},
		"without effect":      {"log.preallocate=true", "", ""},
		"ACLs on one broker":  {"authorizer.class.name=" + config.StandardAuthorizer, "", "authorizer.class.name"},
		"mount points":        {"kaas.log.dirs=a=/hunter2/a,b=/b", "kaas.log.dirs=b=/y,a=/x", ""},
		"volumes":             {"kaas.log.dirs=a=/a", "kaas.log.dirs=b=/a", "kaas.log.dirs"},
		"remote stores":       {"kaas.remote.storage.url=s3://b/p?endpoint=https://u:hunter2@h", "kaas.remote.storage.url=s3://b/q", "kaas.remote.storage.url"},
		"passwords stay here": {"ssl.key.password=hunter2", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			one, other := shared(t, c.one), shared(t, c.other)
			var differ []string
			for key := range one {
				if one[key].Effective != other[key].Effective {
					differ = append(differ, key)
				}
			}
			if slices.Sort(differ); strings.Join(differ, " ") != c.differ {
				t.Errorf("%q differ, want %q", differ, c.differ)
			}
			if text := fmt.Sprint(one); strings.Contains(text, "hunter2") {
				t.Errorf("a secret is in %s", text)
			}
		})
	}
}

func TestSharedKeysExist(t *testing.T) {
	for name := range shared(t, "") {
		if key, known := config.FindRunning(name); !known || !key.Served || key.Sensitive() {
			t.Errorf("%s: %+v", name, key)
		}
	}
}
