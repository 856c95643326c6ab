package simulation

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/restore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Snapshots are created while a bank works, partitions move and brokers fail. At the end each one that
// was published is restored to new volumes. It shows one instant between its request and its response,
// and its pipeline resumes without a loss or a duplicate. The live cluster has lost nothing.
func TestSnapshots(t *testing.T) { bubble.Play(t, 3, playSnapshots) }

func TestSnapshotMistakesAreFound(t *testing.T) {
	bubble.Finds(t, 20, map[string]bubble.Change{"a broker takes appends again before all brokers are held": {
		File: "../../internal/leader/snapshotpart/participant.go",
		Old:  "	p.idle = time.AfterFunc(",
		New:  "	_ = p.current.snapshot.Release()\n	p.idle = time.AfterFunc(",
	}}, playSnapshots)
}

// bounds are what a snapshot must have, and what it cannot have.
type bounds struct {
	committed         []string
	chained, mayChain int64
	confirmed         bool // its client was told that it is complete
}

func playSnapshots(t *testing.T, seed uint64) {
	live := &bank{run: &run{t: t, seed: seed, cluster: New(t, seed, 3, "log.cleaner.backoff.ms=1000")}}
	requested, liveBooks, moved := live.takeSnapshots()
	restored := live.published()
	for _, name := range restored {
		live.judgeSnapshot(name, requested[name], liveBooks)
	}
	for name, b := range requested {
		if b.confirmed && !slices.Contains(restored, name) {
			t.Errorf("snapshot %s is lost", name)
		}
	}
	if t.Failed() {
		t.Log(live.cluster.History())
	}
	t.Logf("seed %d: %d transfers, %d partitions that have moved, %d of %d snapshots restored", seed, len(liveBooks.ids), moved, len(restored), len(requested))
}

// takeSnapshots returns when the cluster has ended.
func (b *bank) takeSnapshots() (requested map[string]bounds, final books, moved int) {
	defer b.cluster.End()
	if !b.createTopics() {
		return nil, final, 0
	}
	working, endWork := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { b.work(working) })
	random := rand.New(rand.NewPCG(b.seed, 1))
	requested = map[string]bounds{}
	const rounds = 4
	for round := range rounds {
		time.Sleep(randomDuration(random, time.Second, 3*time.Second))
		var troubles sync.WaitGroup
		if round > 0 {
			schedule := troublesOfASnapshot(random, b.cluster.Size())
			troubles.Go(func() { b.cluster.Play(schedule) })
		}
		disarm := b.cluster.Inject(b.delayNextHold(random, &troubles))
		name := fmt.Sprint("round-", round)
		if requested[name] = b.createSnapshot(name); round == 0 && !requested[name].confirmed {
			b.t.Errorf("snapshot %s has failed in a healthy cluster", name)
		}
		disarm()
		troubles.Wait()
	}
	b.cluster.Notef("quiet")
	endWork()
	work.Wait()
	b.await("the moves of partitions", func(ctx context.Context) { moved = b.cluster.AwaitMoves(ctx) }, func() {})
	b.cluster.ExpectNoProblems()
	final = b.audit("the live cluster")
	b.judgeBounds("the live cluster", final, bounds{committed: b.committed, chained: b.chained.Load(), mayChain: b.chained.Load()})
	if final.retained == int(final.chained) || final.balances == partitions*len(final.ids) {
		b.t.Errorf("retention has left %d of %d records, and compaction %d of %d", final.retained, final.chained, final.balances, partitions*len(final.ids))
	}
	b.awaitSweep()
	return requested, final, moved
}

// troublesOfASnapshot begin during its links, which take about a second.
func troublesOfASnapshot(random *rand.Rand, brokers int) Schedule {
	const duration = 1200 * time.Millisecond
	failure := NewTrouble(random, brokers, 6*time.Second)
	if failure.Begin = randomDuration(random, 0, duration); random.IntN(2) == 0 {
		failure.Kind = []Kind{Kill, PowerOff}[random.IntN(2)]
	}
	move := Trouble{Begin: randomDuration(random, 0, duration), Kind: MoveSome, Volume: volumes[random.IntN(len(volumes))]}
	return []Schedule{{failure}, {move}, {failure, move}}[random.IntN(3)]
}

// delayNextHold cuts the controller from one broker just before the next hold, in one of six cases for
// longer than the others wait.
func (b *bank) delayNextHold(random *rand.Rand, troubles *sync.WaitGroup) fault {
	delay, offset := randomDuration(random, 0, 300*time.Millisecond), 1+random.IntN(b.cluster.Size()-1)
	var once sync.Once
	return b.cluster.onVolume(testcluster.ClusterDir, func(p *process, m *mount) fault {
		return m.Intercept(func(op vfs.Op) error {
			if op.Kind == vfs.OpMkdir && strings.HasPrefix(op.Name, ".attempt.") {
				cut := Trouble{Kind: CutPeer, Node: p.Node, Other: 1 + (p.Node-1+offset)%b.cluster.Size(), For: delay}
				once.Do(func() { troubles.Go(func() { b.cluster.Happen(cut) }) })
			}
			return nil
		})
	})
}

// createSnapshot may fail. Its snapshot may then still be published.
func (b *bank) createSnapshot(name string) bounds {
	b.mu.Lock()
	within := bounds{committed: slices.Clone(b.committed), chained: b.chained.Load(), mayChain: math.MaxInt64}
	b.mu.Unlock()
	client := b.client(administrator, kgo.RequestRetries(0))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 2*waitTimeout)
	defer cancel()
	_, err := admin.New(client, 30*time.Second).CreateSnapshot(ctx, name, adminapi.CreateSnapshot{Keep: time.Hour}, func(string) {})
	b.cluster.Notef("snapshot %s: %v", name, err)
	if ctx.Err() != nil {
		b.t.Errorf("the creation of snapshot %s does not end", name)
	}
	if err == nil {
		within.confirmed, within.mayChain = true, b.chained.Load()+1
	}
	return within
}

// awaitSweep wants no volume to have more than the published snapshots.
func (b *bank) awaitSweep() {
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(time.Second) {
		published := b.published()
		i := slices.IndexFunc(volumes[:], func(volume string) bool {
			return slices.ContainsFunc(b.stored(volume), func(name string) bool { return !slices.Contains(published, name) })
		})
		if i < 0 {
			return
		}
		if time.Now().After(deadline) {
			b.t.Errorf("volume %s has %q, and published are %q", volumes[i], b.stored(volumes[i]), published)
			return
		}
	}
}

func (b *bank) published() []string {
	return slices.DeleteFunc(b.stored(assignment.DefaultVolume), func(name string) bool { return snapshots.CheckName(name) != nil })
}

func (b *bank) stored(volume string) (names []string) {
	dir, err := b.cluster.Volume(volume).Direct.OpenDir(snapshots.DirName)
	if err != nil {
		return nil
	}
	defer dir.Close()
	entries, _ := dir.List()
	for _, entry := range entries {
		names = append(names, entry.Name)
	}
	return names
}

func (b *bank) judgeSnapshot(name string, within bounds, live books) {
	what := "snapshot " + name
	r := &run{t: b.t, seed: b.seed, cluster: newCluster(b.t, testcluster.Options{Seed: b.seed, Brokers: 1})}
	if err := b.restore(name, r.cluster); err != nil {
		b.t.Errorf("restore %s: %v", what, err)
		return
	}
	r.cluster.StartBroker(1)
	defer r.cluster.End()
	restored := r.audit(what)
	b.judgeBounds(what, restored, within)
	for p, partition := range restored.transfers {
		for _, e := range partition {
			if !slices.Contains(live.transfers[p], e) {
				b.t.Errorf("%s has %+v in partition %d, and the live cluster has not", what, e, p)
			}
		}
	}
}

func (b *bank) judgeBounds(what string, has books, within bounds) {
	if has.chained < within.chained || has.chained > within.mayChain {
		b.t.Errorf("%s has %d numbers of the chain, want %d to %d", what, has.chained, within.chained, within.mayChain)
	}
	for _, id := range within.committed {
		if !has.ids[id] {
			b.t.Errorf("%s lacks the committed transfer %s", what, id)
		}
	}
}

// restore verifies a snapshot, and copies it to the volumes of a cluster that has not started.
func (b *bank) restore(name string, to *Cluster) error {
	c, err := to.Config(1, "10.1.0.1")
	if err != nil {
		return err
	}
	mount := func(volume string) vfs.FS { return to.Volume(volume).Server.Client("restore").Process("restore") }
	o := restore.Options{
		Stores: stores.Options{
			Config: c, Memory: mount(assignment.DefaultVolume), OpenVolume: func(v config.Volume) (vfs.FS, error) { return mount(v.Name), nil },
		},
		Report: func(line string) { b.cluster.Notef("restore of %s: %s", name, line) },
	}
	for _, volume := range volumes {
		// A volume without partitions may have been offline.
		if dir, err := b.cluster.Volume(volume).Direct.OpenDir(snapshots.DirName + "/" + name); err == nil {
			defer dir.Close()
			o.Sources = append(o.Sources, dir)
		}
	}
	return restore.Run(context.Background(), o)
}
