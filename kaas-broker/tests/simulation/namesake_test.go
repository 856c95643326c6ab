package simulation

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const softDeletion = "kaas.topic.soft.delete.ms=3600000"

// A broker that is cut off does not hear of a deletion. Once another topic has the name, it must
// not acknowledge records for the deleted one. With seed 2, its commits use the journal.
func TestDeletedTopicTakesNoRecordsOfItsSuccessor(t *testing.T) {
	bubble.Play(t, 2, func(t *testing.T, seed uint64) {
		create := func(r *run, client *kgo.Client) {
			if err := deleteOrCreateSteady(client, false); err != nil {
				t.Errorf("create the topic again: %v", err)
			}
		}
		reuseName(t, seed, "created again", nil, create)
		reuseName(t, seed, "created beside a soft-deleted topic", nil, create, softDeletion)

		var first uuid.UUID
		replace := func(r *run, client *kgo.Client) {
			first = r.steadyID
			if err := deleteOrCreateSteady(client, true); err != nil {
				t.Errorf("delete the first topic: %v", err)
			}
			create(r, client)
		}
		restore := func(_ *run, client *kgo.Client) {
			outcomes, err := admin.New(client, waitTimeout).RestoreTopic(context.Background(), steady, first, false)
			if err != nil || outcomes[0].Error != "" {
				t.Errorf("restore the first topic: %+v, %v", outcomes, err)
			}
		}
		reuseName(t, seed, "restored", replace, restore, softDeletion)
	})
}

// reuseName deletes the steady topic while one of its leaders is cut off from the other brokers.
// After reuse has put another topic in service, a new client of that leader produces. prepare may
// be nil.
func reuseName(t *testing.T, seed uint64, what string, prepare, reuse func(*run, *kgo.Client), settings ...string) {
	t.Logf("the topic is %s", what)
	r := &run{t: t, seed: seed, cluster: New(t, seed, 3, settings...)}
	defer r.cluster.End()
	time.Sleep(10 * time.Second) // until all brokers get partitions
	if !r.createSteady() {
		return
	}
	controller := r.cluster.who(Controller)
	cutOff := r.cluster.Process(1 + controller.Node%3)
	client := r.client(administrator, kgo.SeedBrokers(controller.Address()))
	defer client.Close()
	if prepare != nil {
		prepare(r, client)
	}
	if r.produceAt(cutOff).Acks() == 0 {
		t.Fatalf("%s leads no partition", cutOff.Name)
	}

	// Without a session, a broker reads the assignment from the volume at intervals.
	slowReads := cutOff.Mount(testcluster.ClusterDir).HangCalls(func(op vfs.Op) bool {
		return !op.After && strings.Contains(op.Path+op.Name, "assignment")
	})
	cut := testcluster.All(r.cluster.fault(cutOff, Trouble{Kind: CutPeers}), slowReads)
	cut(true)
	if err := deleteOrCreateSteady(client, true); err != nil {
		t.Errorf("delete the topic: %v", err)
	}
	reuse(r, client)
	records := r.produceAt(cutOff)
	cut(false)

	time.Sleep(10 * time.Second)
	r.judge(records)
}

// produceAt sends one broker a record for each partition, and names the topic without its id.
func (r *run) produceAt(broker *process) *topicLedger {
	client := r.client(firstProducer, kgo.SeedBrokers(broker.Address()), kgo.MaxVersions(kversion.V3_7_0()), kgo.RequestRetries(0))
	defer client.Close()
	records := newLedger(r.t, steady, partitions)
	s := ledger.Stamp{Producer: firstProducer}
	builder := batch.NewBuilder()
	builder.Add(time.Now().UnixMilli(), nil, []byte(s.String()))
	encoded, err := builder.Build()
	if err != nil {
		r.t.Errorf("build a batch: %v", err)
	}
	request := kmsg.NewPtrProduceRequest()
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: steady}}
	for partition := range records.partitions {
		row := kmsg.ProduceRequestTopicPartition{Partition: partition, Records: encoded}
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, row)
	}
	response, err := request.RequestWith(context.Background(), client.SeedBrokers()[0])
	if err != nil {
		r.t.Errorf("produce at %s: %v", broker.Name, err)
		return records
	}
	for _, row := range response.Topics[0].Partitions {
		if row.ErrorCode == 0 {
			records.Acknowledge(row.Partition, row.BaseOffset, s)
		}
	}
	return records
}
