package snapshots_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func openDir(t testing.TB, disk vfs.FS, path string) vfs.Dir {
	t.Helper()
	dir, err := disk.OpenDir(path)
	must.Succeed(t, err)
	t.Cleanup(func() { _ = dir.Close() })
	return dir
}

// rootsOn puts two volumes on one file system.
func rootsOn(t testing.TB, disk vfs.FS) snapshots.Roots {
	t.Helper()
	must.Succeed(t, errors.Join(disk.MkdirAll("default"), disk.MkdirAll("fast")))
	return snapshots.Roots{{Volume: "default", Dir: openDir(t, disk, "default")}, {Volume: "fast", Dir: openDir(t, disk, "fast")}}
}

// attempt writes one partition on each volume.
func attempt(t testing.TB, roots snapshots.Roots, name string) snapshots.Inventory {
	t.Helper()
	inventory := snapshots.Inventory{Name: name, ID: snapshots.NewID(), ClusterID: "cluster"}
	must.Succeed(t, roots.Prepare(inventory.ID))
	for i, root := range roots {
		a, err := snapshots.OpenAttempt(root.Dir, inventory.ID)
		must.Succeed(t, err)
		p := snapshots.Partition{Topic: "../orders", TopicID: uuid.UUID{1}, Index: int32(i), Epoch: 7, Files: []snapshots.File{{Name: "0.log", Size: 7}}}
		dir, err := a.MakePartitionDir(p)
		must.Succeed(t, err)
		must.Succeed(t, errors.Join(vfs.WriteFileAtomic(dir, "0.log", []byte("records")), dir.Close()))
		part, err := a.WritePart(1, []snapshots.Partition{p})
		must.Succeed(t, err)
		inventory.Volumes = append(inventory.Volumes, snapshots.Volume{Name: root.Volume, Parts: []snapshots.File{part}})
		if i == 0 {
			file, err := a.WriteClusterFile("producer_ids/1.used", []byte("1"))
			must.Succeed(t, err)
			inventory.ClusterFiles = append(inventory.ClusterFiles, file)
		}
		must.Succeed(t, a.Close())
	}
	return inventory
}

func claimed(roots snapshots.Roots, claim func() error) snapshots.Roots {
	roots = slices.Clone(roots)
	for i := range roots {
		roots[i].Claim = claim
	}
	return roots
}

func create(t testing.TB, roots snapshots.Roots, name string) snapshots.Inventory {
	t.Helper()
	inventory := attempt(t, roots, name)
	must.Succeed(t, roots.Publish(inventory, false))
	return inventory
}

func published(t testing.TB, disk vfs.FS, name string) []vfs.Dir {
	return []vfs.Dir{openDir(t, disk, "fast/.kaas-snapshots/"+name), openDir(t, disk, "default/.kaas-snapshots/"+name)}
}

// requireWhole fails unless the volumes hold nothing but whole snapshots, and returns their ids.
func requireWhole(t *testing.T, disk vfs.FS) (ids []string) {
	t.Helper()
	listed, err := snapshots.List(openDir(t, disk, "default"))
	must.Succeed(t, err)
	for _, l := range listed {
		must.Succeed(t, l.Err)
		s, err := snapshots.Open(published(t, disk, l.Name))
		must.Succeed(t, err)
		for _, p := range s.Partitions {
			dir, err := s.OpenPartition(p)
			must.Succeed(t, err)
			must.Succeed(t, errors.Join(p.Files[0].Check(dir), dir.Close()))
		}
		if data, err := s.ReadClusterFile(s.Inventory.ClusterFiles[0]); err != nil || string(data) != "1" || len(s.Partitions) != 2 {
			t.Fatalf("%d partitions, and the counter %q: %v", len(s.Partitions), data, err)
		}
		ids = append(ids, l.Inventory.ID)
	}
	for _, volume := range []string{"default", "fast"} {
		if entries, _ := openDir(t, disk, volume+"/.kaas-snapshots").List(); len(entries) != len(listed) {
			t.Fatalf("volume %s has %v, for %d snapshots", volume, entries, len(listed))
		}
	}
	return ids
}

func TestCheckName(t *testing.T) {
	for name, valid := range map[string]bool{
		"nightly": true, "2026-01-02_a.b": true, strings.Repeat("a", 64): true, strings.Repeat("a", 65): false,
		"": false, "a/b": false, "..": false, ".attempt.a": false, "-a": false, "a\n": false, "ä": false,
	} {
		if err := snapshots.CheckName(name); (err == nil) != valid {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func TestPublishAndRemove(t *testing.T) {
	disk := vfs.NewMem(0)
	roots := rootsOn(t, disk)
	first, second := create(t, roots, "nightly"), attempt(t, roots, "nightly")
	if err := roots.Publish(second, false); !errors.Is(err, snapshots.ErrExists) {
		t.Fatalf("a second snapshot of the name: %v", err)
	}
	if err := claimed(roots, func() error { return storage.ErrFenced }).Publish(second, true); !errors.Is(err, storage.ErrFenced) {
		t.Fatalf("a replaced controller: %v", err)
	}
	if listed, err := snapshots.List(roots[0].Dir); err != nil || len(listed) != 1 || listed[0].Inventory.ID != first.ID {
		t.Fatalf("%+v: %v", listed, err)
	}
	must.Succeed(t, errors.Join(roots.Sweep(t.Context(), second.ID), roots.Publish(second, true), roots.Sweep(t.Context(), "")))
	if ids := requireWhole(t, disk); !slices.Equal(ids, []string{second.ID}) {
		t.Fatalf("%v is not the replacement", ids)
	}
	must.Succeed(t, roots.Remove(t.Context(), "nightly"))
	if err := roots.Remove(t.Context(), "nightly"); !errors.Is(err, snapshots.ErrNotFound) || len(requireWhole(t, disk)) > 0 {
		t.Fatalf("a second removal: %v", err)
	}
}

func TestOnlyTheChosenLeadershipGetsThePartitionsPath(t *testing.T) {
	disk := vfs.NewMem(0)
	roots := rootsOn(t, disk)
	must.Succeed(t, roots.Prepare("id"))
	a, err := snapshots.OpenAttempt(roots[0].Dir, "id")
	must.Succeed(t, err)
	defer a.Close()
	p := snapshots.Partition{Topic: "orders", TopicID: uuid.UUID{1}, Index: 3}
	for _, p.Epoch = range []storage.Epoch{9, 8} {
		dir, err := a.MakePartitionDir(p)
		must.Succeed(t, err)
		must.Succeed(t, errors.Join(vfs.WriteFileAtomic(dir, "0.log", []byte{byte(p.Epoch)}), dir.Close()))
	}
	p.Epoch = 9
	for range 2 {
		_, err := a.WritePart(1, []snapshots.Partition{p})
		must.Succeed(t, err)
	}
	data, err := vfs.ReadFile(openDir(t, disk, "default/.kaas-snapshots/.attempt.id/orders/"+p.TopicID.String()+"/3"), "0.log", 1)
	if err != nil || data[0] != 9 {
		t.Errorf("the partition has %v: %v", data, err)
	}
}

func TestASweptAttemptCannotBePublished(t *testing.T) {
	disk := vfs.NewMem(0)
	roots := rootsOn(t, disk)
	inventory := attempt(t, roots, "nightly")
	// The successor sweeps right after the last check of the claim.
	if err := claimed(roots, func() error { return roots.Sweep(t.Context(), "") }).Publish(inventory, false); err == nil {
		t.Error("the replaced controller has published")
	}
	if _, err := snapshots.OpenAttempt(roots[1].Dir, inventory.ID); !errors.Is(err, fs.ErrNotExist) || len(requireWhole(t, disk)) > 0 {
		t.Errorf("OpenAttempt: %v", err)
	}
}

// A controller freezes before one of its file calls, and wakes up after its successor has published.
func TestAReplacedControllerSparesTheSuccessorsSnapshot(t *testing.T) {
	for name, prepare := range map[string]func(*testing.T, snapshots.Roots) func(snapshots.Roots) error{
		"remove": func(t *testing.T, _ snapshots.Roots) func(snapshots.Roots) error {
			return func(old snapshots.Roots) error { return old.Remove(t.Context(), "nightly") }
		},
		"replace": func(t *testing.T, roots snapshots.Roots) func(snapshots.Roots) error {
			inventory := attempt(t, roots, "nightly")
			return func(old snapshots.Roots) error { return old.Publish(inventory, true) }
		},
		"sweep": func(t *testing.T, roots snapshots.Roots) func(snapshots.Roots) error {
			must.Succeed(t, roots[:1].Remove(t.Context(), "nightly"))
			return func(old snapshots.Roots) error { return old.Sweep(t.Context(), "") }
		},
	} {
		t.Run(name, func(t *testing.T) {
			for frozenAt := int64(1); ; frozenAt++ {
				disk := vfs.NewMem(0)
				roots := rootsOn(t, disk)
				create(t, roots, "nightly")
				run := prepare(t, roots)
				var next snapshots.Inventory
				var calls atomic.Int64
				var replaced atomic.Bool
				old := claimed(rootsOn(t, faultfs.NewFault(disk, func(op vfs.Op) error {
					if !op.After && strings.Contains(op.Path, snapshots.DirName) && calls.Add(1) == frozenAt {
						replaced.Store(true)
						next = attempt(t, roots, "nightly")
						must.Succeed(t, roots.Publish(next, true))
					}
					return nil
				})), func() error {
					if replaced.Load() {
						return storage.ErrFenced
					}
					return nil
				})
				if err := run(old); !replaced.Load() {
					must.Succeed(t, err)
					return
				}
				must.Succeed(t, roots.Sweep(t.Context(), ""))
				if ids := requireWhole(t, disk); !slices.Equal(ids, []string{next.ID}) {
					t.Fatalf("frozen at call %d: %v are left", frozenAt, ids)
				}
			}
		})
	}
}

func TestPowerCutsLeaveWholeSnapshotsOrNone(t *testing.T) {
	crash := faultfs.NewCrash(0)
	var cuts []vfs.FS
	roots := rootsOn(t, faultfs.NewFault(crash, func(op vfs.Op) error {
		if op.Kind == vfs.OpRename || op.Kind == vfs.OpSyncDir {
			cuts = append(cuts, crash.PowerCut(faultfs.SurviveNone), crash.PowerCut(faultfs.SurviveAll), crash.PowerCut(faultfs.SurviveSeeded(uint64(len(cuts)))))
		}
		return nil
	}))
	create(t, roots, "nightly")
	cuts = nil
	must.Succeed(t, errors.Join(roots.Publish(attempt(t, roots, "nightly"), true), roots.Remove(t.Context(), "nightly")))
	cuts = append(cuts, crash.PowerCut(faultfs.SurviveNone))
	seen := make(map[string]bool)
	for _, cut := range cuts {
		must.Succeed(t, rootsOn(t, cut).Sweep(t.Context(), ""))
		seen[fmt.Sprint(requireWhole(t, cut))] = true
	}
	if len(seen) != 3 {
		t.Errorf("the cuts left %v, want the old snapshot, the new one, and none", seen)
	}
}

// No sweep follows the crash of a file server, so what comes back would keep its space.
func TestAFinishedRemovalOutlastsAPowerCut(t *testing.T) {
	crash := faultfs.NewCrash(0)
	roots := rootsOn(t, crash)
	create(t, roots, "nightly")
	attempt(t, roots, "abandoned")
	must.Succeed(t, errors.Join(roots.Remove(t.Context(), "nightly"), roots.Sweep(t.Context(), "")))
	cut := crash.PowerCut(faultfs.SurviveNone)
	for _, root := range roots {
		if left, err := openDir(t, cut, root.Volume+"/"+snapshots.DirName).List(); err != nil || len(left) > 0 {
			t.Errorf("volume %s has %v: %v", root.Volume, left, err)
		}
	}
}

func TestRemoveWhereARenameNeedsSpace(t *testing.T) {
	disk := vfs.NewMem(0)
	create(t, rootsOn(t, disk), "nightly")
	freed := false
	full := faultfs.NewFault(disk, func(op vfs.Op) error {
		if op.Kind == vfs.OpRename && !freed {
			return syscall.ENOSPC
		} else if op.Kind == vfs.OpRemove && !freed {
			freed = true
		}
		return nil
	})
	must.Succeed(t, rootsOn(t, full).Remove(t.Context(), "nightly"))
	if ids := requireWhole(t, disk); len(ids) > 0 {
		t.Errorf("%v is left", ids)
	}
}

func TestOpenRefusesBadInput(t *testing.T) {
	// edit changes the inventories as a program would, with a valid checksum.
	edit := func(old, replacement string) func(*testing.T, vfs.FS, []vfs.Dir) []vfs.Dir {
		return func(t *testing.T, _ vfs.FS, dirs []vfs.Dir) []vfs.Dir {
			for _, dir := range dirs {
				data, err := vfs.ReadFile(dir, "inventory.json", 1<<20)
				must.Succeed(t, err)
				data, _, _ = bytes.Cut(data, []byte(`,"crc32c"`))
				must.Succeed(t, vfs.WriteFileAtomic(dir, "inventory.json", jsonsum.Add([]byte(strings.Replace(string(data), old, replacement, 1)+"}"))))
			}
			return dirs
		}
	}
	overwrite := func(name string, change func([]byte) []byte) func(*testing.T, vfs.FS, []vfs.Dir) []vfs.Dir {
		return func(t *testing.T, _ vfs.FS, dirs []vfs.Dir) []vfs.Dir {
			data, err := vfs.ReadFile(dirs[0], name, 1<<20)
			must.Succeed(t, errors.Join(err, vfs.WriteFileAtomic(dirs[0], name, change(data))))
			return dirs
		}
	}
	for want, spoil := range map[string]func(*testing.T, vfs.FS, []vfs.Dir) []vfs.Dir{
		"also has the volume fast":  func(_ *testing.T, _ vfs.FS, dirs []vfs.Dir) []vfs.Dir { return dirs[1:] },
		"both have the volume fast": func(_ *testing.T, _ vfs.FS, dirs []vfs.Dir) []vfs.Dir { return append(dirs, dirs[0]) },
		"has no inventory.json":     func(t *testing.T, disk vfs.FS, _ []vfs.Dir) []vfs.Dir { return []vfs.Dir{openDir(t, disk, "fast")} },
		"different snapshots": func(t *testing.T, disk vfs.FS, dirs []vfs.Dir) []vfs.Dir {
			create(t, rootsOn(t, disk), "other")
			return []vfs.Dir{dirs[0], published(t, disk, "other")[1]}
		},
		"has version 2":                   edit(`"version":1`, `"version":2`),
		`"../../1.used", which is not in`: edit("producer_ids/1.used", "../../1.used"),
		`"/1.used", which is not in`:      edit("producer_ids/1.used", "/1.used"),
		`"a/part.@1.json", which is not`:  edit("part.@1.json", "a/part.@1.json"),
		"invalid snapshot name":           edit("nightly", "a/b"),
		"is damaged: unexpected end":      overwrite("inventory.json", func(data []byte) []byte { return data[:40] }),
		"is damaged: the content":         overwrite("inventory.json", func(data []byte) []byte { return bytes.Replace(data, []byte("night"), []byte("right"), 1) }),
		"part.@1.json has 40 bytes":       overwrite("part.@1.json", func(data []byte) []byte { return data[:40] }),
		"part.@1.json has been altered":   overwrite("part.@1.json", bytes.ToUpper),
	} {
		t.Run(want, func(t *testing.T) {
			disk := vfs.NewMem(0)
			create(t, rootsOn(t, disk), "nightly")
			if _, err := snapshots.Open(spoil(t, disk, published(t, disk, "nightly"))); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestReadFindsThatAVolumeLacksTheSnapshot(t *testing.T) {
	roots := rootsOn(t, vfs.NewMem(0))
	create(t, roots, "nightly")
	must.Succeed(t, roots[1:].Remove(t.Context(), "nightly"))
	err := roots.Read("nightly", func(*snapshots.Snapshot) error { return nil })
	if mismatch, is := errors.AsType[*snapshots.MismatchError](err); !is || !strings.Contains(mismatch.File, roots[1].Volume) {
		t.Errorf("got %v", err)
	}
}

func TestLostLinksDoNotBlameTheSnapshot(t *testing.T) {
	for name, c := range map[string]struct {
		fails   func(op vfs.Op, before int) bool
		damaged bool
	}{
		"the link is undone": {fails: func(op vfs.Op, _ int) bool { return op.Kind == vfs.OpLink }},
		"the source is briefly missing": {fails: func(op vfs.Op, before int) bool {
			return before == 0 && strings.Contains(op.Path, "/nightly")
		}},
		"the source is missing": {damaged: true, fails: func(op vfs.Op, _ int) bool { return op.Name == "0.log" }},
	} {
		t.Run(name, func(t *testing.T) {
			armed, failures := false, 0
			roots := rootsOn(t, faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
				if !armed || op.After || !c.fails(op, failures) {
					return nil
				}
				failures++
				return syscall.ENOENT
			}))
			create(t, roots, "nightly")
			stage, err := roots[0].StageClone(uuid.UUID{2})
			must.Succeed(t, err)
			defer stage.Close()
			err = roots.Read("nightly", func(s *snapshots.Snapshot) error {
				armed = true
				_, err := stage.Link(t.Context(), s, s.Partitions[0])
				return err
			})
			if _, damaged := errors.AsType[*snapshots.MismatchError](err); err == nil || damaged != c.damaged {
				t.Errorf("damaged is %t: %v", damaged, err)
			}
		})
	}
}

func TestDamageReportsOutlastSnapshots(t *testing.T) {
	roots := rootsOn(t, vfs.NewMem(0))
	create(t, roots, "nightly")
	root, damage := roots[0].Dir, snapshots.Damage{Topic: "orders", TopicID: uuid.UUID{1}, Partition: 3, File: "0.log", Reason: "is short"}
	must.Succeed(t, errors.Join(snapshots.WriteDamage(root, damage), roots.Remove(t.Context(), "nightly"), roots.Sweep(t.Context(), "")))
	if reports, err := snapshots.ListDamage(root); err != nil || !slices.Equal(reports, []snapshots.Damage{damage}) {
		t.Fatalf("%v: %v", reports, err)
	}
	must.Succeed(t, errors.Join(snapshots.RemoveDamage(root, damage), snapshots.RemoveDamage(root, damage)))
	if reports, err := snapshots.ListDamage(root); err != nil || len(reports) > 0 {
		t.Errorf("%v: %v", reports, err)
	}
}

func FuzzReadInventory(f *testing.F) {
	disk := vfs.NewMem(0)
	create(f, rootsOn(f, disk), "nightly")
	dirs := published(f, disk, "nightly")
	valid, err := vfs.ReadFile(dirs[0], "inventory.json", 1<<20)
	must.Succeed(f, err)
	unsummed, _, _ := bytes.Cut(valid, []byte(`,"crc32c"`))
	f.Add(append(unsummed, '}'))
	f.Fuzz(func(t *testing.T, data []byte) {
		must.Succeed(t, vfs.WriteFileAtomic(dirs[0], "inventory.json", data))
		s, err := snapshots.Open(dirs)
		if err != nil {
			return
		}
		for _, file := range s.Inventory.ClusterFiles {
			if _, err := s.ReadClusterFile(file); errors.Is(err, vfs.ErrName) {
				t.Errorf("accepted the name %q", file.Name)
			}
		}
	})
}
