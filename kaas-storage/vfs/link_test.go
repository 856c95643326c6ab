package vfs_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// crashable is a file system, and a crash that returns what is left of it.
type crashable struct {
	vfs.FS
	crash func(seed uint64) vfs.FS
}

func crashables() map[string]crashable {
	memory, server := faultfs.NewCrash(0), fileserver.New(fileserver.Policy{})
	return map[string]crashable{
		"Crash": {memory, func(seed uint64) vfs.FS { return memory.PowerCut(faultfs.SurviveSeeded(seed)) }},
		"fileserver": {server.Client("a").Process("a"), func(seed uint64) vfs.FS {
			random := rand.New(rand.NewPCG(seed, seed))
			server.Crash(func(fileserver.Change) bool { return random.IntN(2) == 0 })
			return server.Client("b").Process("b")
		}},
	}
}

func threeDirectories(t *testing.T, fsys vfs.FS) (dirs [3]vfs.Dir) {
	t.Helper()
	for i, name := range []string{"a", "b", "c"} {
		must.Succeed(t, fsys.MkdirAll(name))
		dir, err := fsys.OpenDir(name)
		must.Succeed(t, err)
		dirs[i] = dir
	}
	return dirs
}

func TestWhatACrashLeavesOfLinksAndMoves(t *testing.T) {
	for _, test := range []struct {
		name     string
		change   func(a, b, c vfs.Dir) error
		outcomes []string
	}{
		{"a link", func(a, b, _ vfs.Dir) error { return vfs.Link(a, "f", b, "g") }, []string{"[a/f b/g]", "[a/f]"}},
		{"a synced link of a removed file", func(a, b, _ vfs.Dir) error {
			return errors.Join(vfs.Link(a, "f", b, "g"), b.Sync(), a.Remove("f"))
		}, []string{"[a/f b/g]", "[b/g]"}},
		{"a rename beside a link", func(a, _, _ vfs.Dir) error {
			return errors.Join(vfs.Link(a, "f", a, "g"), a.Sync(), a.Rename("f", "h"))
		}, []string{"[a/f a/g]", "[a/g a/h]"}},
		{"a move", func(a, b, _ vfs.Dir) error { return vfs.Move(a, "f", b, "g") }, []string{"[a/f]", "[b/g]"}},
		{"a synced move after a rename", func(a, b, _ vfs.Dir) error {
			return errors.Join(a.Rename("f", "e"), vfs.Move(a, "e", b, "g"), b.Sync())
		}, []string{"[b/g]"}},
		{"two moves", func(a, b, c vfs.Dir) error {
			return errors.Join(vfs.Move(a, "f", b, "g"), vfs.Move(b, "g", c, "h"))
		}, []string{"[b/g]", "[c/h]"}},
	} {
		for model := range crashables() {
			t.Run(test.name+"/"+model, func(t *testing.T) {
				var outcomes []string
				for seed := range uint64(32) {
					fsys := crashables()[model]
					dirs := threeDirectories(t, fsys)
					must.Succeed(t, errors.Join(vfs.WriteFileAtomic(dirs[0], "f", []byte("content")), test.change(dirs[0], dirs[1], dirs[2])))
					var names []string
					for _, dir := range threeDirectories(t, fsys.crash(seed)) {
						entries, err := dir.List()
						must.Succeed(t, err)
						for _, entry := range entries {
							if data, err := vfs.ReadFile(dir, entry.Name, 100); string(data) != "content" {
								t.Fatalf("%s holds %q: %v", entry.Name, data, err)
							}
							names = append(names, path.Join(dir.Path(), entry.Name))
						}
					}
					outcomes = append(outcomes, fmt.Sprint(names))
				}
				slices.Sort(outcomes)
				if outcomes = slices.Compact(outcomes); !slices.Equal(outcomes, test.outcomes) {
					t.Errorf("outcomes are %q, want %q", outcomes, test.outcomes)
				}
			})
		}
	}
}

func TestLinksShareTheirSpaceAfterAPowerCut(t *testing.T) {
	const size = 1 << 20
	before := faultfs.NewCrash(4 * size)
	dirs := threeDirectories(t, before)
	must.Succeed(t, errors.Join(vfs.WriteFileAtomic(dirs[0], "f", make([]byte, size)), vfs.Link(dirs[0], "f", dirs[1], "f")))
	after := before.PowerCut(faultfs.SurviveAll)
	dirs = threeDirectories(t, after)
	for i, want := range []int64{1, 1, 0} {
		usage, err := after.Usage()
		must.Succeed(t, err)
		if files := (usage.Total - usage.Free) / size; files != want {
			t.Errorf("after %d removals the space of %d files is in use, want %d", i, files, want)
		}
		if want > 0 {
			must.Succeed(t, dirs[i].Remove("f"))
		}
	}
}
