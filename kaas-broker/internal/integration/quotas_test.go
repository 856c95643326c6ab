package integration_test

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
)

// throttles receives a client's throttle times.
type throttles chan time.Duration

func (t throttles) OnBrokerThrottle(_ kgo.BrokerMetadata, wait time.Duration, _ bool) {
	select {
	case t <- wait:
	default:
	}
}

// expectThrottled fails the test unless the client has to wait.
func (t throttles) expectThrottled(ctx context.Context, test *testing.T, who string) {
	test.Helper()
	select {
	case wait := <-t:
		if wait <= 0 {
			test.Errorf("the %s waits for %s", who, wait)
		}
	case <-ctx.Done():
		test.Errorf("the %s need not wait", who)
	}
}

// A quota that an administrator sets throttles producers and consumers, and their responses say so.
func TestQuotasSlowClients(t *testing.T) {
	b := open(t, broker.Options{})
	serve(t, b)
	if err := b.CreateTopic(within(t), "orders", 1, nil); err != nil {
		t.Fatal(err)
	}
	const rate = 100_000 // bytes per second
	entry := kmsg.NewAlterClientQuotasRequestEntry()
	entry.Entity = []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: new("ANONYMOUS")}}
	entry.Ops = []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: rate}, {Key: "consumer_byte_rate", Value: rate}}
	request := kmsg.NewPtrAlterClientQuotasRequest()
	request.Entries = append(request.Entries, entry)
	if answer, err := request.RequestWith(within(t), newClient(t, b)); err != nil || answer.Entries[0].ErrorCode != 0 {
		t.Fatalf("set the quota: %v, %+v", err, answer)
	}

	produced, consumed := make(throttles, 1), make(throttles, 1)
	producer := newClient(t, b, kgo.WithHooks(produced), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(1<<20))
	for range 2 {
		if err := producer.ProduceSync(within(t), &kgo.Record{Topic: "orders", Value: make([]byte, 6*rate)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	produced.expectThrottled(within(t), t, "producer")

	consumer := newClient(t, b, kgo.WithHooks(consumed), kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	for read := 0; read < 2; {
		fetches := consumer.PollFetches(within(t))
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		read += fetches.NumRecords()
	}
	consumed.expectThrottled(within(t), t, "consumer")
}
