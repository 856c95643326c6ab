package endurance

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
)

// These topics stay, so that what refers to them has to expire by itself.
const (
	ledgerTopic = "ledger" // its records are checked at the end
	inputTopic  = "input"  // for the groups
)

func stamped(s ledger.Stamp) *kgo.Record {
	return &kgo.Record{Topic: ledgerTopic, Partition: int32(s.Number % partitions), Value: []byte(s.String())}
}

// produce writes to the ledger as a new idempotent producer.
func (j *job) produce(count int) (acknowledged []*kgo.Record) {
	j.withClient("produce", func(ctx context.Context, client *kgo.Client) error {
		stamp := ledger.Stamp{Producer: int(j.producers.Add(1))}
		for stamp.Number = range count {
			r := stamped(stamp)
			if err := client.ProduceSync(ctx, r).FirstErr(); err != nil {
				return err
			}
			j.ledger.Acknowledge(r.Partition, r.Offset, stamp)
			acknowledged = append(acknowledged, r)
			time.Sleep(200 * time.Millisecond)
		}
		return nil
	})
	return acknowledged
}

// transaction commits, aborts or abandons a transaction of a new transactional id.
func transaction(j *job) {
	j.withClient("transaction", func(ctx context.Context, client *kgo.Client) error {
		stamp := ledger.Stamp{Producer: int(j.producers.Add(1)), Transaction: 1}
		j.ledger.Expect(stamp.In(), partitions, ledger.Open)
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		for stamp.Number = range partitions {
			if err := client.ProduceSync(ctx, stamped(stamp)).FirstErr(); err != nil {
				return err
			}
		}
		switch j.round % 3 {
		case 1:
			j.ledger.Expect(stamp.In(), partitions, ledger.Aborted)
			return client.EndTransaction(ctx, kgo.TryAbort)
		case 2:
			return nil
		}
		j.ledger.Expect(stamp.In(), partitions, ledger.InDoubt)
		err := client.EndTransaction(ctx, kgo.TryCommit)
		if err == nil {
			j.ledger.Expect(stamp.In(), partitions, ledger.Committed)
		}
		return err
	}, kgo.TransactionalID(j.name), kgo.TransactionTimeout(15*time.Second))
}

// checkLedger reads all records, and then lets them expire.
func checkLedger(j *job) {
	if logs := j.verify(ledgerTopic, j.produce(partitions)); j.err == nil {
		j.ledger.Check(logs, ledger.Rules{InTurn: true, Gaps: ledger.AnyPartition})
	}
	j.kaas("topics", "alter", ledgerTopic, "--config", "retention.ms=1000")
}

// consumerGroup leaves a group with offsets behind. Static members do not even leave it.
func consumerGroup(j *job) {
	options := []kgo.Opt{kgo.ConsumerGroup(j.name), kgo.ConsumeTopics(inputTopic), kgo.DisableAutoCommit()}
	if j.round%2 == 1 {
		options = append(options, kgo.ServerSideBalancer())
	}
	if j.round%3 == 2 {
		options = append(options, kgo.InstanceID(j.name))
	}
	if j.round%5 == 3 {
		options = append(options, kgo.ConsumeRegex())
	}
	j.withClient("consume", func(ctx context.Context, client *kgo.Client) error {
		fetches := client.PollRecords(ctx, 1)
		if err := fetches.Err(); err != nil {
			return err
		}
		return client.CommitRecords(ctx, fetches.Records()...)
	}, options...)
}

// commitOffset commits for a group without members.
func (j *job) commitOffset(topic string) {
	j.admin("commit", nil, func(ctx context.Context, admin *kadm.Client) error {
		var offsets kadm.Offsets
		offsets.AddOffset(topic, 0, 1, -1)
		return admin.CommitAllOffsets(ctx, j.name, offsets)
	})
}

// shareGroup deletes its group, because share groups do not expire.
func shareGroup(j *job) {
	j.kaas("config", "set", "--group", j.name, "share.auto.offset.reset=earliest")
	j.withClient("consume", func(ctx context.Context, client *kgo.Client) error {
		fetches := client.PollFetches(ctx)
		for i, r := range fetches.Records() {
			r.Ack([]kgo.AckStatus{kgo.AckRelease, kgo.AckAccept, kgo.AckReject}[i%3])
		}
		return fetches.Err()
	}, kgo.ShareGroup(j.name), kgo.ConsumeTopics(inputTopic))
	j.admin("delete the group", kerr.GroupIDNotFound, func(ctx context.Context, admin *kadm.Client) error {
		_, err := admin.DeleteGroup(ctx, j.name)
		return err
	})
	j.kaas("config", "unset", "--group", j.name, "share.auto.offset.reset")
}
