package clusterdir_test

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestASnapshotOpensOnlyAfterItsRestore(t *testing.T) {
	for _, level := range []clusterdir.Level{clusterdir.BaseLevel, clusterdir.MaxLevel()} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			live := open(t, vfs.NewMem(0), clusterdir.Options{Level: level})
			takeNumbers(t, live)
			last := takeNumbers(t, live)
			if err := live.RaiseEpochFloor(7); err != nil {
				t.Fatal(err)
			}
			copied := snapshotOf(t, live)
			if _, err := clusterdir.Open(t.Context(), copied, clusterdir.Options{}); !errors.Is(err, clusterdir.ErrSnapshot) {
				t.Fatalf("Open: %v, want ErrSnapshot", err)
			}

			restored := open(t, copied, clusterdir.Options{Restore: true})
			if err := clusterdir.Move(t.Context(), restored.Root(), live.Root()); !errors.Is(err, clusterdir.ErrSnapshot) {
				t.Errorf("Move: %v, want ErrSnapshot", err)
			}
			if err := restored.FinishRestore(); !errors.Is(err, clusterdir.ErrNotClaimed) {
				t.Fatalf("FinishRestore without the claim: %v", err)
			}
			if next := takeNumbers(t, restored); next.block <= last.block || next.incarnation <= last.incarnation {
				t.Errorf("the counters are at %+v, after %+v", next, last)
			}
			if err := errors.Join(restored.FinishRestore(), restored.FinishRestore()); err != nil {
				t.Fatal(err)
			}

			again := open(t, copied, clusterdir.Options{ClusterID: live.ClusterID()})
			format, formatErr := again.Format()
			floor, floorErr := again.EpochFloor()
			if err := errors.Join(formatErr, floorErr); err != nil || format != clusterdir.FormatAt(level) || floor != 7 {
				t.Errorf("format %+v and floor %d: %v", format, floor, err)
			}
		})
	}
}

func TestRestoredIdentity(t *testing.T) {
	const snapshot = `{"version":2,"clusterId":"old","state":"snapshot"}`
	data, err := clusterdir.RestoredIdentity([]byte(snapshot), "new")
	if err != nil || !strings.Contains(string(data), `"clusterId":"new","state":"snapshot"`) {
		t.Errorf("%s: %v", data, err)
	}
	for identity, want := range map[string]error{
		`{"version":1,"clusterId":"old"}`: clusterdir.ErrFormat,
		`{"version":3,"clusterId":"old","state":"snapshot","format":{"level":99,"target":99,"ceiling":99}}`: storage.ErrFutureVersion,
	} {
		if _, err := clusterdir.RestoredIdentity([]byte(identity), "new"); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", identity, err, want)
		}
	}
}

func snapshotOf(t *testing.T, live *clusterdir.Dir) vfs.FS {
	t.Helper()
	files, err := live.SnapshotFiles()
	if err != nil {
		t.Fatal(err)
	}
	copied := vfs.NewMem(0)
	for name, data := range files {
		made := copied.MkdirAll(path.Dir(name))
		dir, err := copied.OpenDir(path.Dir(name))
		if err := errors.Join(made, err); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(vfs.WriteFileAtomic(dir, path.Base(name), data), dir.Close()); err != nil {
			t.Fatal(err)
		}
	}
	return copied
}
