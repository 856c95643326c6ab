package topics_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

func configOf(values map[string]string) v1alpha1.KafkaTopicSpec {
	config := v1alpha1.TopicConfig{}
	for key, value := range values {
		config[key] = v1alpha1.TextValue(value)
	}
	return v1alpha1.KafkaTopicSpec{Config: config}
}

func TestUnits(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		written := map[string]string{"retention.ms": "7d", "segmentBytes": "256MiB", "segment.ms": "1h30m"}
		c.apply("orders", configOf(written))
		c.settle()
		// An earlier release must be able to read all that is on the volume.
		row, want := c.topic("orders"), map[string]string{"retention.ms": "604800000", "segment.bytes": "268435456", "segment.ms": "5400000"}
		if row == nil || !maps.Equal(row.Config, want) || !maps.Equal(row.Declared.Config, want) {
			t.Fatalf("the topic is %+v, and its resource %s", row, c.ready("orders"))
		}
		if o := c.api.Find("orders"); o.Generation != 1 || !strings.HasPrefix(c.ready("orders"), "True") {
			t.Errorf("the resource is %+v", o)
		}

		c.configure("orders", "segment.ms", "60000")
		c.settle()
		written["segment.ms"] = "60000"
		if got := c.api.Find("orders").Spec.Config; !maps.Equal(got, configOf(written).Config) {
			t.Errorf("after a client's change of one key, the resource has %v", got)
		}
	})
}

func TestWrongUnits(t *testing.T) {
	inCluster(t, newAPIServer(), topics.Options{}, func(c *cluster) {
		for name, wrong := range map[string]struct{ key, value, says string }{
			"fraction":  {"retention.ms", "0.5ms", `retention.ms is "0.5ms": Not a whole number of milliseconds`},
			"dimension": {"retentionBytes", "7d", `retentionBytes is "7d": Not a number with a known unit`},
			"overflow":  {"retention.bytes", "99999999TiB", "no more than 9223372036854775807 bytes"},
			"range":     {"segment.bytes", "4GiB", "segment.bytes"},
		} {
			c.apply(name, configOf(map[string]string{wrong.key: wrong.value}))
			c.settle()
			if got := c.ready(name); c.topic(name) != nil || !strings.HasPrefix(got, "False") || !strings.Contains(got, wrong.says) {
				t.Errorf("%s: %s", name, got)
			}
		}
	})
}
