package filesystems

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// partitions gives each of three brokers several, whose commits then share a journal.
const partitions = 12

// A fault makes a broker unavailable, and returns the function that brings it back.
type fault func(t *testing.T, f *fileSystem, b *harness.Broker) (undo func())

func kill(t *testing.T, _ *fileSystem, b *harness.Broker) func() {
	b.Kill(t)
	return func() { b.Resume(t) }
}

func freeze(t *testing.T, _ *fileSystem, b *harness.Broker) func() {
	b.Freeze(t)
	return func() { b.Thaw(t) }
}

// freezeNode freezes a broker together with its mount, as a paused machine would be.
func freezeNode(t *testing.T, f *fileSystem, b *harness.Broker) func() {
	b.Freeze(t)
	mount := mountOf(b)
	f.signalMount(t, mount, syscall.SIGSTOP)
	t.Cleanup(func() { f.signalMount(t, mount, syscall.SIGCONT) }) // or the broker could not be killed
	return func() {
		b.Thaw(t)
		f.signalMount(t, mount, syscall.SIGCONT)
	}
}

func TestNoAcknowledgedRecordIsLost(t *testing.T) {
	follower, controller := (*harness.Cluster).Follower, (*harness.Cluster).Controller
	for _, name := range chosen(t, "gluster", "juicefs", "moosefs", "ceph") {
		t.Run(name, func(t *testing.T) {
			f := startFileSystem(t, name, 5) // two spares for evicted mounts
			t.Run("live takeover", func(t *testing.T) { repeatLiveTakeover(t, f, defaultOptions()) })
			t.Run("live takeover without the journal", func(t *testing.T) {
				l, survivor := takeOverLive(t, f, withoutJournal(defaultOptions()), 0)
				l.expectNoLoss(survivor)
			})
			if name != "ceph" { // there statx is enough
				t.Run("control with statx", func(t *testing.T) {
					testtier.Soak(t) // most attempts lose nothing
					loseInLiveTakeover(t, f, withCheck("statx"))
				})
				t.Run("control with statx without the journal", func(t *testing.T) { loseInLiveTakeover(t, f, withoutJournal(withCheck("statx"))) })
			}
			for _, test := range []struct {
				name    string
				fault   fault
				victim  func(*harness.Cluster, testing.TB) *harness.Broker
				nightly bool // for each change, a fault strikes either a follower or the controller
			}{
				{"killed broker", kill, follower, true},
				{"killed controller", kill, controller, false},
				{"frozen broker", freeze, follower, false},
				{"frozen controller", freeze, controller, true},
				{"frozen node of a broker", freezeNode, follower, true},
				{"frozen node of the controller", freezeNode, controller, false},
			} {
				t.Run(test.name, func(t *testing.T) {
					if test.nightly {
						testtier.Nightly(t)
					}
					c := harness.StartClusterOnMounts(t, f.newDirectory(3), defaultOptions())
					l := startLoad(t, partitions, c.Brokers...)
					awaitJournaled(t, partitions, c.Brokers...)
					victim := test.victim(c, t)
					failOver(t, f, l, victim, test.fault)
					l.expectNoLoss(awaitRecovery(t, f, c, l, victim))
				})
			}
		})
	}
}

// failOver has the other brokers replace a victim, and lets it come back to the requests that its
// producers sent meanwhile.
func failOver(t *testing.T, f *fileSystem, l *load, victim *harness.Broker, happen fault) {
	t.Helper()
	began := time.Now()
	undo := happen(t, f, victim)
	l.awaitAcks(time.Now(), victim)
	l.logOutage(began, victim)
	undo()
	l.awaitResults(victim)
}

// awaitRecovery returns a healthy broker when the cluster is stable again.
func awaitRecovery(t *testing.T, f *fileSystem, c *harness.Cluster, l *load, victim *harness.Broker) *harness.Broker {
	t.Helper()
	if f.dropIfDead(mountOf(victim)) {
		testwait.Until(t, timeout, "the liveness probe of the broker on the evicted mount to fail", func() bool { return !victim.Live(t) })
		t.Log("the mount was evicted, and its broker fails its liveness probe")
		victim.Kill(t)
	}
	c.Settle(t)
	l.awaitAcks(time.Now(), nil)
	return c.Controller(t)
}

// repeatLiveTakeover expects no loss in several takeovers. A weak check would lose records only if
// the takeover ends before the old leader's cached attributes expire, which one attempt may miss.
func repeatLiveTakeover(t *testing.T, f *fileSystem, options harness.Options) {
	t.Helper()
	for attempt := range 3 {
		t.Run("attempt", func(t *testing.T) {
			l, survivor := takeOverLive(t, f, options, attempt)
			l.expectNoLoss(survivor)
		})
	}
}

// loseInLiveTakeover is the control of repeatLiveTakeover: it repeats until a record is lost.
func loseInLiveTakeover(t *testing.T, f *fileSystem, options harness.Options) {
	t.Helper()
	lost := 0
	for attempt := 0; attempt < 40 && lost == 0 && !t.Failed(); attempt++ {
		t.Run("attempt", func(t *testing.T) {
			l, survivor := takeOverLive(t, f, options, attempt)
			lost = l.judge(survivor, t.Logf)
		})
	}
	if lost == 0 {
		t.Error(provesNothing)
	}
}

// takeOverLive takes the partitions over through another mount while their leader works, as when
// it is cut off from the other brokers. That is the sharpest case: only the volume tells the old
// leader, and its mount has just cached that the claims exist. Each attempt begins a few records
// later, and so meets that cache at another age.
func takeOverLive(t *testing.T, f *fileSystem, options harness.Options, attempt int) (*load, *harness.Broker) {
	t.Helper()
	paths := f.newDirectory(2)
	options.Dir = paths[0]
	old := harness.Start(t, options)
	l := startLoad(t, partitions, old)
	if options.Overrides[keyJournal] != "false" {
		awaitJournaled(t, partitions, old)
	}
	for range 4 * (attempt % 8) {
		l.awaitAcks(time.Now(), nil)
	}
	takePartitions(t, paths[1])
	l.awaitResults(old)
	old.Kill(t)
	options.Dir = paths[1]
	return l, harness.Start(t, options)
}

// takePartitions takes over the partitions in a data directory, and gives them up again.
func takePartitions(t *testing.T, dataDir string) {
	t.Helper()
	files, err := vfs.OS(dataDir)
	if err != nil {
		t.Fatal(err)
	}
	defer files.Close()
	volume := openVolume(t, files, dataDir)
	engine, err := storage.NewEngine(storage.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	logs, err := fs.Glob(os.DirFS(dataDir), topic+"/*/[0-9]*")
	if err != nil || len(logs) != partitions {
		t.Fatalf("directories of the partitions: %v, %v", logs, err)
	}
	take := func(name string) error {
		dir, err := files.OpenDir(name)
		if err != nil {
			return err
		}
		partition, err := engine.Take(t.Context(), dir, storage.TakeOptions{Label: name, Volume: volume, Config: storage.DefaultConfig()})
		if err != nil {
			return err
		}
		return partition.Handover(t.Context())
	}
	var takeovers sync.WaitGroup
	for _, name := range logs {
		takeovers.Go(func() {
			if err := take(name); err != nil && !errors.Is(err, storage.ErrFenced) { // the broker may take it back
				t.Errorf("take %s over: %v", name, err)
			}
		})
	}
	takeovers.Wait()
}

// openVolume opens a data directory with the identity that its stamp has.
func openVolume(t *testing.T, files vfs.FS, dataDir string) *storage.Volume {
	t.Helper()
	var stamp struct{ ClusterID, VolumeID string }
	text, err := os.ReadFile(filepath.Join(dataDir, ".kaas-volume.json"))
	if err == nil {
		err = json.Unmarshal(text, &stamp)
	}
	if err != nil {
		t.Fatal(err)
	}
	volume, err := storage.OpenVolume(files, storage.VolumeOptions{ClusterID: stamp.ClusterID, ID: stamp.VolumeID, Known: true})
	if err != nil {
		t.Fatal(err)
	}
	return volume
}

// With its trash, JuiceFS moves a removed claim instead, and the old leader's handle stays valid.
// The check at the start cannot see a trash that is switched on later.
func TestJuiceFSTrashIsSwitchedOn(t *testing.T) {
	chosen(t, "juicefs")
	play := func(t *testing.T, options harness.Options) (*load, *harness.Broker) {
		f := startFileSystem(t, "juicefs", 3, "VOLUME_OPTIONS=--trash-days 0")
		c := harness.StartClusterOnMounts(t, f.newDirectory(3), options)
		l := startLoad(t, partitions, c.Brokers...)
		switchTrashOn(t, f)
		awaitJournaled(t, partitions, c.Brokers...)
		victim := c.Follower(t)
		failOver(t, f, l, victim, freeze)
		victim.Kill(t) // with the weak check it would never give up what it led
		return l, c.Controller(t)
	}
	t.Run("default", func(t *testing.T) {
		l, b := play(t, defaultOptions())
		l.expectNoLoss(b)
	})
	t.Run("control with statx", func(t *testing.T) {
		l, b := play(t, withCheck("statx"))
		l.expectLoss(b)
	})
}

// switchTrashOn returns when every mount has reloaded the volume's settings.
func switchTrashOn(t *testing.T, f *fileSystem) {
	t.Helper()
	harness.Command{Program: "nsenter", Arguments: []string{
		"--net=/run/netns/" + f.state(t, "netns"), "juicefs", "config", "--no-agent", "--yes", "--trash-days", "1", "redis://127.0.0.1:31900/1",
	}}.Run(t)
	for _, mount := range f.mounts {
		name := "probe" + strconv.Itoa(mount)
		testwait.Until(t, timeout, "the trash to be in use", func() bool {
			probe := filepath.Join(f.root(mount), name)
			if os.Mkdir(probe, 0o700) != nil || os.Remove(probe) != nil {
				return false
			}
			trashed, _ := filepath.Glob(filepath.Join(f.root(mount), ".trash", "*", "*"+name))
			return len(trashed) > 0
		})
	}
}

func TestSeaweedFSIsRefused(t *testing.T) {
	chosen(t, "seaweedfs")
	dir := startFileSystem(t, "seaweedfs", 1).newDirectory(1)[0]
	for name, flags := range map[string][]string{"a single broker": nil, "a broker of a cluster": {"--node-id", "1", "--peer-listener", "0"}} {
		result := harness.Command{Program: harness.Binary(t), Arguments: append(flags,
			"--data-dir", dir, "--listeners", "PLAINTEXT://"+harness.FreeAddress(t), "--health-addr", "off",
		)}.Try(t)
		if result.Status == 0 || !strings.Contains(result.Errors, "SeaweedFS") {
			t.Errorf("%s: status %d\n%s", name, result.Status, result.Errors)
		}
	}
}
