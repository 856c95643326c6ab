package backup

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/restic"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/s3rig"
)

const (
	partitions = 3
	timeout    = 2 * time.Minute
)

func kaas(t testing.TB, line string) string {
	t.Helper()
	return harness.Command{Program: harness.Binary(t), Arguments: strings.Fields(line)}.Run(t)
}

func connect(t testing.TB, bootstrap string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.MetadataMinAge(100*time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	must.Succeed(t, err)
	t.Cleanup(client.Close)
	return client
}

// transfers writes each number to two topics on two volumes, in one transaction.
type transfers struct {
	client          *kgo.Client
	begun, finished atomic.Int64 // how many transactions
}

func (w *transfers) next(ctx context.Context) error {
	number := w.begun.Add(1) - 1
	if err := w.client.BeginTransaction(); err != nil {
		return err
	}
	record := func(topic string) *kgo.Record {
		return &kgo.Record{Topic: topic, Partition: int32(number % partitions), Key: strconv.AppendInt(nil, number, 10), Value: make([]byte, 50_000)}
	}
	if err := w.client.ProduceSync(ctx, record("debits"), record("credits")).FirstErr(); err != nil {
		return err
	}
	if err := w.client.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return err
	}
	w.finished.Add(1)
	return nil
}

func (w *transfers) await(t *testing.T, more int64) {
	t.Helper()
	want := w.finished.Load() + more
	harness.Eventually(t, timeout, func() error {
		if got := w.finished.Load(); got < want {
			return fmt.Errorf("%d of %d transactions", got, want)
		}
		return nil
	})
}

// committed returns the sorted numbers in a topic. It writes an end mark to each partition, which an
// open transaction would keep from being read.
func committed(t *testing.T, bootstrap, topic string) (numbers []int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	client := connect(t, bootstrap, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(100*time.Millisecond))
	for partition := range int32(partitions) {
		must.Succeed(t, client.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: partition}).FirstErr())
	}
	for marks := 0; marks < partitions; {
		fetches := client.PollFetches(ctx)
		must.Succeed(t, fetches.Err())
		for _, record := range fetches.Records() {
			if record.Key == nil {
				marks++
				continue
			}
			number, err := strconv.Atoi(string(record.Key))
			must.Succeed(t, err)
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	return numbers
}

func TestBackupToADirectory(t *testing.T) {
	t.Parallel()
	backupUnderLoad(t, restic.Init(t, t.TempDir()))
}

// It is not parallel, because the rig sets this process's variables.
func TestBackupToS3(t *testing.T) {
	testtier.Nightly(t)
	backupUnderLoad(t, restic.Init(t, startS3(t)))
}

// startS3 returns the location of a repository, in restic's syntax.
func startS3(t *testing.T) string {
	t.Helper()
	harness.NeedKaas(t)
	harness.Find(t, "restic")
	server, err := s3rig.Start(harness.Root(t), "seaweedfs")
	if err != nil {
		harness.Missing(t, err.Error())
	}
	t.Cleanup(func() { server.Close() })
	location, err := url.Parse(server.URL("restic"))
	must.Succeed(t, err)
	return "s3:" + location.Query().Get("endpoint") + "/" + location.Host + location.Path
}

func backupUnderLoad(t *testing.T, repository *restic.Repository) {
	data, flags := t.TempDir(), []string{"--cluster-dir", t.TempDir(), "--log-dirs", "bulk=" + t.TempDir()}
	cluster := harness.StartCluster(t, 3, harness.Options{Dir: data, Flags: flags})
	bootstrap := cluster.Bootstrap()
	harness.Eventually(t, timeout, func() error {
		if listed := kaas(t, "volumes -b "+bootstrap); strings.Contains(listed, "offline") {
			return fmt.Errorf("a volume is offline:\n%s", listed)
		}
		return nil
	})
	kaas(t, "topics create debits -p 3 -c kaas.volumes=default -b "+bootstrap)
	kaas(t, "topics create credits -p 3 -c kaas.volumes=bulk -b "+bootstrap)
	kaas(t, "groups reset-offsets billing -t debits --to 0 -b "+bootstrap)

	w := &transfers{client: connect(t, bootstrap, kgo.TransactionalID("transfers"))}
	var stopped atomic.Bool
	var load sync.WaitGroup
	stop := func() {
		stopped.Store(true)
		load.Wait()
	}
	defer stop()
	load.Go(func() {
		for !stopped.Load() {
			if err := w.next(t.Context()); err != nil {
				t.Errorf("a transaction has failed: %v", err)
				return
			}
		}
	})
	w.await(t, 80) // more than a snapshot copies
	atLeast := w.finished.Load()
	repository.Snapshot(t, bootstrap)
	atMost := w.begun.Load()
	w.await(t, 10)
	stop()
	repository.Backup(t, bootstrap)

	for _, b := range cluster.Brokers {
		b.Kill(t)
	}
	repository.Restore(t, append(flags, "--data-dir", data)...)
	cluster.Resume(t)
	cluster.Settle(t)

	debits := committed(t, bootstrap, "debits")
	count := int64(len(debits))
	if count < atLeast || count > atMost || debits[count-1] != int(count-1) || len(slices.Compact(slices.Clone(debits))) != len(debits) {
		t.Errorf("want the first %d to %d numbers, got %v", atLeast, atMost, debits)
	}
	// The transactional id goes on, with the next number.
	again := &transfers{client: connect(t, bootstrap, kgo.TransactionalID("transfers"))}
	again.begun.Store(count)
	must.Succeed(t, again.next(t.Context()))
	if credits := committed(t, bootstrap, "credits"); !slices.Equal(credits, append(debits, int(count))) {
		t.Errorf("after one more transaction, the credits of %d debits are %v", count, credits)
	}
	offsets, err := kadm.NewClient(again.client).FetchOffsets(t.Context(), "billing")
	if err != nil || len(offsets["debits"]) != partitions {
		t.Errorf("the committed offsets are %v: %v", offsets, err)
	}
}

func TestASecondBackupReadsLittle(t *testing.T) {
	t.Parallel()
	harness.NeedKaas(t)
	repository, broker := restic.Init(t, t.TempDir()), harness.Start(t, harness.Options{})
	kaas(t, "topics create events -p 3 -b "+broker.Bootstrap())
	client, random := connect(t, broker.Bootstrap()), rand.NewChaCha8([32]byte{})
	write := func(count int32) {
		var records []*kgo.Record
		for i := range count {
			records = append(records, &kgo.Record{Topic: "events", Partition: i % partitions, Value: make([]byte, 10_000)})
			_, _ = random.Read(records[i].Value)
		}
		must.Succeed(t, client.ProduceSync(t.Context(), records...).FirstErr())
	}
	write(6000)
	repository.Snapshot(t, broker.Bootstrap())
	if read, total := repository.Backup(t, broker.Bootstrap()); read != total || total < 60e6 {
		t.Fatalf("the first backup has read %d of %d bytes", read, total)
	}
	again := func(after string) {
		write(60)
		repository.Snapshot(t, broker.Bootstrap())
		read, total := repository.Backup(t, broker.Bootstrap())
		t.Logf("after %s, restic has read %d of %d bytes", after, read, total)
		if read < 600e3 || read >= total/20 {
			t.Error("want the new records, and less than 5 %")
		}
	}
	again("1 % of new records")
	broker.Kill(t)
	broker.Resume(t)
	again("a new leader epoch and another 1 %")
}
