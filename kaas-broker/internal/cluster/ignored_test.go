package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

func TestDynamicSettingsWithoutEffectAreLogged(t *testing.T) {
	var log auditLog
	adjust := func(p *testcluster.Process, o *broker.Options) {
		o.Logger = zerolog.New(&log).With().Int("by", p.Node).Logger()
	}
	play(t, testcluster.Options{Seed: 1, Brokers: 2, Adjust: adjust}, func(s *scene) {
		client := s.client()
		defer client.Close()
		for _, c := range []struct {
			broker, key, value string
			want               [2]int // each broker's warnings about the key so far
		}{
			{"", "num.io.threads", "9", [2]int{1, 1}},
			{"", "log.retention.ms", "60000", [2]int{}},
			{"", "kaas.fault.history.action", "report", [2]int{}},
			{"", "listener.name.plaintext.max.connections", "900", [2]int{}},
			{"", "listener.name.plaintext.num.network.threads", "4", [2]int{1, 1}},
			{"", "remote.log.manager.fetch.max.bytes.per.second", "1000", [2]int{1, 1}},
			{"", "group.share.max.size", "10", [2]int{1, 1}}, // only its static value applies
			{"2", "leader.replication.throttled.rate", "1000", [2]int{0, 1}},
			{"", "num.io.threads", "9", [2]int{1, 1}},
			{"1", "num.io.threads", "10", [2]int{2, 1}},
		} {
			request := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
				ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: c.broker,
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: c.key, Value: &c.value}},
			}}}
			response, err := request.RequestWith(s.within(10*time.Second), client)
			must.Succeed(s.t, err)
			must.Succeed(s.t, kerr.ErrorForCode(response.Resources[0].ErrorCode))
			time.Sleep(time.Second)
			for i, want := range c.want {
				if got := log.count(`"warn"`, "has no effect", c.key, fmt.Sprint(`"by":`, i+1)); got != want {
					s.t.Errorf("%s=%s: broker %d has logged %d warnings, want %d", c.key, c.value, i+1, got, want)
				}
			}
		}
	})
}
