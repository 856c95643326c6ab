package statuspage

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

func TestSettingsOfATopicNameTheirSource(t *testing.T) {
	loaded, err := config.Load(config.Input{Args: []string{"--data-dir", t.TempDir(), "--override", "log.retention.hours=1", "--override", "message.max.bytes=2000"}})
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		c, long := ordersCluster(), strings.Repeat("0:1,", 5000)+"0:1"
		c.Defaults = loaded.Values
		c.Topics[0].Overrides = map[string]string{"cleanup.policy": "delete", "leader.replication.throttled.replicas": long, "unknown.password": "secret"}
		c.start(t)
		var got []string
		for _, row := range get[tablePage[settingRow]](t, c.brokers[0], "settings?topic=orders&sort=source&limit=5").Rows {
			got = append(got, row.Source+" "+row.Name+"="+*row.Value)
		}
		equal(t, "settings", got, []string{
			"topic cleanup.policy=delete", "topic leader.replication.throttled.replicas=" + displayName(long),
			"broker max.message.bytes=2000", "broker retention.ms=3600000", "default compression.type=producer",
		})
	})
}

func TestHeadingOfATopicHasItsRetention(t *testing.T) {
	for want, overrides := range map[string]map[string]string{
		"retention 7 days":                            nil,
		"retention 500 ms or 1 GiB per partition":     {"retention.ms": "500", "retention.bytes": "1073741824"},
		"unlimited retention":                         {"retention.ms": "-1"},
		"compacted":                                   {"cleanup.policy": "compact"},
		"compacted, retention 7 days, cleanup paused": {"cleanup.policy": "compact,delete", "kaas.cleanup.paused": "true"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := ordersCluster()
			c.Topics[0].Overrides = overrides
			c.start(t)
			equal(t, "retention", get[topicHeading](t, c.brokers[0], "topic?topic=orders").Retention, want)
		})
	}
}

func TestSensitiveValueIsNotShown(t *testing.T) {
	equal(t, "value", settingRowOf(configdef.Entry{Name: "password", Value: new("secret"), Sensitive: true}).Value, nil)
}

func TestReadableSettings(t *testing.T) {
	for setting, want := range map[string]string{
		"retention.ms=604800000": "7 days", "segment.ms=3600000": "1 hour", "segment.ms=129600000": "1.5 days", "segment.jitter.ms=0": "",
		"segment.bytes=1073741824": "1 GiB", "max.message.bytes=1048588": "about 1 MiB", "retention.bytes=-1": "no limit",
		"flush.ms=9223372036854775807": "no limit", "local.retention.ms=-2": "", "flush.messages=5000": "", "cleanup.policy=delete": "",
	} {
		name, value, _ := strings.Cut(setting, "=")
		equal(t, setting, settingRowOf(configdef.Entry{Name: name, Value: &value}).Readable, want)
	}
}
