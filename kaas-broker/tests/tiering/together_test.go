package tiering

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// A cluster mirrors a topic into its remote store while a share group consumes it, and its leaders
// are killed and frozen for KAAS_CLUSTER_TIME. A second group then reads only from the store.
func TestMirrorTieringAndShareGroups(t *testing.T) {
	testtier.Soak(t)
	t.Parallel()
	length, err := time.ParseDuration(cmp.Or(os.Getenv("KAAS_CLUSTER_TIME"), "30s"))
	must.Succeed(t, err)
	if deadline, set := t.Deadline(); set && time.Until(deadline) < length {
		t.Fatalf("KAAS_CLUSTER_TIME=%v needs a longer -timeout", length)
	}
	random := rand.New(rand.NewPCG(harness.Seed(t), 0))
	source, c := startCluster(t, 1), startCluster(t, 3)
	l := source.startPacedLoad(200 * time.Millisecond) // the checks keep every record in memory
	properties := filepath.Join(t.TempDir(), "source.properties")
	must.Succeed(t, os.WriteFile(properties, []byte("bootstrap.servers="+source.Bootstrap()), 0o600))
	c.kaas("topics", "delete", topic)
	c.kaas("mirror", "create", "copy", "--source-config", properties)
	live := c.startWorker("live")

	faults := 0
	for began := time.Now(); time.Since(began) < length; faults++ {
		if b := c.leader(random.Int32N(partitions)); random.IntN(2) == 0 {
			b.Kill(t)
			c.Resume(t)
		} else {
			b.Freeze(t)
			c.Settle(t)
			b.Thaw(t)
		}
		l.awaitCommits()
		c.await(localStart, source.offsets(logEnd))
	}
	all := l.finish()
	c.kaas("mirror", "promote", "copy", "--all")
	c.await(localStart, source.offsets(logEnd))
	c.startReader(offsets{}).expect(all)
	live.expect(all)
	c.startWorker("cold").expect(all)
	t.Logf("%d faults", faults)
}

func (c *cluster) kaas(arguments ...string) {
	c.t.Helper()
	arguments = append(arguments, "-b", c.Bootstrap(), "--timeout", timeout.String())
	harness.Command{Program: harness.Binary(c.t), Arguments: arguments, Timeout: timeout}.Run(c.t)
}

// worker is the only member of a share group, and accepts every record.
type worker struct {
	t         *testing.T
	mu        sync.Mutex
	delivered map[string]bool // by value
}

func (c *cluster) startWorker(group string) *worker {
	c.kaas("config", "set", "--group", group, "share.auto.offset.reset=earliest", "share.isolation.level=read_committed")
	w := &worker{t: c.t, delivered: map[string]bool{}}
	client := c.newClient(kgo.ShareGroup(group), kgo.ConsumeTopics(topic))
	var running sync.WaitGroup
	running.Go(func() { w.run(c.t.Context(), client) })
	c.t.Cleanup(running.Wait)
	return w
}

func (w *worker) run(ctx context.Context, client *kgo.Client) {
	defer client.Close()
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		w.mu.Lock()
		fetches.EachRecord(func(r *kgo.Record) { w.delivered[string(r.Value)] = true })
		w.mu.Unlock()
	}
}

// expect waits until the committed records, and no others, have been delivered.
func (w *worker) expect(all logs) {
	w.t.Helper()
	want := slices.Concat(all[:]...)
	for _, r := range want {
		harness.Eventually(w.t, timeout, func() error {
			w.mu.Lock()
			defer w.mu.Unlock()
			if !w.delivered[string(r.Value)] {
				return fmt.Errorf("offset %d of partition %d was not delivered", r.Offset, r.Partition)
			}
			return nil
		})
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if extra := len(w.delivered) - len(want); extra != 0 {
		w.t.Fatalf("%d records were delivered that are not committed", extra)
	}
}
