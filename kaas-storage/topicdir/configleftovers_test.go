package topicdir

import (
	"cmp"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestWriteConfigRemovesInterruptedWrites(t *testing.T) {
	disk, topic := vfs.NewMem(0), Topic{Name: "orders"}
	v, err := storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	if err := cmp.Or(err, disk.MkdirAll(topic.path())); err != nil {
		t.Fatal(err)
	}
	dir, _ := disk.OpenDir(topic.path())
	if err := cmp.Or(vfs.WriteFileAtomic(dir, "..config.json.KILLED.tmp", nil), WriteConfig(v, topic, nil)); err != nil {
		t.Fatal(err)
	}
	if entries, err := dir.List(); len(entries) != 1 || entries[0].Name != configName {
		t.Errorf("the directory has %v: %v", entries, err)
	}
}
