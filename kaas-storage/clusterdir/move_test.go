package clusterdir_test

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const (
	slotPath  = "slots/0"
	slotClaim = "leader.00000003"
)

func openDir(t *testing.T, fs vfs.FS, path string) vfs.Dir {
	t.Helper()
	dir, err := fs.OpenDir(path)
	must.Succeed(t, err)
	t.Cleanup(func() { _ = dir.Close() })
	return dir
}

// usedDirectory returns a cluster directory with an epoch floor and a claimed log.
func usedDirectory(t *testing.T) *faultfs.Crash {
	t.Helper()
	fs := faultfs.NewCrash(0)
	must.Succeed(t, open(t, fs, clusterdir.Options{ClusterID: "ours"}).RaiseEpochFloor(7))
	must.Succeed(t, fs.MkdirAll(slotPath+"/"+slotClaim))
	must.Succeed(t, vfs.WriteFileAtomic(openDir(t, fs, slotPath), "log", []byte("offsets")))
	return fs
}

// usable reports whether a broker would start on fs. Then it must have all of usedDirectory.
func usable(t *testing.T, fs vfs.FS) bool {
	t.Helper()
	d, err := clusterdir.Open(t.Context(), fs, clusterdir.Options{ClusterID: "ours", MustExist: true})
	if errors.Is(err, clusterdir.ErrMoved) || errors.Is(err, clusterdir.ErrMissing) {
		return false
	}
	must.Succeed(t, err)
	defer d.Close()
	floor, err := d.EpochFloor()
	must.Succeed(t, err)
	log, err := vfs.ReadFile(openDir(t, fs, slotPath), "log", 100)
	must.Succeed(t, err)
	if floor != 7 || string(log) != "offsets" {
		t.Fatalf("a usable directory has the floor %d and the log %q", floor, log)
	}
	return true
}

// move calls the hook for the file calls of both sides.
func move(t *testing.T, from, to vfs.FS, hook vfs.Hook) error {
	t.Helper()
	source, err := faultfs.NewFault(from, hook).OpenDir(".")
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := faultfs.NewFault(to, hook).OpenDir(".")
	if err != nil {
		return err
	}
	defer target.Close()
	return clusterdir.Move(t.Context(), source, target)
}

// mustMove moves, and expects the result to survive a power cut.
func mustMove(t *testing.T, from, to *faultfs.Crash) {
	t.Helper()
	must.Succeed(t, move(t, from, to, nil))
	from, to = from.PowerCut(faultfs.SurviveNone), to.PowerCut(faultfs.SurviveNone)
	if usable(t, from) || !usable(t, to) || slices.Contains(names(t, from, "."), "slots") {
		t.Fatalf("after the move the source has %v, the target %v", names(t, from, "."), names(t, to, "."))
	}
}

func TestMoveThereAndBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, second := usedDirectory(t), faultfs.NewCrash(0)
		must.Succeed(t, second.MkdirAll("lost+found"))
		write(t, second, ".kaas-volume.json", "stamp")
		mustMove(t, first, second)
		mustMove(t, first, second)
		mustMove(t, second, first)
		if left := names(t, second, "."); !slices.Equal(left, []string{".kaas-volume.json", "cluster.json", "lost+found"}) {
			t.Errorf("the volume is left with %v", left)
		}
	})
}

// Each file call fails, before or after its effect. The process either goes on or dies there.
func TestMoveSurvivesAFailureAtEachCall(t *testing.T) {
	testtier.Change(t)
	for name, dies := range map[string]bool{"error": false, "crash": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := 1
				defer func() { t.Logf("ended at call %d", n) }()
				for ; ; n++ {
					from, to, calls := usedDirectory(t), faultfs.NewCrash(0), 0
					err := move(t, from, to, func(vfs.Op) error {
						if calls++; calls == n || dies && calls > n {
							return errCrash
						}
						return nil
					})
					if err == nil && !usable(t, to.PowerCut(faultfs.SurviveNone)) {
						t.Fatal("success without a durable target")
					}
					checkRecovery(t, from, to, faultfs.SurviveNone)
					checkRecovery(t, from, to, faultfs.SurviveSeeded(uint64(n)))
					mustMove(t, from, to)
					if calls < n {
						return
					}
				}
			})
		})
	}
}

// checkRecovery cuts the power, then finishes the move on one copy and takes it back on another.
func checkRecovery(t *testing.T, from, to *faultfs.Crash, choice faultfs.Choice) {
	t.Helper()
	mustMove(t, from.PowerCut(choice), to.PowerCut(choice))
	from, to = from.PowerCut(choice), to.PowerCut(choice)
	if usable(t, from) && usable(t, to) {
		t.Fatal("both directories are usable")
	}
	mustMove(t, to, from)
}

func TestMoveRefusesOtherTargets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from, foreign, filled := usedDirectory(t), vfs.NewMem(0), vfs.NewMem(0)
		open(t, foreign, clusterdir.Options{})
		write(t, filled, "thesis", "text")
		backup := from.PowerCut(faultfs.SurviveAll)
		for name, to := range map[string]vfs.FS{"another cluster": foreign, "files": filled, "a backup": backup, "itself": from} {
			if err := move(t, from, to, nil); err == nil || !usable(t, from) {
				t.Errorf("move onto %s: %v", name, err)
			}
		}
		if err := move(t, filled, from, nil); err != nil || len(names(t, filled, ".")) != 1 {
			t.Errorf("taking a refused move back: %v; it leaves %v", err, names(t, filled, "."))
		}
		mustMove(t, from, faultfs.NewCrash(0))
		for name, to := range map[string]vfs.FS{"an empty directory": vfs.NewMem(0), "a backup": backup} {
			if err := move(t, from, to, nil); !errors.Is(err, clusterdir.ErrMoved) {
				t.Errorf("second move, onto %s: %v", name, err)
			}
		}
	})
}

func TestMoveNoticesOthers(t *testing.T) {
	listsSlot := func(op vfs.Op) bool { return op.Kind == vfs.OpList && op.Path == slotPath }
	copiesLog := func(op vfs.Op) bool { return op.Kind == vfs.OpCreate && op.Name == "log" }
	claimsSlot := func(op vfs.Op) bool { return op.Kind == vfs.OpOpenClaim && op.Path == slotPath }
	claims := func(op vfs.Op) bool { return op.Kind == vfs.OpMkdir }
	evict := func(t *testing.T, from, _ *faultfs.Crash) {
		must.Succeed(t, openDir(t, from, ".").Rmdir("leader.00000000"))
	}
	broker := func(t *testing.T, from, _ *faultfs.Crash) { must.Succeed(t, from.MkdirAll("signs/broker")) }
	for name, test := range map[string]struct {
		when           func(vfs.Op) bool
		other          func(t *testing.T, from, to *faultfs.Crash)
		want           error
		source, target bool // usable afterwards
	}{
		"a broker runs":            {listsSlot, broker, clusterdir.ErrInUse, true, false},
		"a broker wakes up":        {copiesLog, broker, clusterdir.ErrInUse, false, false},
		"another attempt finishes": {claims, mustMove, clusterdir.ErrFenced, false, true},
		"another attempt begins":   {claimsSlot, evict, clusterdir.ErrFenced, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				from, to, happened := usedDirectory(t), faultfs.NewCrash(0), false
				err := move(t, from, to, func(op vfs.Op) error {
					if !happened && test.when(op) {
						happened = true
						test.other(t, from, to)
					}
					return nil
				})
				source, target := usable(t, from), usable(t, to)
				if !errors.Is(err, test.want) || source != test.source || target != test.target {
					t.Errorf("%v; the source is usable: %t, the target: %t", err, source, target)
				}
			})
		})
	}
}

func TestMoveFencesAFrozenLeaderBeforeItCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from := usedDirectory(t)
		claim, err := openDir(t, from, slotPath).OpenClaim(slotClaim)
		must.Succeed(t, err)
		defer claim.Close()
		must.Succeed(t, move(t, from, vfs.NewMem(0), func(op vfs.Op) error {
			if op.Name == "log" && claim.Check() == nil {
				return errors.New("the leader can still acknowledge")
			}
			return nil
		}))
	})
}
