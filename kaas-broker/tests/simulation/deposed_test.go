package simulation

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// A controller that was replaced while it was frozen must not answer from its old metadata.
func TestReplacedControllerForwards(t *testing.T) { bubble.Play(t, 1, playReplacedController) }

func playReplacedController(t *testing.T, seed uint64) {
	r := &run{t: t, seed: seed, cluster: New(t, seed, 3)}
	defer r.cluster.End()
	if !r.createSteady() {
		return
	}
	for round := range 4 {
		time.Sleep(10 * time.Second)
		old := r.cluster.who(Controller)
		other := r.cluster.Process(1 + old.Node%3)
		toOld := r.client(administrator, kgo.SeedBrokers(old.Address()), kgo.RequestRetries(0))
		toOther := r.client(judge, kgo.SeedBrokers(other.Address()), kgo.RequestRetries(0))
		// This also opens the connection on which the last request waits for the thaw.
		if err := deleteOrCreateSteady(toOld, false); !errors.Is(err, kerr.TopicAlreadyExists) {
			t.Fatalf("round %d: create the existing topic: %v", round, err)
		}

		old.Freeze(true)
		time.Sleep(10 * time.Second)
		if err := deleteOrCreateSteady(toOther, true); err != nil {
			t.Errorf("round %d: delete the topic while %s is frozen: %v", round, old.Name, err)
		}
		time.AfterFunc(time.Second, func() { old.Freeze(false) })
		err := deleteOrCreateSteady(toOld, false)
		toOld.Close()
		toOther.Close()
		if err != nil {
			t.Fatalf("round %d: create the deleted topic on %s: %v", round, old.Name, err)
		}
	}
}

// deleteOrCreateSteady asks the client's seed broker.
func deleteOrCreateSteady(client *kgo.Client, remove bool) error {
	broker := client.SeedBrokers()[0]
	if !remove {
		response, err := createTopic(context.Background(), broker, steady, partitions)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.ErrorCode)
	}
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.Topics, request.TimeoutMillis = []kmsg.DeleteTopicsRequestTopic{{Topic: kmsg.StringPtr(steady)}}, 15_000
	response, err := request.RequestWith(context.Background(), broker)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].ErrorCode)
}
