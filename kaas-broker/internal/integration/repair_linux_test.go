package integration_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// snapshots returns a cluster's volumes at two times.
func snapshots(t *testing.T) (early, late site) {
	t.Helper()
	late = site(t.TempDir())
	if err := errors.Join(os.Mkdir(late.path("a"), 0o700), os.Mkdir(late.path("b"), 0o700)); err != nil {
		t.Fatal(err)
	}
	o := late.options(t)
	o.WrapDelivery = func(d coordinator.Delivery) coordinator.Delivery { return undelivered{d, "decided"} }
	var crashed atomic.Bool
	o.WrapFS = func(inner vfs.FS) vfs.FS {
		return faultfs.NewFault(inner, func(op vfs.Op) error {
			if crashed.Load() && op.Kind != vfs.OpCloseDir && op.Kind != vfs.OpCloseClaim && op.Kind != vfs.OpCloseFile {
				return syscall.EIO
			}
			return nil
		})
	}
	r := runOn(t, o)
	for _, topic := range []string{"orders", "moved", "deleted", "grown", "again"} {
		r.create(topic, "a")
		r.write(topic, 0, "early")
	}
	r.commit("orders", 1)
	r.create("bills", "b")
	r.create("decided", "b")
	r.begin("billing", "bills", "early")(kgo.TryCommit)
	r.begin("billing", "bills", "open")
	r.begin("decided", "decided", "early")(kgo.TryCommit)
	crashed.Store(true) // partitions and slots stay bound to their journals, as in a snapshot
	_ = r.stop()
	early = restore(t, late, late, late)

	r = runOn(t, late.options(t))
	r.write("orders", 0, "late")
	r.commit("orders", 2)
	r.create("created", "a")
	r.write("created", 0, "late")
	r.grow("grown", 2)
	r.write("grown", 1, "late")
	r.delete("deleted")
	r.delete("again")
	r.awaitRemoval(filepath.Join(late.path("a"), "again"))
	r.create("again", "a")
	r.write("again", 0, "late")
	r.move("moved", late.path("b"))
	r.awaitRemoval(filepath.Join(late.path("a"), "deleted"))
	r.awaitRemoval(filepath.Join(late.path("a"), "moved"))
	r.write("moved", 0, "late")
	r.begin("billing", "bills", "late")(kgo.TryCommit)
	r.begin("billing", "bills", "open")
	r.until("the decided transaction has its marker", func() bool { return r.stable("decided") })
	must.Succeed(r.T, r.stop())
	return early, late
}

// Each volume is restored from its early or from its late snapshot.
func TestRepairVolumes(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	t.Parallel()
	early, late := snapshots(t)
	for mix := range 8 {
		dataLate, aLate, bLate := mix&1 != 0, mix&2 != 0, mix&4 != 0
		t.Run(fmt.Sprintf("late data=%t a=%t b=%t", dataLate, aLate, bLate), func(t *testing.T) {
			t.Parallel()
			from := map[bool]site{false: early, true: late}
			restored := restore(t, from[dataLate], from[aLate], from[bLate])
			report, err := repairIn(t, restored.options(t))
			if err != nil {
				t.Fatal(err)
			}
			if again, err := repairIn(t, restored.options(t)); err != nil || len(again) > 0 {
				t.Errorf("a second repair reports %q, %v", again, err)
			}
			r := runOn(t, restored.options(t))
			expect := func(topic string, partition int32, want ...string) {
				t.Helper()
				want = slices.DeleteFunc(want, func(value string) bool { return value == "" })
				if got := r.read(topic, partition); !slices.Equal(got, want) {
					t.Errorf("%s-%d has %q, want %q", topic, partition, got, want)
				}
				reported := slices.ContainsFunc(report, func(line string) bool {
					return strings.HasPrefix(line, fmt.Sprintf("partition %s-%d:", topic, partition)) && !strings.Contains(line, "found")
				})
				if len(want) == 0 && !reported {
					t.Errorf("%s-%d is empty, and the report does not say so: %q", topic, partition, report)
				}
			}
			when := func(condition bool, value string) string { return map[bool]string{true: value}[condition] }

			if got, want := r.committed("orders"), map[bool]int64{false: 1, true: 2}[dataLate && aLate]; got != want {
				t.Errorf("the group is at offset %d, want %d", got, want)
			}
			expect("orders", 0, "early", when(aLate, "late"))
			expect("moved", 0, when(bLate || !aLate, "early"), when(bLate, "late"))
			if dataLate || aLate {
				expect("created", 0, when(aLate, "late"))
				expect("grown", 1, when(aLate, "late"))
			} else if r.partitions("created") != 0 || r.partitions("grown") != 1 {
				t.Error("there are partitions that no snapshot has")
			}
			if !dataLate {
				expect("deleted", 0, when(!aLate, "early"))
			} else if r.partitions("deleted") != 0 {
				t.Error("the deleted topic is back")
			}
			expect("again", 0, when(!dataLate && !aLate, "early"), when(dataLate && aLate, "late"))
			if softDeleted := strings.Contains(strings.Join(report, "\n"), "is soft-deleted, and kept"); softDeleted != (!dataLate && aLate) {
				t.Errorf("the report on two topics of one name: %q", report)
			}
			r.begin("billing", "bills", "aborted")(kgo.TryAbort)
			r.begin("billing", "bills", "new")(kgo.TryCommit)
			expect("bills", 0, "early", when(bLate, "late"), "new")
			// A complete transaction may have had more records than an earlier snapshot shows.
			expect("decided", 0, when(!dataLate || bLate, "early"))
		})
	}
}

// The source of a move has all records, also when it names a target that its snapshot lacks.
func TestRepairUndoesAMove(t *testing.T) {
	t.Parallel()
	s := site(t.TempDir())
	if err := errors.Join(os.Mkdir(s.path("a"), 0o700), os.Mkdir(s.path("b"), 0o700)); err != nil {
		t.Fatal(err)
	}
	r := runOn(t, s.options(t))
	r.create("orders", "a")
	r.write("orders", 0, "one")
	must.Succeed(r.T, r.stop())
	dirs, err := filepath.Glob(filepath.Join(s.path("a"), "orders", "*", "0"))
	must.Succeed(r.T, err)
	must.Succeed(r.T, os.Mkdir(filepath.Join(dirs[0], "moved.00000009.b"), 0o700))

	_, err = repairIn(t, s.options(t))
	must.Succeed(r.T, err)
	if got := runOn(t, s.options(t)).read("orders", 0); !slices.Equal(got, []string{"one"}) {
		t.Errorf("got %q", got)
	}
}

func TestRepairRefuses(t *testing.T) {
	t.Parallel()
	s := site(t.TempDir())
	if err := errors.Join(os.Mkdir(s.path("data"), 0o700), os.Mkdir(s.path("a"), 0o700), os.Mkdir(s.path("b"), 0o700)); err != nil {
		t.Fatal(err)
	}
	refused := func(o broker.Options, want string) {
		t.Helper()
		if report, err := repairIn(t, o); err == nil || !strings.Contains(err.Error(), want) || len(report) > 0 {
			t.Errorf("got %v and %q, want an error with %q", err, report, want)
		}
	}
	refused(s.options(t), "restore it first")

	r := runOn(t, s.options(t))
	r.create("orders", "a")
	r.write("orders", 0, "one")
	if err := testcluster.Repair(t.Context(), s.options(t), "", repair.Choices{}, func(string) {}); !errors.Is(err, clusterdir.ErrInUse) {
		t.Errorf("beside a running broker: %v", err)
	}
	must.Succeed(r.T, r.stop())

	refused(broker.Options{Config: load(t, "--data-dir", s.path("data"))}, "stored on the volume a")
	must.Succeed(r.T, errors.Join(os.Rename(s.path("a"), s.path("aside")), os.Mkdir(s.path("a"), 0o700)))
	refused(s.options(t), s.path("a"))
	must.Succeed(r.T, errors.Join(os.Remove(s.path("a")), os.Rename(s.path("aside"), s.path("a"))))

	manifests, err := filepath.Glob(filepath.Join(s.path("a"), "orders", "*", "0", "manifest.*"))
	must.Succeed(r.T, err)
	for _, name := range manifests {
		must.Succeed(r.T, os.Remove(name))
	}
	refused(s.options(t), "segments and no manifest")
}
