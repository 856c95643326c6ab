package cli_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

const (
	segments      = "orders/*/0/*.log"
	journalFiles  = "__cluster.journal/*/*.journal"
	noJournal     = "kaas.journal.enable=false"
	alwaysJournal = "kaas.commit.interval.ms=1"
)

func only(lost int64) func(int64) bool { return func(offset int64) bool { return offset == lost } }

func TestRepairContinuesAboveALostEpoch(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 2)
	s.Expect("produce -t orders -p 0 a", 0)
	for range 3 { // only the manifest and the assignment have the epochs without records
		s.stop()
		s.start()
		s.Await("topics describe orders", 0)
	}
	s.stop()
	s.remove(s.files("orders/*/0/manifest.*"))
	must.Succeed(s.t, os.RemoveAll(s.files("orders/*/1")[0]))
	s.start()
	for _, partition := range []string{"0", "1"} {
		s.Await("repair-partition orders "+partition, 0, "repaired")
		s.Expect("produce -t orders b -p "+partition, 0)
	}
	s.Expect("consume -t orders -p 0 -e", 0, "a b")
}

func TestRepairOneWrongBit(t *testing.T) {
	testtier.Change(t)
	for _, brokers := range []int{1, 2} {
		t.Run(fmt.Sprint("offline on ", brokers), func(t *testing.T) {
			s := newSite(t, brokers, noJournal)
			s.produce(s.producer, 0, "order", 30, 0)
			s.kill()
			s.flip(segments, "order-10")
			s.start()
			s.Await("status", 1, "orders-0 is damaged and offline")
			s.Await("repair-partition --all --dry-run", 0, "orders-0: would be repaired (dry run)", "Lost offsets: 10 to 10", "!orders-1")
			s.Await("status", 1, "orders-0 is damaged and offline")
			s.expectKept(s.repair("orders 0").Partitions[0], only(10))
			s.Await("status", 0)
		})
		t.Run(fmt.Sprint("serving on ", brokers), func(t *testing.T) {
			s := newSite(t, brokers, noJournal)
			s.produce(s.producer, 0, "order", 30, 0)
			s.flip(segments, "order-10")
			s.Expect("repair-partition orders 0 --dry-run", 0, "Lost offsets: 10 to 10")
			s.produce(s.producer, 0, "later", 2, 0)
			s.expectKept(s.repair("orders 0").Partitions[0], only(10))
		})
	}
}

func TestRepairALostSegment(t *testing.T) {
	for name, damage := range map[string]func(string) error{"deleted": os.Remove, "emptied": func(path string) error { return os.Truncate(path, 0) }} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, 1)
			s.produce(s.producer, 0, "order", 5, 0)
			s.stop()
			must.Succeed(s.t, damage(s.files(segments)[0]))
			s.start()
			s.expectKept(s.repair("orders 0").Partitions[0], func(offset int64) bool { return offset < 5 })
		})
	}
}

func TestRepairALostDirectory(t *testing.T) {
	s := newSite(t, 1)
	s.produce(s.producer, 0, "order", 5, 0)
	s.stop()
	directory := filepath.Dir(s.files(segments)[0])
	must.Succeed(s.t, os.RemoveAll(directory))
	s.start()
	s.Expect("repair-partition orders 0 --dry-run", 0, "the directory is missing", "the offsets jump", "warning: orders-0 may lose records")
	if _, err := os.Stat(directory); err == nil {
		t.Error("the dry run has made the directory")
	}
	first := s.repair("orders 0").Partitions[0]
	s.expectKept(first, func(offset int64) bool { return offset < 5 })
	s.stop()
	must.Succeed(s.t, os.RemoveAll(directory))
	s.start()
	if second := s.repair("orders 0").Partitions[0]; second.NextOffset <= first.NextOffset {
		t.Errorf("offset %d is used again after a second loss", second.NextOffset)
	}
}

// Before a checkpoint, only the leader knows where the log ends.
func TestRepairATailThatIsCutShortUnderItsLeader(t *testing.T) {
	s := newSite(t, 1, noJournal)
	s.produce(s.producer, 0, "order", 5, 0)
	must.Succeed(s.t, os.Truncate(s.files(segments)[0], 100))
	s.Expect("repair-partition orders 0 --dry-run", 0, "Lost offsets: 1 to 4", "warning: orders-0 loses the records of 4 offsets")
	s.expectKept(s.repair("orders 0").Partitions[0], func(offset int64) bool { return offset > 0 && offset < 5 })
}

func TestRepairDirectRecordsAfterJournaledOnes(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1, alwaysJournal)
	s.produce(s.producer, 0, "journaled", 10, 0)
	s.produce(s.producer, 0, "direct", 5, 40<<10)
	s.kill()
	s.flip(segments, "direct-1")
	s.start()
	s.expectKept(s.repair("orders 0").Partitions[0], only(11))
}

func TestRepairAfterAPowerCut(t *testing.T) {
	testtier.Change(t)
	for name, c := range map[string]struct {
		damage  func(*site)
		missing func(int64) bool
	}{
		"wrong bit in the journal": {func(s *site) { s.flip(journalFiles, "order-4") }, only(4)},
		"journal file deleted":     {func(s *site) { must.Succeed(s.t, os.Remove(s.holder())) }, func(offset int64) bool { return offset < 10 }},
		"journal deleted":          {func(s *site) { must.Succeed(s.t, os.RemoveAll(filepath.Dir(s.holder()))) }, func(offset int64) bool { return offset < 10 }},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, 1, alwaysJournal)
			s.produce(s.producer, 0, "order", 10, 0)
			s.kill()
			must.Succeed(s.t, os.Truncate(s.files(segments)[0], 0)) // it was never synced
			c.damage(s)
			s.start()
			s.Await("status", 1, "orders-0 is damaged and offline")
			s.expectKept(s.repair("orders 0").Partitions[0], c.missing)
			s.repair("--all")
			s.Await("status", 0)
			s.Expect("repair-partition --all", 0, "No broker reports a damaged partition")
		})
	}
}

// holder returns the journal file that has the records.
func (s *site) holder() string {
	paths := s.files(journalFiles)
	return paths[slices.IndexFunc(paths, func(path string) bool { info, err := os.Stat(path); return err == nil && info.Size() > 0 })]
}

// begin opens a transaction with one record in each partition.
func (s *site) begin(producer *kgo.Client, value string) {
	s.t.Helper()
	must.Succeed(s.t, producer.BeginTransaction())
	s.produce(producer, 0, value, 1, 0)
	s.produce(producer, 1, value, 1, 0)
}

func (s *site) expectCommitted(partition int32, want ...string) {
	s.t.Helper()
	got := slices.DeleteFunc(slices.Sorted(maps.Values(s.read(partition))), func(value string) bool { return strings.HasPrefix(value, "end-") })
	if !slices.Equal(got, want) {
		s.t.Errorf("read_committed gets %q of partition %d, want %q", got, partition, want)
	}
}

func TestRepairFencesTheProducerOfAnAbortedTransaction(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1, noJournal)
	s.begin(s.client(kgo.TransactionalID("payments"), kgo.TransactionTimeout(10*time.Minute)), "open")
	s.produce(s.producer, 0, "plain", 3, 0)
	s.kill()
	s.flip(segments, "plain-0")
	s.flip(segments, "plain-1") // the two may hide a marker
	s.start()
	s.Await("repair-partition orders 0 --dry-run", 0, "from offset 0 (transactional id payments)", "!fenced")
	s.Expect("repair-partition orders 0", 0, "(transactional id payments); its producer is fenced")
	s.expectCommitted(0, "plain-2.")
	s.expectCommitted(1)
}

// The coordinator loses the record that adds partition 1 to an open transaction.
func TestRepairACoordinatorPartition(t *testing.T) {
	s := newSite(t, 1)
	number := slot.Of("payments", slot.DefaultCount)
	producer := s.client(kgo.TransactionalID("payments"))
	s.begin(producer, "committed")
	must.Succeed(s.t, producer.EndTransaction(s.ctx, kgo.TryCommit))
	s.begin(producer, "open")
	s.Expect("groups reset-offsets payments -t orders --to 1", 0)
	s.stop()
	s.flip(fmt.Sprintf("__cluster/__coordinator/%d/*.log", number), `"partitions":[0,1]`)
	s.start()
	s.Await("status", 1, fmt.Sprintf("coordinator partition %d is damaged", number))
	s.Expect("repair-partition --all", 0, fmt.Sprintf("__coordinator-%d: repaired", number), "orders-1: aborted the hanging transaction")
	s.Await("groups describe payments", 0, "orders 0 1 ")
	producer = s.client(kgo.TransactionalID("payments"))
	s.begin(producer, "restarted")
	must.Succeed(s.t, producer.EndTransaction(s.ctx, kgo.TryCommit))
	s.expectCommitted(0, "committed-0.", "restarted-0.")
	s.expectCommitted(1, "committed-0.", "restarted-0.")
}

func TestRepairAbortsATransactionThatNoCoordinatorKnows(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1)
	number := slot.Of("payments", slot.DefaultCount)
	s.begin(s.client(kgo.TransactionalID("payments")), "open")
	s.stop()
	must.Succeed(s.t, os.Remove(s.files(fmt.Sprintf("__cluster/__coordinator/%d/*.log", number))[0]))
	s.start()
	s.Expect(fmt.Sprint("repair-partition __coordinator ", number), 0, "repaired", "orders-0: aborted the hanging", "orders-1: aborted the hanging")
	s.expectCommitted(0)
	s.expectCommitted(1)
}

func TestAbortAHangingTransaction(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1, "transaction.partition.verification.enable=false")
	builder := batch.NewBuilder()
	builder.Transactional, builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = true, 0, 0, 0
	builder.Add(time.Now().UnixMilli(), nil, []byte("open"))
	records, err := builder.Build()
	must.Succeed(t, err)
	s.produce(s.producer, 0, "plain", 1, 0) // for the producer id 0
	s.producer.Close()
	s.producer = s.client()
	request := &kmsg.ProduceRequest{TransactionID: new("payments"), Acks: -1, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{
		{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: 1, Records: records}}},
	}}
	response, err := request.RequestWith(s.ctx, s.client(kgo.MaxVersions(kversion.V3_7_0())))
	must.Succeed(t, err)
	must.Succeed(t, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
	s.produce(s.producer, 1, "later", 1, 0)
	const abort = "transactions abort --topic orders --partition 1 --start-offset "
	s.Expect(abort+"1", 1, "no open transaction begins there")
	s.Expect(abort+"0 --dry-run", 0, "would be aborted")
	s.Expect(abort+"0", 0, "transaction at offset 0 of orders-1: aborted")
	s.Expect(abort+"0", 1, "no open transaction begins there")
	s.expectCommitted(1, "later-0.")
}

func TestRepairRefusals(t *testing.T) {
	s := newSite(t, 1)
	for _, line := range []string{"", "orders", "orders one", "orders 0 1", "orders 0 --all", "-- orders -1"} {
		s.Expect("repair-partition "+line, 2)
	}
	s.Expect("repair-partition missing 0", 1, "there is no topic missing")
	s.Expect("repair-partition orders 2", 1, "has no partition 2")
	s.Expect("repair-partition __coordinator 99", 1, "unknown partition")

	b, _ := serve(t, nil, config.Input{Args: []string{"--override", "authorizer.class.name=" + config.StandardAuthorizer}})
	clitest.NewShell(t, b.Addr("PLAINTEXT").String()).Expect("repair-partition __coordinator 0", 1, "CLUSTER_AUTHORIZATION_FAILED")

	kafka, _ := serveWith(t, broker.Options{WrapAPI: ignoreOperations}, config.Input{})
	clitest.NewShell(t, kafka.Addr("PLAINTEXT").String()).Expect("repair-partition __coordinator 0", 1, "cannot repair partitions")
}

// A serving broker does not verify what it sends, so the consumer finds the wrong CRC. The hint
// depends on the text of franz-go's error.
func TestConsumeSuggestsARepairForAWrongCRC(t *testing.T) {
	s := newSite(t, 1, noJournal)
	s.produce(s.producer, 0, "order", 3, 0)
	s.flip(segments, "order-1")
	const hint = "repair-partition --dry-run orders 0"
	s.Expect("consume -t orders --from-beginning --timeout-ms 10000", 1, "read partition 0 of topic orders: a batch is damaged", "kaas "+hint)
	s.Await("status", 1, "orders-0 is damaged")
	s.Expect("consume -t orders --partition 0 --offset 1 --timeout-ms 10000", 1, "CORRUPT_MESSAGE", "kaas "+hint)
	s.Expect(hint, 0, "Lost offsets: 1 to 1")
}
