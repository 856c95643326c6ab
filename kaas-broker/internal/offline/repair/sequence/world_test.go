package sequence

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const (
	clusterID  = "cluster"
	epochFloor = 100 // above the leader epoch of a mirror's source
)

var topic = topicdir.Topic{Name: "t", ID: uuid.UUID{1}, Partitions: 1}

// world is one partition with its volume, its remote store and its clients.
type world struct {
	*testing.T

	random *rand.Rand
	config storage.Config
	disk   *faultfs.Crash
	store  remote.Store

	engine *storage.Engine
	volume *storage.Volume
	log    *storage.Partition
	epoch  storage.Epoch // the last one, which the assignment remembers

	following bool
	source    []batch.Batch // of the mirror
	producers [3]producer
	markers   int64
	ledger    ledger
	backup    backup
}

type kind struct{ tiered, compacted, mirror bool }

func newWorld(t *testing.T, random *rand.Rand, k kind, segmentBytes int64) *world {
	w := &world{
		T: t, random: random, config: storage.DefaultLogConfig(), disk: faultfs.NewCrash(0), store: remote.NewFS(vfs.NewMem(0)),
		following: k.mirror, ledger: ledger{expected: map[int64]expectation{}},
	}
	c := &w.config
	c.SegmentBytes, c.VerifyTransactions, c.Compact, c.Delete, c.RetentionAge = segmentBytes, false, k.compacted, true, -1
	c.Remote.Enabled, c.Remote.LocalRetentionBytes, c.Remote.Description = k.tiered, 0, remoteowner.Describe(nil, 1)
	t.Cleanup(func() { must.Succeed(w.T, w.engine.Close()) })
	w.boot(w.disk)
	must.Succeed(w.T, topicdir.CreateAll(t.Context(), w.volume, []topicdir.Growth{{Topic: topic, New: []int32{0}, Following: k.mirror}}, epochFloor)[0])
	w.take(false)
	w.takeBackup()
	return w
}

func (w *world) oneIn(n int) bool { return w.random.IntN(n) == 0 }

// boot replaces the process.
func (w *world) boot(disk vfs.FS) {
	if w.engine != nil {
		must.Succeed(w.T, w.engine.Close())
		<-time.After(time.Hour) // a log without files continues at an offset that the clock gives
	}
	var err error
	w.volume, err = storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: clusterID, ID: assignment.DefaultVolume})
	must.Succeed(w.T, err)
	w.engine, err = storage.NewEngine(storage.Options{
		RetentionInterval: -1, CompactionInterval: -1, CompactionMemory: 4 << 10, Remote: storage.RemoteOptions{Store: w.store, TaskInterval: -1},
	})
	must.Succeed(w.T, err)
}

// stop leaves the disk as a shutdown or a kill does.
func (w *world) stop(clean bool) {
	if clean {
		must.Succeed(w.T, w.log.Handover(w.Context()))
	}
	synctest.Wait()
	w.disk = w.disk.PowerCut(faultfs.SurviveAll)
	w.boot(w.disk)
}

func (w *world) dir() vfs.Dir {
	dir, err := topicdir.OpenPartition(w.volume, topic, 0, 0)
	must.Succeed(w.T, err)
	return dir
}

func (w *world) options(repair bool) storage.TakeOptions {
	return storage.TakeOptions{
		Volume: w.volume, Config: w.config, Repair: repair, Following: w.following, MinEpoch: w.epoch + 1,
		RemotePrefix: storage.RemotePrefix(clusterID, topic.Name, topic.ID.String(), 0),
	}
}

func (w *world) take(repair bool) {
	w.Helper()
	var err error
	w.log, err = w.engine.Take(w.Context(), w.dir(), w.options(repair))
	must.Succeed(w.T, err)
	w.epoch = w.log.Epoch()
	synctest.Wait()
}

// files returns the partition's file names that end with a suffix, in order.
func (w *world) files(suffix string) (names []string) {
	entries, err := w.dir().List()
	must.Succeed(w.T, err)
	for _, entry := range entries {
		if !entry.IsDir && strings.HasSuffix(entry.Name, suffix) {
			names = append(names, entry.Name)
		}
	}
	slices.Sort(names)
	return names
}

func (w *world) manifest() string { return fmt.Sprintf("manifest.%08x", w.epoch) }

func (w *world) read(name string) []byte {
	data, err := vfs.ReadFile(w.dir(), name, 1<<30)
	must.Succeed(w.T, err)
	return data
}
