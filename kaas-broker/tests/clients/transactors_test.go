package clients

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// transactor is a transactional producer that takes one step at a time, and fails the test at any
// error. One name is its transactional id, its topic and its group. The steps are:
//
//	begin VALUE    begins a transaction, and writes the value to partitions 0 and 1
//	commit OFFSET  adds the group's offset of partition 0, and commits
//	abort
type transactor func(verb string, argument ...string)

// processTransactor is a program that reads steps, and prints a line after each.
func processTransactor(t *testing.T, command harness.Command) transactor {
	done := make(chan struct{}, 1)
	process := harness.Launch(t, command, func(string) { done <- struct{}{} })
	return func(verb string, argument ...string) {
		t.Helper()
		process.Say(t, append([]string{verb}, argument...)...)
		harness.Eventually(t, 2*time.Minute, func() error {
			select {
			case <-done:
				return nil
			default:
			}
			if process.Left() {
				t.Fatalf("%s %v: the client has exited", verb, argument)
			}
			return errors.New(verb + " has not returned")
		})
	}
}

func javaTransactor(version string) func(t *testing.T, address, name string) transactor {
	return func(t *testing.T, address, name string) transactor {
		return processTransactor(t, harness.JavaSource(t, version, "testdata/Transactor.java", address, name))
	}
}

func (s script) transactor(t *testing.T, address, name string) transactor {
	command := s.command(t)
	command.Arguments = append(command.Arguments, "steps", "bootstrap="+address, "topic="+name)
	return processTransactor(t, command)
}

// goTransactor makes a transactor of the calls of a client in this process.
func goTransactor(t *testing.T, begin func(value string) error, commit func(offset int64) error, abort func() error) transactor {
	return func(verb string, argument ...string) {
		t.Helper()
		var err error
		switch verb {
		case "begin":
			err = begin(argument[0])
		case "commit":
			offset, _ := strconv.ParseInt(argument[0], 10, 64)
			err = commit(offset)
		default:
			err = abort()
		}
		if err != nil {
			t.Fatalf("%s %v: %v", verb, argument, err)
		}
	}
}

// franzTransactor follows the first transaction protocol.
func franzTransactor(t *testing.T, address, name string) transactor {
	client := newFranz(t, address, kgo.TransactionalID(name), kgo.DefaultProduceTopic(name),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MaxVersions(kversion.V3_7_0()))
	begin := func(value string) error {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		return client.ProduceSync(t.Context(), &kgo.Record{Value: []byte(value)}, &kgo.Record{Partition: 1, Value: []byte(value)}).FirstErr()
	}
	commit := func(offset int64) error {
		if err := franzSendOffset(t, client, name, offset); err != nil {
			return err
		}
		return client.EndTransaction(t.Context(), kgo.TryCommit)
	}
	return goTransactor(t, begin, commit, func() error { return client.EndTransaction(t.Context(), kgo.TryAbort) })
}

// franzSendOffset sends the requests of a GroupTransactSession, which would need a consumer. The
// client routes and retries them in the same way.
func franzSendOffset(t *testing.T, client *kgo.Client, name string, offset int64) error {
	id, epoch, err := client.ProducerID(t.Context())
	if err != nil {
		return err
	}
	add := &kmsg.AddOffsetsToTxnRequest{TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, Group: name}
	added, err := add.RequestWith(t.Context(), client)
	if err != nil {
		return err
	}
	stage := &kmsg.TxnOffsetCommitRequest{TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, Group: name, Generation: -1}
	stage.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: name, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}}
	staged, err := stage.RequestWith(t.Context(), client)
	if err != nil {
		return err
	}
	return errors.Join(kerr.ErrorForCode(added.ErrorCode), kerr.ErrorForCode(staged.Topics[0].Partitions[0].ErrorCode))
}

func saramaTransactor(t *testing.T, address, name string) transactor {
	config := saramaConfig(sarama.V2_8_0_0)
	config.Producer.Idempotent, config.Producer.Transaction.ID, config.Net.MaxOpenRequests = true, name, 1
	producer, err := sarama.NewSyncProducer(strings.Split(address, ","), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = producer.Close() })
	begin := func(value string) error {
		if err := producer.BeginTxn(); err != nil {
			return err
		}
		return producer.SendMessages([]*sarama.ProducerMessage{
			{Topic: name, Value: sarama.StringEncoder(value)}, {Topic: name, Partition: 1, Value: sarama.StringEncoder(value)},
		})
	}
	commit := func(offset int64) error {
		if err := producer.AddOffsetsToTxn(map[string][]*sarama.PartitionOffsetMetadata{name: {{Offset: offset}}}, name); err != nil {
			return err
		}
		return producer.CommitTxn()
	}
	return goTransactor(t, begin, commit, producer.AbortTxn)
}
