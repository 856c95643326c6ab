package topicdir_test

import (
	"errors"
	"io/fs"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestOpenPartitionFindsOnlyTheNamedCopy(t *testing.T) {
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
	if path := opened(topicdir.OpenPartition(v, topic, 1, 0)); !strings.HasSuffix(path, firstID.String()+"/1") {
		t.Errorf("opened %s", path)
	}
	if _, err := topicdir.OpenPartition(v, topic, 1, 5); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a copy that was never made: %v", err)
	}
}
