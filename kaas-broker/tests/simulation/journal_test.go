package simulation

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// Each broker in turn loses power while many partitions and coordinator slots are busy. The records
// and offsets that it has acknowledged must come back from its journals.
func TestPowerOffIsRecoveredFromTheJournal(t *testing.T) { bubble.Play(t, 1, playPowerOff) }

func playPowerOff(t *testing.T, seed uint64) {
	const brokers, topic, width, groups = 3, "wide", 18, 24
	r := &run{t: t, seed: seed, cluster: New(t, seed, brokers), records: newLedger(t, topic, width)}
	defer r.cluster.End()
	client := r.client(firstProducer, kgo.DefaultProduceTopic(topic))
	defer client.Close()
	response, err := createTopic(t.Context(), client, topic, width)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil || !r.createSteady() {
		t.Fatalf("create topics: %v", err)
	}
	working, endWork := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { r.produceToAll(working, client) })
	committers := make([]*committer, groups)
	for i := range committers {
		committers[i] = newCommitter(r, judge+1+i)
		work.Go(func() { committers[i].commit(working) })
	}
	for node := range brokers {
		// Slow syncs make commits overlap, and only those are journaled.
		r.cluster.Inject(r.cluster.Process(node + 1).OnMounts(func(m *mount) fault { return m.Slow(40 * time.Millisecond) }))
		time.Sleep(3 * time.Second)
		r.cluster.Happen(Trouble{Kind: PowerOff, Node: node + 1, For: time.Second})
	}
	endWork()
	work.Wait()
	r.judge(r.records)
	for _, c := range committers {
		c.judge()
	}
	use := r.cluster.JournalUse()
	if use.TopicWrites == 0 || use.SlotWrites == 0 || use.Replays == 0 {
		t.Errorf("the run does not exercise the journal: %v", use)
	}
	if t.Failed() {
		t.Log(r.cluster.History())
	}
	t.Logf("seed %d: %d records, %v", seed, r.records.Acks(), use)
}

// produceToAll sends a record to every partition at once, again and again.
func (r *run) produceToAll(ctx context.Context, client *kgo.Client) {
	for number := 0; ctx.Err() == nil; number++ {
		s := ledger.Stamp{Producer: firstProducer, Number: number}
		for partition := range r.records.partitions {
			client.Produce(context.Background(), &kgo.Record{Partition: partition, Value: []byte(s.String())}, func(record *kgo.Record, err error) {
				if err != nil {
					r.t.Errorf("%s-%d: %v was not taken: %v", record.Topic, partition, s, err)
					return
				}
				r.records.Acknowledge(partition, record.Offset, s)
			})
		}
		time.Sleep(200 * time.Millisecond)
	}
	r.await("answers to all records", func(ctx context.Context) { _ = client.Flush(ctx) }, client.Close)
}
