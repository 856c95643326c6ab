package fitness_test

import (
	"context"
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

func (c cluster) controllerEpoch() int32 {
	a, err := c.Assignment()
	if err != nil {
		c.t.Fatal(err)
	}
	return a.Epoch
}

// Each broker checks its rank every 5 s. The other standby has the lower node id, and in one of the
// two cases it has not checked since it became a standby.
func TestStandbyDoesNotSucceedAStandby(t *testing.T) {
	const period = 5 * second
	for _, offset := range []time.Duration{0, period / 2} {
		play(t, offset.String(), false, testcluster.Options{Seed: 8, Brokers: 3, SeparateClusterDir: true}, func(c cluster) {
			first, epoch := c.Controller(), c.controllerEpoch()
			other, healthy := c.except(first)[0], c.except(first)[1]
			if err := c.Process(other).Stop(); err != nil {
				c.t.Fatal(err)
			}
			time.Sleep(period - c.Elapsed()%period + period/2)
			c.StartBroker(other)
			time.Sleep(30*second + offset)
			for _, node := range []int{first, other} {
				c.Inject(c.Process(node).Mount(testcluster.Data).Hang)
			}
			time.Sleep(45 * second)
			if elections := c.controllerEpoch() - epoch; c.Controller() != healthy || elections != 1 {
				c.t.Errorf("broker %d is the active controller after %d elections, want broker %d after one", c.Controller(), elections, healthy)
			}
		})
	}
}

func TestChangesDuringErrorsOfTheFileServerCauseNoElection(t *testing.T) {
	changes := map[string]func(context.Context, *kadm.Client) error{
		"a new topic": func(ctx context.Context, admin *kadm.Client) error {
			_, err := admin.CreateTopic(ctx, 1, -1, nil, "payments")
			return err
		},
		"a setting": func(ctx context.Context, admin *kadm.Client) error {
			altered, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: new("3600000")}}, "orders")
			if err != nil {
				return err
			}
			return altered[0].Err
		},
		"a user": func(ctx context.Context, admin *kadm.Client) error {
			altered, err := admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: "ada", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "secret"}})
			if err != nil {
				return err
			}
			return altered.Error()
		},
		"a quota that changes nothing": func(ctx context.Context, admin *kadm.Client) error {
			altered, err := admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
				Entity: kadm.ClientQuotaEntity{{Type: "user", Name: new("bob")}},
				Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Remove: true}},
			}})
			if err != nil {
				return err
			}
			return altered[0].Err
		},
	}
	for name, change := range changes {
		for _, errno := range []syscall.Errno{syscall.EIO, syscall.ESTALE} {
			play(t, fmt.Sprint(name, ", ", errno), errno != syscall.EIO, testcluster.Options{Seed: 9, Brokers: 3}, func(c cluster) {
				var faults []testcluster.Fault
				for _, p := range c.Processes() {
					faults = append(faults, p.Mount(testcluster.Data).Fail(errno))
				}
				epoch := c.controllerEpoch()
				heal := c.Cycle(testcluster.All(faults...), 10*second, 3*second)
				time.Sleep(second)
				if err := change(c.t.Context(), kadm.NewClient(c.client)); err != nil {
					c.t.Errorf("the change has not waited for the file server: %v", err)
				}
				time.Sleep(12 * second)
				heal()
				if time.Sleep(10 * second); c.controllerEpoch() != epoch {
					c.t.Errorf("%d elections", c.controllerEpoch()-epoch)
				}
			})
		}
	}
}

func TestControllerStopsWhileAChangeWaitsForTheFileServer(t *testing.T) {
	// A creation writes twice, and its second write ignores the end of the request.
	for _, after := range []time.Duration{10 * time.Millisecond, 20 * time.Millisecond, 40 * time.Millisecond} {
		// A broker that has failed stops without a drain.
		for name, stop := range map[string]func(*testcluster.Process){"asked": (*testcluster.Process).Kill, "failed": (*testcluster.Process).Disconnect} {
			play(t, fmt.Sprint(name, " after ", after), false, testcluster.Options{Seed: 9, Brokers: 3}, func(c cluster) {
				controller := c.Process(c.Controller())
				ctx, cancel := context.WithTimeout(c.t.Context(), second)
				defer cancel()
				go func() { _, _ = kadm.NewClient(c.client).CreateTopic(ctx, 20, -1, nil, "payments") }()
				time.Sleep(after)
				// Its file calls now fail, and it hears of no other broker. The end of the test waits
				// for its shutdown, and would time out.
				stop(controller)
				time.Sleep(30 * second)
				if c.Controller() == controller.Node {
					c.t.Error("no other broker has become the active controller")
				}
			})
		}
	}
}
