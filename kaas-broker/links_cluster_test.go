package broker_test

import (
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

// poll sends a broker a request in each interval, until stop is called.
func (f *fixture) poll(at *node, interval time.Duration) (stop func()) {
	client, done := f.client(at), make(chan struct{})
	var polling sync.WaitGroup
	polling.Go(func() {
		defer client.Close()
		for {
			_, _ = client.SeedBrokers()[0].Request(f.t.Context(), kmsg.NewPtrMetadataRequest())
			select {
			case <-done:
				return
			case <-time.After(interval):
			}
		}
	})
	return func() {
		close(done)
		polling.Wait()
	}
}

func TestBrokerThatClientsReachKeepsItsPartitionsWithoutTheController(t *testing.T) {
	for _, interval := range []time.Duration{500 * time.Millisecond, 7 * time.Second} {
		playCluster(t, 2, nil, func(f *fixture) {
			controller, others := f.roles()
			defer f.poll(controller, 100*time.Millisecond)()
			stop := f.poll(others[0], interval)
			time.Sleep(8 * time.Second)
			f.cutOff(others[0])
			time.Sleep(3500 * time.Millisecond)
			f.expectUnchanged(40*time.Second, f.nodes...)
			if len(others[0].parts.Partitions.Leading()) == 0 {
				f.t.Errorf("with a request every %v, the broker has lost its partitions", interval)
			}
			stop()
			time.Sleep(20 * time.Second)
			f.expectLed(controller)
		})
	}
}

func TestClientsThatComeAndGoMoveNothingFromABrokerWithoutTheController(t *testing.T) {
	testtier.NightlyWithRace(t)
	playCluster(t, 2, nil, func(f *fixture) {
		controller, others := f.roles()
		f.cutOff(others[0])
		time.Sleep(5 * time.Second)
		for range 3 {
			stopFirst, stopSecond := f.poll(controller, time.Second), f.poll(others[0], time.Second)
			f.expectUnchanged(5*time.Second, f.nodes...)
			stopFirst()
			stopSecond()
			f.expectUnchanged(25300*time.Millisecond, f.nodes...)
		}
	})
}
