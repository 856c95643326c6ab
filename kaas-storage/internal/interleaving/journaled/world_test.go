package journaled

import (
	"errors"
	"fmt"
	"os"
	"path"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

const (
	partitions = 3
	topic      = "t"
	// Partitions are created on the first volume, and move between the two.
	firstVolume, secondVolume = "home", "away"
)

// setup configures the brokers and file servers of a run.
type setup struct {
	options storage.Options
	configs [partitions]storage.Config
	policy  func() fileserver.Policy
	root    string // storage.TakeOptions.JournalRoot
	lazy    bool   // storage.TakeOptions.Lazy
	slots   int    // storage.VolumeOptions.Slots
	// Claim checks that take time let commits overlap.
	checkTakes time.Duration
	// violates is what the run's violation must say. Without it, there must be none.
	violates string
}

// defaultSetup journals every commit, and keeps unsynced writes in the writer's page cache. A
// segment holds about four batches and a journal file about three entries.
func defaultSetup() setup {
	s := setup{
		options: storage.Options{
			RetentionInterval: -1, CompactionInterval: -1, IdleAfter: time.Hour,
			Journal: storage.JournalOptions{Always: true, FileBytes: 400},
		},
		policy: func() fileserver.Policy { return fileserver.Policy{Delay: func() bool { return true }} },
	}
	for i := range s.configs {
		s.configs[i] = storage.DefaultConfig()
		s.configs[i].SegmentBytes = 400
		s.configs[i].VerifyTransactions = false
	}
	return s
}

// bufferBudgets are no write buffer, one with fewer pages than partitions, and the broker's
// default.
var bufferBudgets = [...]int64{0, 8 << 10, 32 << 20}

// world is one run: file servers, brokers, the scheduler's state and the ledgers.
type world struct {
	setup
	scheduler

	servers map[string]*fileserver.Server
	brokers []*broker
	ending  bool // in the epilogue, whose brokers need no scheduling

	// mu guards the ledgers, the brokers' state, the script and the waiting calls.
	mu        sync.Mutex
	ledgers   [partitions]*ledger
	script    []fmt.Stringer
	violation error
	counts    counts
	// damaged is set by a test that overwrites a file, reportsDamage by an engine's log.
	damaged, reportsDamage bool
}

// counts show that a test has reached the code that it is meant for.
type counts struct{ journalWrites, trims, replays, sweeps, moves, deletions, overlaps int }

func (c *counts) add(other counts) {
	c.journalWrites += other.journalWrites
	c.trims += other.trims
	c.replays += other.replays
	c.sweeps += other.sweeps
	c.moves += other.moves
	c.deletions += other.deletions
	c.overlaps += other.overlaps
}

// play runs a scenario and the epilogue in a synctest bubble. A violation fails the test and prints
// the schedule.
func play(t *testing.T, name string, s setup, scenario func(*world)) (reached counts) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{setup: s, servers: map[string]*fileserver.Server{}}
		defer w.close()
		if err := w.format(); err != nil {
			t.Fatal(err)
		}
		scenario(w)
		w.epilogue()
		w.mu.Lock()
		defer w.mu.Unlock()
		if reached = w.counts; s.violates != "" {
			if !strings.Contains(fmt.Sprint(w.violation), s.violates) {
				t.Errorf("%s: the violation is %v, want %q", name, w.violation, s.violates)
			}
		} else if w.violation != nil {
			t.Errorf("%s: %v\n%s", name, w.violation, w.scriptLocked())
		} else if os.Getenv("KAAS_VERBOSE") != "" {
			t.Logf("%s:\n%s", name, w.scriptLocked())
		}
	})
	return reached
}

// format creates the volumes and the partitions.
func (w *world) format() error {
	for _, name := range []string{firstVolume, secondVolume} {
		w.servers[name] = fileserver.New(w.policy())
		disk := w.direct(name)
		if _, err := storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: "c", ID: name}); err != nil {
			return err
		}
		if err := disk.MkdirAll(path.Join(w.root, topic)); err != nil {
			return err
		}
	}
	for number := range w.ledgers {
		w.ledgers[number] = &ledger{number: number, promised: map[int64]record{}}
		dir, err := makeDir(w.direct(firstVolume), path.Join(w.root, partitionPath(number, 0)))
		if err != nil {
			return err
		}
		if err := errors.Join(storage.InitPartition(dir, 0), dir.Close()); err != nil {
			return err
		}
	}
	return nil
}

// direct returns a new client of a volume whose calls do not wait for the scheduler.
func (w *world) direct(volume string) vfs.FS {
	w.clients++
	name := "direct" + strconv.Itoa(w.clients)
	return w.servers[volume].Client(name).Process(name)
}

func makeDir(disk vfs.FS, name string) (vfs.Dir, error) {
	if err := disk.MkdirAll(name); err != nil {
		return nil, err
	}
	return disk.OpenDir(name)
}

// partitionPath names a partition's first directory, or the copy that a move at an epoch makes.
func partitionPath(number int, movedAt storage.Epoch) string {
	if movedAt == 0 {
		return fmt.Sprintf("%s/%d", topic, number)
	}
	return fmt.Sprintf("%s/%d.%d", topic, number, movedAt)
}

// crash restarts both file servers.
func (w *world) crash(survives func(fileserver.Change) bool) {
	w.notef("the file servers crash")
	w.servers[firstVolume].Crash(survives)
	w.servers[secondVolume].Crash(survives)
}

// blackout cuts the power of every broker and file server.
func (w *world) blackout(survives func(fileserver.Change) bool) {
	for _, b := range w.brokers {
		b.powerOff(survives)
	}
	w.crash(survives)
}

func nothing(fileserver.Change) bool    { return false }
func everything(fileserver.Change) bool { return true }

func (w *world) close() {
	for _, b := range w.brokers {
		b.powerOff(nothing)
	}
	for _, b := range w.brokers {
		b.work.Wait()
	}
}

type note string

func (n note) String() string { return string(n) }

// notef adds a line to the script.
func (w *world) notef(format string, values ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.violation == nil {
		w.script = append(w.script, note(fmt.Sprintf(format, values...)))
	}
}

func (w *world) scriptLocked() string {
	var text strings.Builder
	for _, line := range w.script {
		fmt.Fprintf(&text, "  %s\n", line)
	}
	return text.String()
}

// failf records a violation. Only the first is kept, and the script ends there.
func (w *world) failf(format string, values ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failLockedf(format, values...)
}

func (w *world) failLockedf(format string, values ...any) {
	if w.violation == nil {
		w.violation = fmt.Errorf(format, values...)
	}
}

func (w *world) failed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.violation != nil
}

// expect records a violation unless a condition holds.
func (w *world) expect(condition bool, format string, values ...any) {
	if !condition {
		w.failf(format, values...)
	}
}
