package broker_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func TestSettingsThatMustAgree(t *testing.T) {
	prepare := func(f *fixture) { f.overrides = []string{"log.retention.hours=720", "super.users=User:hunter2"} }
	playCluster(t, 2, prepare, func(f *fixture) {
		expect := func(when string, want ...string) {
			t.Helper()
			time.Sleep(15 * time.Second)
			all, _ := f.nodes[1].ClusterProblems(f.t.Context())
			var got []string
			for _, p := range all {
				if p.Kind == declare.SettingsDiffer && p.Warning {
					got = append(got, p.Message)
				}
			}
			if strings.Join(got, "\n") != strings.Join(want, "\n") {
				t.Errorf("%s: got %q, want %q", when, got, want)
			}
		}
		expect("with equal settings")
		f.set(f.nodes[0], "2", "3000")
		expect("after a change of one broker", "message.max.bytes must be the same on all brokers: "+
			"message.max.bytes=1048588 on broker 1; message.max.bytes=3000 on broker 2")
		f.set(f.nodes[0], "", "3000")
		expect("after a change of all brokers")

		f.overrides = []string{"log.retention.hours=1", "super.users=User:ada", "broker.rack=b"}
		odd := f.start()
		expect("with a third broker",
			"log.retention.ms must be the same on all brokers: log.retention.hours=720 on brokers 1, 2; log.retention.hours=1 on broker 3",
			"super.users must be the same on all brokers: one value on brokers 1, 2; another on broker 3")
		odd.process.Terminate()
		time.Sleep(20 * time.Second)
		expect("after its stop")
	})
}
