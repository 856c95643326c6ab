package hostile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// Connections get the files that idle partitions leave, and lose them when all partitions become
// busy at once.
func TestConnectionsBorrowTheFilesOfIdlePartitions(t *testing.T) {
	const partitions, connections = 600, 2900
	limited := filepath.Join(t.TempDir(), "kaas")
	script := fmt.Sprintf("#!/bin/sh\nulimit -n 4096\nexec '%s' \"$@\"\n", harness.Binary(t))
	if err := os.WriteFile(limited, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KAAS_BIN", limited)
	broker := start(t, harness.Options{Overrides: map[string]string{"kaas.open.files.per.partition": "5"}})
	createTopic(t, broker.Bootstrap(), "wide", partitions)
	for number := range connections {
		if _, err := dial(t, broker.Bootstrap()).Call(kmsg.NewPtrApiVersionsRequest(), time.Minute); err != nil {
			t.Fatalf("connection %d: %v", number+1, err)
		}
	}
	request := produceRequest(8, "wide", -1, bomb(t, 0, 5000, 1))
	request.TimeoutMillis = 120_000
	topic := &request.Topics[0]
	for index := int32(1); index < partitions; index++ {
		topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: index, Records: topic.Partitions[0].Records})
	}
	producer := dial(t, broker.Bootstrap())
	for range 3 {
		response, err := producer.Call(request, 2*time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range response.(*kmsg.ProduceResponse).Topics[0].Partitions {
			if p.ErrorCode != 0 {
				t.Fatalf("partition %d: error %d", p.Partition, p.ErrorCode)
			}
		}
	}
	if log := broker.Log(); !strings.Contains(log, "closed connections because") {
		t.Errorf("the partitions did not need the connections' files:\n%s", log)
	}
}
