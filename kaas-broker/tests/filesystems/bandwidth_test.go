package filesystems

import (
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

var (
	blameLine = regexp.MustCompile(`.*("to":"(fenced|slow|failed repeatedly|write errors)"|"this broker is controller"|other brokers may consider).*`)
	keptBytes = regexp.MustCompile(`(?m)^kaas_storage_compaction_kept_bytes_total\S* (\S+)$`)
)

// One sync of the whole compacted segment would hold its broker's heartbeats up for 12 s.
func TestCompactionWithLimitedBandwidthOnNFS(t *testing.T) {
	const records, size, megabytesPerSecond = 6000, 10_000, "5"
	rig := harness.FindRig(t)
	brokers := rig.Clients(t)
	c := rig.StartCluster(t, brokers, harness.Options{Overrides: map[string]string{"log.cleaner.backoff.ms": "1000", "kaas.log.format": "json"}})
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers[0].Bootstrap()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
	must.Succeed(t, err)
	defer client.Close()
	admin := kadm.NewClient(client)
	_, err = admin.CreateTopic(t.Context(), 1, -1, nil, "state")
	must.Succeed(t, err)
	_, err = admin.CreateTopic(t.Context(), int32(brokers), -1, nil, "small")
	must.Succeed(t, err)
	value, old := make([]byte, size), time.Now().Add(-24*time.Hour)
	for key := 0; key < records; {
		var batch []*kgo.Record
		for end := key + 50; key < end; key++ {
			batch = append(batch, &kgo.Record{Topic: "state", Key: []byte(strconv.Itoa(key)), Value: value, Timestamp: old})
		}
		_, err = client.ProduceSync(t.Context(), batch...).First()
		must.Succeed(t, err)
	}

	c.Settle(t)
	var logged []int
	for _, b := range c.Brokers {
		logged = append(logged, len(b.Log()))
	}
	rig.Do(t, "rate", "server", megabytesPerSecond)
	defer rig.Do(t, "rate", "server", "0")
	// The next record then closes the segment, whose records are a day older.
	_, err = admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{
		{Name: "cleanup.policy", Value: new("compact")}, {Name: "segment.ms", Value: new("3600000")},
	}, "state")
	must.Succeed(t, err)
	began, longest := time.Now(), time.Duration(0)
	for kept, tick := 0.0, time.Tick(time.Second); kept < records*size && !t.Failed(); <-tick {
		if time.Since(began) > 5*time.Minute {
			t.Fatal("the compaction does not end")
		}
		_, err = client.ProduceSync(t.Context(), &kgo.Record{Topic: "state", Key: []byte("new"), Value: value[:1]}).First()
		must.Succeed(t, err)
		for i, b := range c.Brokers {
			sent := time.Now()
			_, err = client.ProduceSync(t.Context(), &kgo.Record{Topic: "small", Partition: int32(i)}).First()
			must.Succeed(t, err)
			longest = max(longest, time.Since(sent))
			if match := keptBytes.FindStringSubmatch(b.Metrics(t)); match != nil {
				own, err := strconv.ParseFloat(match[1], 64)
				must.Succeed(t, err)
				kept = max(kept, own)
			}
			if line := blameLine.FindString(b.Log()[logged[i]:]); line != "" {
				t.Errorf("broker %d: %s", i+1, line)
			}
		}
	}
	t.Logf("after %v, a small producer has waited at most %v", time.Since(began), longest)
}
