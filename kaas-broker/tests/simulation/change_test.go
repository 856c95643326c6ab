package simulation

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// A client that makes a topic while the controller dies hears from the next one that it is made.
func TestControllerDiesDuringChange(t *testing.T) {
	bubble.Play(t, 1, func(t *testing.T, seed uint64) {
		r := &run{t: t, seed: seed, cluster: New(t, seed, 3)}
		defer r.cluster.End()
		if !r.createSteady() {
			return
		}
		for attempt := range 20 {
			controller := r.cluster.who(Controller)
			another := r.cluster.Process(1 + controller.Node%3)
			client := r.client(administrator, kgo.SeedBrokers(another.Address()), kgo.RequestRetries(0))
			time.AfterFunc(time.Duration(1+attempt)*time.Millisecond, controller.Kill)
			response, err := createTopic(context.Background(), client.SeedBrokers()[0], fmt.Sprint("topic-", attempt), 1)
			if err != nil {
				t.Errorf("attempt %d: %v", attempt, err)
			} else if failure := kerr.ErrorForCode(response.ErrorCode); failure != nil {
				t.Errorf("attempt %d: %v", attempt, failure)
			}
			client.Close()
			time.Sleep(time.Second)
			r.cluster.Revive()
			time.Sleep(10 * time.Second)
		}
	})
}
