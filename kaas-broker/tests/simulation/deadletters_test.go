package simulation

import (
	"context"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// A share group rejects half of its records while the leaders of its topic and of its dead-letter
// topic, and its coordinator, are killed and frozen. Every record is accepted or has a letter.
func TestDeadLetters(t *testing.T) { bubble.Play(t, 2, playDeadLetters) }

const letterTopic = "dlq.steady"

func playDeadLetters(t *testing.T, seed uint64) {
	q := &workQueue{random: rand.New(rand.NewPCG(seed, 1191))}
	settings := append(shareSettings(), "errors.deadletterqueue.auto.create.topics.enable=true")
	q.run = &run{t: t, seed: seed, cluster: New(t, seed, 3, settings...)}
	defer func() {
		if q.cluster.End(); t.Failed() {
			t.Log(q.cluster.History())
		}
	}()
	if !q.createSteady() {
		return
	}
	q.configure("share.auto.offset.reset", "earliest")
	q.configure("errors.deadletterqueue.topic.name", letterTopic)
	q.configure("errors.deadletterqueue.copy.record.enable", "true")
	q.alsoStrike = q.letterLeader
	ledger := q.consumeAll(3)
	letters := q.letters()
	for _, j := range q.stored() {
		if !ledger.accepted[j] && letters[job{partition: j.partition, offset: j.offset}] == 0 {
			t.Errorf("%+v was not accepted, and has no letter", j)
		}
	}
	t.Logf("seed %d: %d kills and freezes, %d records accepted, %d with letters", seed, q.faults, len(ledger.accepted), len(letters))
}

func (q *workQueue) letterLeader() (node int) {
	q.repeat("find the leader of the letters", func(ctx context.Context, client *kgo.Client) error {
		topics, err := kadm.NewClient(client).ListTopics(ctx, letterTopic)
		node = max(Controller, int(topics[letterTopic].Partitions[0].Leader))
		return err
	})
	return node
}

// letters counts the letters of each record.
func (q *workQueue) letters() map[job]int {
	var end int64
	q.repeat("list the letters", func(ctx context.Context, client *kgo.Client) error {
		end = ends(ctx, client, letterTopic, 1)[0]
		return ctx.Err()
	})
	client, counts := q.reader(judge, letterTopic, 1), map[job]int{}
	defer client.Close()
	q.await("reading the letters", func(ctx context.Context) {
		for next := int64(0); ctx.Err() == nil && next < end; {
			client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
				partition, _ := strconv.Atoi(string(r.Headers[1].Value))
				offset, _ := strconv.ParseInt(string(r.Headers[2].Value), 10, 64)
				counts[job{partition: int32(partition), offset: offset}]++
				next = r.Offset + 1
			})
		}
	}, client.Close)
	return counts
}
