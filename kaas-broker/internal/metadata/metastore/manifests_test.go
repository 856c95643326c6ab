package metastore_test

import (
	"errors"
	"maps"
	"path"
	"strings"
	"syscall"
	"testing"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// tree is the content of files by path. The file that replaces the manifests counts as guard.
type tree map[string]string

const guard = "guard"

func TestManifestsAreSetAside(t *testing.T) {
	for name, test := range map[string]struct {
		before, after tree
		logged        string
	}{
		"with everything in their directory": {
			tree{"topics/a.yaml": "a", "topics/b.yml": "b", "topics/.git/HEAD": "h"},
			tree{"topics": guard, "topics.imported/a.yaml": "a", "topics.imported/b.yml": "b", "topics.imported/.git/HEAD": "h"},
			"topics.imported",
		},
		"beside earlier ones": {
			tree{"topics/a.yaml": "new", "topics.imported/a.yaml": "old"},
			tree{"topics": guard, "topics.imported/a.yaml": "old", "topics.imported.2/a.yaml": "new"},
			"topics.imported.2",
		},
		"after a crash behind the rename": {
			tree{"topics.imported/a.yaml": "a"},
			tree{"topics": guard, "topics.imported/a.yaml": "a"},
			"topics.imported",
		},
		"there are none":           {tree{}, tree{"topics": guard}, ""},
		"the name is a file's":     {tree{"topics": "notes"}, tree{"topics": "notes"}, ""},
		"the name is a volume's":   {tree{"topics/.kaas-volume.json": "v"}, tree{"topics/.kaas-volume.json": "v"}, ""},
		"a volume is further down": {tree{"topics/a/.kaas-volume.json": "v"}, tree{"topics/a/.kaas-volume.json": "v"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			files := vfs.NewMem(1 << 20)
			test.before.write(t, files)
			for _, want := range []string{test.logged, ""} { // the second call finds nothing to do
				var log strings.Builder
				must.Succeed(t, metastore.SetAsideManifests(rootOf(t, files), zerolog.New(&log)))
				if found := readTree(t, files, "."); !maps.Equal(found, test.after) {
					t.Errorf("files %v, want %v", found, test.after)
				}
				if want == "" && log.Len() > 0 || want != "" && !strings.Contains(log.String(), `"to":"`+want+`"`) {
					t.Errorf("log %q, want the name %q", log.String(), want)
				}
			}
		})
	}
}

// The process dies before and after each file operation, and the power fails then.
func TestSettingManifestsAsideSurvivesACrash(t *testing.T) {
	before, after := tree{"topics/a.yaml": "a"}, tree{"topics": guard, "topics.imported/a.yaml": "a"}
	for steps, finished := 0, false; !finished; steps++ {
		crash := vfs.NewCrash(0)
		before.write(t, crash)
		left := 1 << 30
		root := rootOf(t, vfs.NewFault(crash, func(vfs.Op) error {
			if left--; left < 0 {
				return syscall.EIO
			}
			return nil
		}))
		left = steps
		var log strings.Builder
		err := metastore.SetAsideManifests(root, zerolog.New(&log))
		if err != nil && !errors.Is(err, syscall.EIO) {
			t.Fatal(err)
		}
		finished = err == nil
		choices := []vfs.Choice{vfs.SurviveNone, vfs.SurviveAll}
		for i := range crash.Pending() {
			choices = append(choices, vfs.SurviveOnly(i))
		}
		for i, choice := range choices {
			files := crash.PowerCut(choice)
			var later strings.Builder
			if !finished {
				must.Succeed(t, metastore.SetAsideManifests(rootOf(t, files), zerolog.New(&later)))
			}
			if found := readTree(t, files, "."); !maps.Equal(found, after) {
				t.Errorf("step %d, power cut %d: files %v, want %v", steps, i, found, after)
			}
			if !strings.Contains(log.String()+later.String(), "topics.imported") {
				t.Errorf("step %d, power cut %d: neither process logged the new name", steps, i)
			}
		}
	}
}

// A controller is frozen before each file operation, and continues when its successor is done.
func TestFencedControllerLeavesManifestsAside(t *testing.T) {
	after := tree{"topics": guard, "topics.imported/a.yaml": "a"}
	for step, overtaken := 1, true; overtaken; step++ {
		files := vfs.NewMem(1 << 20)
		tree{"topics/a.yaml": "a"}.write(t, files)
		calls := 0
		overtaken = false
		frozen := vfs.NewFault(files, func(vfs.Op) error {
			if calls++; calls == step {
				overtaken = true
				must.Succeed(t, metastore.SetAsideManifests(rootOf(t, files), zerolog.Nop()))
			}
			return nil
		})
		err := metastore.SetAsideManifests(rootOf(t, frozen), zerolog.Nop())
		if found := readTree(t, files, "."); !maps.Equal(found, after) {
			t.Errorf("step %d (error %v): files %v, want %v", step, err, found, after)
		}
	}
}

func rootOf(t *testing.T, files vfs.FS) vfs.Dir {
	t.Helper()
	root, err := files.OpenDir(".")
	must.Succeed(t, err)
	return root
}

func (contents tree) write(t *testing.T, files vfs.FS) {
	t.Helper()
	for name, content := range contents {
		must.Succeed(t, files.MkdirAll(path.Dir(name)))
		dir, err := files.OpenDir(path.Dir(name))
		must.Succeed(t, err)
		must.Succeed(t, vfs.WriteFileAtomic(dir, path.Base(name), []byte(content)))
	}
}

// readTree leaves out temporary files.
func readTree(t *testing.T, files vfs.FS, below string) tree {
	t.Helper()
	dir, err := files.OpenDir(below)
	must.Succeed(t, err)
	entries, err := dir.List()
	must.Succeed(t, err)
	found := tree{}
	for _, entry := range entries {
		name := path.Join(below, entry.Name)
		if entry.IsDir {
			maps.Copy(found, readTree(t, files, name))
		} else if !strings.HasSuffix(name, ".tmp") {
			data, err := vfs.ReadFile(dir, entry.Name, 1<<20)
			must.Succeed(t, err)
			if found[name] = string(data); strings.Contains(found[name], "Keep this file") {
				found[name] = guard
			}
		}
	}
	return found
}
