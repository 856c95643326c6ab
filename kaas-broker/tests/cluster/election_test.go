package cluster

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const (
	crashTopic      = "crash"
	crashPartitions = 100
	// Each partition gets a record in each crashPace, which is 2 MB/s in all.
	crashRecordBytes = 2000
	crashPace        = 100 * time.Millisecond
)

// Each round has a new cluster, because a broker that crashes again waits longer for its partitions.
// Sarama's five retries last half a second, so this test needs a quiet machine. It prints the times.
func TestSaramaLosesNoSendInACrash(t *testing.T) {
	testtier.Soak(t)
	for round := range 3 {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			c := harness.StartCluster(t, 3, harness.Options{})
			createReplicated(t, c, crashPartitions, crashTopic)
			for _, find := range []func(testing.TB) *harness.Broker{c.Follower, c.Controller} {
				if failed := killUnderSarama(t, c, find(t)); failed > 0 {
					t.Errorf("%d sends have failed", failed)
				}
			}
		})
	}
}

// Brokers 1 and 3 run the last release. The lowest node id is first in turn, so the controller's role
// passes between the versions. Sends can fail, because that release finds a successor late.
func TestControllerCrashesBesideTheLastRelease(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	released := harness.LastRelease(t).Binary(t)
	c, dir := &harness.Cluster{}, t.TempDir()
	for _, binary := range []string{released, harness.Binary(t), released} {
		c.Add(t, harness.Options{Dir: dir, Binary: binary})
	}
	createReplicated(t, c, crashPartitions, crashTopic)
	for range 3 {
		killUnderSarama(t, c, c.Controller(t))
	}
}

// killUnderSarama kills a broker while sarama sends as it does in Dapr. It waits until every partition
// has taken a record, restarts the broker, and returns how many sends have failed.
func killUnderSarama(t *testing.T, c *harness.Cluster, victim *harness.Broker) (failed int) {
	t.Helper()
	c.AwaitBalance(t)
	config := sarama.NewConfig()
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Retry.Max = 5
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	producer, err := sarama.NewSyncProducer(strings.Split(c.Bootstrap(), ","), config)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()

	var sends sendLog
	var senders sync.WaitGroup
	defer senders.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	for partition := range int32(crashPartitions) {
		senders.Go(func() { sends.sendUntil(ctx, producer, partition) })
	}
	sends.awaitAll(t, time.Now())
	wasController := victim == c.Controller(t)
	killed := time.Now()
	victim.Kill(t)
	sends.awaitAll(t, time.Now())
	served := time.Since(killed)
	stop()
	senders.Wait()
	t.Logf("active controller: %t, all partitions served after %v, failed sends: %d", wasController, served.Round(time.Millisecond), sends.failed)
	victim.Resume(t)
	return sends.failed
}

// sendLog has the outcomes of the sends to all partitions.
type sendLog struct {
	mu     sync.Mutex
	began  [crashPartitions]time.Time // of the last send that has succeeded
	failed int
}

func (l *sendLog) sendUntil(ctx context.Context, producer sarama.SyncProducer, partition int32) {
	value := sarama.ByteEncoder(make([]byte, crashRecordBytes))
	pace := time.NewTicker(crashPace)
	defer pace.Stop()
	for ctx.Err() == nil {
		began := time.Now()
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: crashTopic, Partition: partition, Value: value})
		l.mu.Lock()
		if err == nil {
			l.began[partition] = began
		} else {
			l.failed++
		}
		l.mu.Unlock()
		<-pace.C
	}
}

// awaitAll waits until each partition has taken a record that was sent after a moment.
func (l *sendLog) awaitAll(t *testing.T, after time.Time) {
	t.Helper()
	harness.Eventually(t, waitTimeout, func() error {
		l.mu.Lock()
		defer l.mu.Unlock()
		for partition, began := range l.began {
			if began.Before(after) {
				return fmt.Errorf("partition %d takes no records", partition)
			}
		}
		return nil
	})
}
