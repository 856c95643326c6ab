package upgrade

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestReleaseTakesAPartitionFromALazyLeader(t *testing.T) {
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		if !release.HasLevel4() {
			continue
		}
		t.Run(release.String(), func(t *testing.T) {
			broker := harness.Start(t, harness.Options{Rollback: !release.HasLevel5(), Dir: t.TempDir()})
			kaas := func(line, want string) {
				t.Helper()
				result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Try(t)
				if result.Status != 0 || !strings.Contains(result.Output, want) {
					t.Fatalf("kaas %s does not print %q: %+v", line, want, result)
				}
			}
			kaas("produce -t orders one", "")
			broker.Stop(t) // checkpoints
			broker.Resume(t)
			kaas("consume -t orders --from-beginning --max-messages 1", "one\n")
			broker.Kill(t)
			if err := leadLazily(t, broker.Dir(), "orders"); err != nil {
				t.Fatal(err)
			}

			broker.ResumeAs(t, release.Binary(t))
			kaas("produce -t orders two", "")
			kaas("consume -t orders --from-beginning --max-messages 2", "one\ntwo\n")
		})
	}
}

// leadLazily takes a topic's first partition over, and can create no file in it: not its manifest
// either.
func leadLazily(t *testing.T, dataDir, name string) error {
	var stamp struct{ ClusterID, VolumeID string }
	text, err := os.ReadFile(filepath.Join(dataDir, ".kaas-volume.json"))
	if err == nil {
		err = json.Unmarshal(text, &stamp)
	}
	if err != nil {
		return err
	}
	paths, _ := filepath.Glob(filepath.Join(dataDir, topicdir.Escape(name), "*", "0"))
	if len(paths) != 1 {
		return fmt.Errorf("the partition is in %v", paths)
	}
	path, _ := filepath.Rel(dataDir, paths[0])
	files, err := vfs.OS(dataDir)
	if err != nil {
		return err
	}
	volume, err := storage.OpenVolume(vfs.NewFault(files, func(op vfs.Op) error {
		if op.Kind == vfs.OpCreate && strings.HasSuffix(op.Path, path) {
			return syscall.EIO
		}
		return nil
	}), storage.VolumeOptions{ClusterID: stamp.ClusterID, ID: stamp.VolumeID, Known: true})
	if err != nil {
		return err
	}
	engine, err := storage.NewEngine(storage.Options{})
	if err != nil {
		return err
	}
	defer engine.Close()
	dir, err := volume.OpenDir(path)
	if err == nil {
		_, err = engine.Take(t.Context(), dir, storage.TakeOptions{Volume: volume, Path: path, Lazy: true})
	}
	return err
}
