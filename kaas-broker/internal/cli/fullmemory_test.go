package cli_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestFullMemoryRefusesRecordsAndDropsNone(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	broker := brokertest.Start(t, brokertest.Memory(8<<20))
	sh := clitest.NewShell(t, broker.Addr())
	sh.Expect("topics create orders -c retention.ms=-1 -c segment.bytes=200000", 0)
	// The retries outlast the broker's look at its free space, which must not drop old segments.
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addr()), kgo.DisableIdempotentWrite(), kgo.RecordDeliveryTimeout(3*time.Second),
		kgo.MetadataMinAge(50*time.Millisecond), kgo.ProducerBatchCompression(kgo.NoCompression()))
	must.Succeed(t, err)
	defer client.Close()
	const twiceTheMemory = 320
	acknowledged := 0
	for ; acknowledged < twiceTheMemory; acknowledged++ {
		err = client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: make([]byte, 50<<10)}).FirstErr()
		if err != nil {
			break
		}
	}
	if !errors.Is(err, kerr.KafkaStorageError) && !errors.Is(err, kgo.ErrRecordTimeout) {
		t.Fatalf("after %d records, the answer is %v", acknowledged, err)
	}
	sh.Await("status", 1, "is full and refuses records")
	sh.Expect("topics delete-records orders --before end", 0, fmt.Sprintf("start offset: 0 -> %d", acknowledged))
	sh.Await("produce -t orders again", 0)
}

func TestPartitionsThatDoNotFitAreRefusedWithTheReason(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t, brokertest.Memory(8<<20)).Addr())
	sh.Expect("topics create orders", 0)
	for _, line := range []string{"topics create wide -p 1000", "topics alter orders -p 1000"} {
		sh.Expect(line, 1, "KAFKA_STORAGE_ERROR", "too little free space", "kaas status")
	}
	sh.Expect("topics create narrow -p 2", 0)
}
