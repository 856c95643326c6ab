package fitness_test

import (
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

func TestFaultHistoryActionChangesWithoutARestart(t *testing.T) {
	play(t, "", false, testcluster.Options{Seed: 1, Brokers: 2}, func(c cluster) {
		sick := 3 - c.Controller()
		mount := c.Process(sick).Mount(testcluster.Data)
		expect := func(after time.Duration, leads bool, problem string) {
			c.t.Helper()
			if time.Sleep(after); slices.Contains(c.assigned(), sick) != leads {
				c.t.Fatalf("broker %d should lead: %t; %s", sick, leads, c.leaderships())
			}
			c.expectListed(problem)
		}
		heal := c.Cycle(mount.Hang, second, 800*time.Millisecond)
		expect(45*second, false, "BrokerSlow")
		altered, err := kadm.NewClient(c.client).AlterBrokerConfigs(c.t.Context(), []kadm.AlterConfig{{Name: "kaas.fault.history.action", Value: new("report")}})
		if err != nil || altered[0].Err != nil {
			c.t.Fatal(altered, err)
		}
		expect(15*second, true, "BrokerSlow")
		heal()
		c.Inject(mount.Fail(syscall.EROFS))
		expect(12*second, false, "WritesFailing")
	})
}
