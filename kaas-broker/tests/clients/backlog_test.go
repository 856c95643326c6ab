package clients

import (
	"bytes"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// The default fetch.max.bytes ends inside the batch of the 59th partition.
func TestJavaReadsABacklogAboveItsFetchLimit(t *testing.T) {
	testtier.Nightly(t)
	broker := harness.Start(t, harness.Options{Overrides: map[string]string{"num.partitions": "64"}})
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap()), kgo.AllowAutoTopicCreation(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	records, value := make([]*kgo.Record, 64), bytes.Repeat([]byte("x"), 900_000)
	for i := range records {
		records[i] = &kgo.Record{Topic: "backlog", Partition: int32(i), Value: value}
	}
	if err := producer.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	output := tools{version: harness.Java44, address: broker.Bootstrap()}.run(t, "kafka-console-consumer",
		"--topic", "backlog", "--from-beginning", "--max-messages", "64",
		"--formatter-property", "print.partition=true", "--formatter-property", "print.value=false")
	if got := strings.Count(output, "Partition:"); got != len(records) {
		t.Errorf("the consumer has read %d of %d records", got, len(records))
	}
}
