package clients

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func kafkaJSScript() script {
	return script{
		name: "kafkajs", writes: []string{"none", "gzip", "snappy"}, reads: compressions,
		command: func(t *testing.T) harness.Command {
			return harness.Command{
				Program: harness.Find(t, "node"), Arguments: []string{"node/client.js"},
				Env: []string{"NODE_PATH=" + harness.Suite(t, "node/node_modules"), "KAFKAJS_NO_PARTITIONER_WARNING=1"},
			}
		},
	}
}

func kafkaJSClient() client { return kafkaJSScript().client() }

func TestKafkaJSIdempotentProducer(t *testing.T) {
	testtier.Nightly(t)
	broker := harness.Start(t, harness.Options{})
	topic := uniqueName(t)
	createTopic(t, broker.Bootstrap(), topic, 1)
	records := numbered("kafkajs", 500)
	kafkaJSScript().produce(t, broker.Bootstrap(), topic, records, "idempotent=true")
	compare(t, kafkaJSScript().consume(t, broker.Bootstrap(), topic, len(records)), records)
}

// kafkajs takes a batch's maximum timestamp only from the messages that have one, and gives the
// others the present time. Retention and time lookups go by that maximum.
func TestKafkaJSOldAndFreshRecordInOneBatch(t *testing.T) {
	testtier.Nightly(t)
	broker := harness.Start(t, harness.Options{Decodes: []string{"timestamp-lookup"}})
	for _, compression := range kafkaJSScript().writes {
		t.Run(compression, func(t *testing.T) {
			topic, began := uniqueName(t), time.Now()
			createTopic(t, broker.Bootstrap(), topic, 1)
			// The first batch of 100 is correct, so that the wrong one is not its connection's first.
			command := kafkaJSScript().command(t)
			command.Arguments = append(command.Arguments, "produce", "bootstrap="+broker.Bootstrap(), "topic="+topic, "compression="+compression)
			old := fmt.Sprintf(`{"value": "old", "timestamp": %d}`+"\n", began.Add(-30*24*time.Hour).UnixMilli())
			command.Input = strings.Repeat(old, 101) + `{"value": "fresh"}`
			command.Run(t)

			listed, err := kadm.NewClient(newFranz(t, broker.Bootstrap())).ListOffsetsAfterMilli(t.Context(), began.UnixMilli(), topic)
			if found, _ := listed.Lookup(topic, 0); err != nil || found.Err != nil || found.Offset != 101 {
				t.Errorf("the first record since the start is %+v, %v, want offset 101", found, err)
			}
		})
	}
}

func TestKafkaJSAdmin(t *testing.T) {
	testtier.Nightly(t)
	broker := harness.Start(t, harness.Options{})
	command := kafkaJSScript().command(t)
	command.Arguments = append(command.Arguments, "admin", "bootstrap="+broker.Bootstrap(), "topic="+uniqueName(t))
	command.Run(t)
}
