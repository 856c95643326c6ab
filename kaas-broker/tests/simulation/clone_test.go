package simulation

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The transfers of a working bank are cloned, from now and from a snapshot, while partitions move and
// brokers fail. Each clone has whole transactions, and all that were committed before. The clones then
// take writes, lose their power and are deleted, and neither the source nor the snapshot changes.
func TestClones(t *testing.T) { bubble.Play(t, 2, playClones) }

func TestCloneMistakesAreFound(t *testing.T) {
	bubble.Finds(t, 100, map[string]bubble.Change{"a clone aborts all open transactions": {
		File: "../../internal/cluster/snapshot/clonebuilder.go",
		Old:  "return commits.Include(",
		New:  "return false && commits.Include(",
	}}, playClones)
}

const cloneSnapshot = "origin"

func playClones(t *testing.T, seed uint64) {
	b := &bank{run: &run{t: t, seed: seed, cluster: New(t, seed, 3, "log.cleaner.backoff.ms=1000")}}
	defer func() {
		if b.cluster.End(); t.Failed() {
			t.Log(b.cluster.History())
		}
	}()
	if !b.createTopics() {
		return
	}
	working, endWork := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { b.work(working) })
	time.Sleep(3 * time.Second)
	origin := b.createSnapshot(cloneSnapshot)
	counted := b.countedBytes()
	random := rand.New(rand.NewPCG(seed, 1))
	clones := b.makeClones(random, origin)
	endWork()
	work.Wait()
	b.await("the moves of partitions", func(ctx context.Context) { b.cluster.AwaitMoves(ctx) }, func() {})

	source := b.readCommitted(transfersTopic)
	names := slices.Sorted(maps.Keys(clones))
	for _, name := range names {
		b.judgeClone(name, clones[name], source)
	}
	b.useUp(random, names)
	b.cluster.ExpectNoProblems()
	if after := b.audit("the source").transfers; !slices.EqualFunc(after[:], source[:], slices.Equal) {
		t.Errorf("the source has changed")
	}
	if after := b.countedBytes(); len(counted) == 0 || !maps.Equal(after, counted) {
		t.Errorf("the snapshot has the files %v, and had %v", after, counted)
	}
	b.awaitSweep()
	t.Logf("seed %d: %d clones, %d files of the snapshot", seed, len(clones), len(counted))
}

// makeClones returns the transfers that each confirmed clone must have.
func (b *bank) makeClones(random *rand.Rand, origin bounds) map[string][]string {
	clones := map[string][]string{}
	const healthy, rounds = 5, 8
	for round := range rounds {
		time.Sleep(randomDuration(random, 0, 300*time.Millisecond))
		var troubles sync.WaitGroup
		if round >= healthy {
			schedule := troublesOfASnapshot(random, b.cluster.Size())
			troubles.Go(func() { b.cluster.Play(schedule) })
		}
		request := adminapi.CloneTopic{Source: transfersTopic, Target: fmt.Sprint("clone-", round)}
		b.mu.Lock()
		committed := slices.Clone(b.committed)
		b.mu.Unlock()
		if round == 0 || round == rounds-1 {
			request.Snapshot, committed = cloneSnapshot, origin.committed
		}
		client := b.client(administrator, kgo.RequestRetries(0))
		ctx, cancel := context.WithTimeout(context.Background(), 2*waitTimeout)
		outcome := admin.New(client, 30*time.Second).CloneTopic(ctx, request, func(string) {})[0]
		b.cluster.Notef("%+v: %s", request, outcome.Error)
		if outcome.Done {
			clones[request.Target] = committed
		} else if round < healthy || ctx.Err() != nil {
			b.t.Errorf("%+v: %s", request, outcome.Error)
		}
		cancel()
		client.Close()
		troubles.Wait()
	}
	return clones
}

func (b *bank) judgeClone(name string, committed []string, source entries) {
	counts := map[string]int{}
	for p, partition := range b.readCommitted(name) {
		for _, e := range partition {
			if counts[e.key]++; !slices.Contains(source[p], e) {
				b.t.Errorf("%s has %+v in partition %d, and its source has not", name, e, p)
			}
		}
	}
	for id, count := range counts {
		if count != 2 {
			b.t.Errorf("%s has %d records of transfer %s", name, count, id)
		}
	}
	for _, id := range committed {
		if counts[id] == 0 {
			b.t.Errorf("%s lacks the committed transfer %s", name, id)
		}
	}
}

// useUp writes to the clones before and after a power cut, lets retention delete their records, and
// deletes them.
func (b *bank) useUp(random *rand.Rand, clones []string) {
	client := b.client(judge)
	defer client.Close()
	write := func(ctx context.Context) {
		var records []*kgo.Record
		for _, name := range clones {
			for p := range int32(partitions) {
				records = append(records, &kgo.Record{Topic: name, Partition: p, Key: []byte("own"), Value: []byte("0")})
			}
		}
		if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
			b.t.Errorf("write to the clones: %v", err)
		}
	}
	b.await("writes to the clones", write, client.Close)
	b.cluster.Play(Schedule{{Kind: PowerOff, Node: 1 + random.IntN(b.cluster.Size()), For: 5 * time.Second}})
	b.await("writes to the clones", write, client.Close)
	b.repeat("the retention of a clone", func(ctx context.Context, client *kgo.Client) error {
		resume := []kadm.AlterConfig{{Op: kadm.DeleteConfig, Name: topicconfig.CleanupPaused}, {Name: "retention.ms", Value: new("1")}}
		results, err := kadm.NewClient(client).AlterTopicConfigs(ctx, resume, clones[0])
		if err != nil {
			return err
		}
		return results[0].Err
	})
	time.Sleep(3 * time.Second)
	b.repeat("the deletion of the clones", func(ctx context.Context, client *kgo.Client) error {
		_, err := kadm.NewClient(client).DeleteTopics(ctx, clones...)
		return err
	})
	time.Sleep(3 * time.Second)
}

// countedBytes returns a checksum of the counted bytes of each partition's file in the snapshot.
func (b *bank) countedBytes() map[string]uint32 {
	var dirs []vfs.Dir
	for _, volume := range volumes {
		if dir, err := b.cluster.Volume(volume).Direct.OpenDir(snapshots.DirName + "/" + cloneSnapshot); err == nil {
			defer dir.Close()
			dirs = append(dirs, dir)
		}
	}
	snapshot, err := snapshots.Open(dirs)
	if err != nil {
		b.t.Errorf("open the snapshot: %v", err)
		return nil
	}
	sums := map[string]uint32{}
	for _, p := range snapshot.Partitions {
		dir, err := snapshot.OpenPartition(p)
		if err != nil {
			b.t.Errorf("partition %s of the snapshot: %v", p, err)
			continue
		}
		for _, f := range p.Files {
			if data, err := vfs.ReadFile(dir, f.Name, 1<<30); err != nil || int64(len(data)) < f.Size {
				b.t.Errorf("partition %s of the snapshot: %+v has %d bytes, error %v", p, f, len(data), err)
			} else {
				sums[p.String()+"/"+f.Name] = crc32.ChecksumIEEE(data[:f.Size])
			}
		}
		dir.Close()
	}
	return sums
}
