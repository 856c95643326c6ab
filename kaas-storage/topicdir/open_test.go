package topicdir_test

import (
	"errors"
	"io/fs"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestOpenPartitionWithAndWithoutEpoch(t *testing.T) {
	v := volume(t, vfs.NewMem(0))
	topic := topicdir.Topic{Name: "orders", ID: firstID, Partitions: 2}
	create(t, v, topic, 0, 0)
	opened := func(dir vfs.Dir, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		defer dir.Close()
		return dir.Path()
	}
	without, with := opened(topicdir.OpenPartition(v, topic, 1)), opened(topicdir.OpenPartition(v, topic, 1, 0))
	if without != with || !strings.HasSuffix(without, firstID.String()+"/1") {
		t.Errorf("opened %s without an epoch, and %s with epoch 0", without, with)
	}
	if _, err := topicdir.OpenPartition(v, topic, 1, 5); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a copy that was never made: %v", err)
	}
	if _, err := topicdir.OpenPartition(v, topic, 1, 0, 0); err == nil {
		t.Error("two epochs were accepted")
	}
}
