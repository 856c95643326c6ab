package clusterdir_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// counters are the numbers that a process gets from a directory.
type counters struct{ claim, block, incarnation int64 }

func takeNumbers(t *testing.T, d *clusterdir.Dir) counters {
	t.Helper()
	epoch, claimErr := d.Claim(t.Context())
	block, _, blockErr := d.NextProducerBlock(t.Context())
	incarnation, incarnationErr := d.NextIncarnation(t.Context())
	if err := errors.Join(claimErr, blockErr, incarnationErr); err != nil {
		t.Fatal(err)
	}
	return counters{int64(epoch), block, incarnation}
}

// countedDirectory has had three controllers, and has the epoch floor 7.
func countedDirectory(t *testing.T) (root string, last counters) {
	t.Helper()
	root = t.TempDir()
	d := open(t, disk(t, root), clusterdir.Options{})
	for range 3 {
		last = takeNumbers(t, d)
	}
	if err := errors.Join(d.RaiseEpochFloor(7), vfs.WriteFileAtomic(d.Root(), "assignment.00000002.json", []byte("{}"))); err != nil {
		t.Fatal(err)
	}
	return root, last
}

// removeEmpty removes the empty files and directories that match, the deepest first.
func removeEmpty(t *testing.T, root string, match func(name string, isDir bool) bool) {
	t.Helper()
	var found []string
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !strings.HasSuffix(name, ".json") && match(name, entry.IsDir()) {
			found = append(found, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.Backward(found) {
		_ = os.Remove(filepath.Join(root, name)) // fails for a directory that is not empty
	}
}

func TestNumbersAreNotReusedAfterALoss(t *testing.T) {
	for name, test := range map[string]struct {
		lost      func(name string, isDir bool) bool
		keepFloor bool
	}{
		"empty directories": {func(_ string, isDir bool) bool { return isDir }, true},
		"empty files":       {func(_ string, isDir bool) bool { return !isDir }, true},
		// This is also what is left of a directory that release v0.0.3 wrote.
		"both":                     {func(string, bool) bool { return true }, false},
		"the counters' contents":   {func(name string, _ bool) bool { return strings.Contains(name, "/") }, false},
		"only the highest numbers": {func(name string, _ bool) bool { return strings.HasSuffix(name, "2") || strings.HasSuffix(name, "7") }, true},
	} {
		t.Run(name, func(t *testing.T) {
			root, last := countedDirectory(t)
			removeEmpty(t, root, test.lost)
			d := open(t, disk(t, root), clusterdir.Options{})
			if next := takeNumbers(t, d); next.claim <= last.claim || next.block <= last.block || next.incarnation <= last.incarnation {
				t.Errorf("%+v after %+v", next, last)
			}
			if floor, err := d.EpochFloor(); err != nil || test.keepFloor && floor != 7 {
				t.Errorf("epoch floor %d, %v", floor, err)
			}
		})
	}
}

// An earlier release takes numbers without marker files, so the markers can be far behind.
func TestOutdatedMarkersAreNotTrusted(t *testing.T) {
	root, _ := countedDirectory(t)
	if err := os.Mkdir(filepath.Join(root, "producer_ids", "0000000005000000"), 0o700); err != nil {
		t.Fatal(err)
	}
	removeEmpty(t, root, func(_ string, isDir bool) bool { return isDir })
	if next := takeNumbers(t, open(t, disk(t, root), clusterdir.Options{})); next.block <= 5_000_000_000 {
		t.Errorf("producer ids resume at %d", next.block)
	}
}

func TestCopyWithoutItsIdentityGetsNoNewOne(t *testing.T) {
	root, _ := countedDirectory(t)
	removeEmpty(t, root, func(string, bool) bool { return true })
	if err := os.Remove(filepath.Join(root, clusterdir.IdentityName)); err != nil {
		t.Fatal(err)
	}
	if _, err := clusterdir.Open(t.Context(), disk(t, root), clusterdir.Options{}); !errors.Is(err, clusterdir.ErrFormat) {
		t.Errorf("got %v, want ErrFormat", err)
	}
}

func TestWrongLetterInTheClusterID(t *testing.T) {
	files := vfs.NewMem(0)
	d := open(t, files, clusterdir.Options{ClusterID: "aaaa"})
	data, err := vfs.ReadFile(d.Root(), clusterdir.IdentityName, 1<<10)
	if err == nil {
		err = vfs.WriteFileAtomic(d.Root(), clusterdir.IdentityName, []byte(strings.Replace(string(data), "aaaa", "aaac", 1)))
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := clusterdir.Open(t.Context(), files, clusterdir.Options{}); !errors.Is(err, clusterdir.ErrFormat) {
		t.Errorf("got %v, want ErrFormat", err)
	}
}
