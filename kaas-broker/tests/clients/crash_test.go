package clients

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// The broker dies again and again under the load of several clients: every acknowledged record
// keeps its offset, those of idempotent producers are there once and in the order of sending, the
// watermark never goes back, and no consumer sees two records at one offset.
//
//testtier:race
func TestRecordsOutliveKills(t *testing.T) {
	t.Parallel()
	const partitions = 4
	broker := harness.Start(t, harness.Options{Overrides: map[string]string{"log.segment.bytes": "200000"}})
	topic := uniqueName(t)
	createTopic(t, broker.Bootstrap(), topic, partitions)
	load := newLoad(t, broker.Bootstrap(), topic, partitions, ledger.New(topic, t.Errorf))
	running, stop := context.WithCancel(t.Context())
	defer stop()
	idempotent := []*worker{load.produce(running, "idempotent 1", true), load.produce(running, "idempotent 2", true)}
	load.produce(running, "not idempotent", false)
	load.produceSarama(running)
	load.consume(running, "consumer")

	seed := harness.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	kills := 20
	if testtier.Long() {
		kills = harness.Rounds(50, 500)
	}
	for kill := range kills {
		load.settle(20)
		time.Sleep(time.Duration(random.IntN(150)) * time.Millisecond)
		broker.Kill(t)
		t.Logf("kill %d after %d acknowledgements", kill+1, load.ledger.Acks())
		broker.Resume(t)
		if t.Failed() {
			break
		}
	}
	load.settle(20)
	stop()
	load.clients.Wait()
	load.check(len(idempotent))
}

//testtier:race
func TestIdempotentLibrdkafkaOutlivesKills(t *testing.T) {
	t.Parallel()
	broker := harness.Start(t, harness.Options{})
	topic := uniqueName(t)
	createTopic(t, broker.Bootstrap(), topic, 1)
	records := numbered("confluent", 20_000)
	produced := make(chan bool)
	go func() {
		// A subtest, so that it may end with Fatal.
		produced <- t.Run("produce", func(t *testing.T) {
			confluentScript().produce(t, broker.Bootstrap(), topic, records, "enable.idempotence=true", "batch.num.messages=20",
				"pace=0.0003", "retry.backoff.ms=20", "reconnect.backoff.max.ms=200", "log_level=0")
		})
	}()
	for range harness.Rounds(5, 25) {
		time.Sleep(700 * time.Millisecond)
		broker.Kill(t)
		broker.Resume(t)
	}
	if !<-produced {
		t.FailNow()
	}
	compare(t, confluentScript().consume(t, broker.Bootstrap(), topic, len(records)), records)
	if end := endOffset(t, broker.Bootstrap(), topic, 0); end != int64(len(records)) {
		t.Errorf("the log ends at %d after %d records", end, len(records))
	}
}
