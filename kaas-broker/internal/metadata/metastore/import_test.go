package metastore_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A directory of an earlier kaas has a file for each topic, and one for each deletion that was
// decided.
func TestTopicsOfAnEarlierVersionAreImported(t *testing.T) {
	files := vfs.NewMem(64 << 20)
	cluster, err := clusterdir.Open(t.Context(), files, clusterdir.Options{Path: clusterPath})
	must.Succeed(t, err)
	volume, err := storage.OpenVolume(files, storage.VolumeOptions{ClusterID: cluster.ClusterID(), ID: "default"})
	must.Succeed(t, err)
	live := topicdir.Topic{Name: "live", ID: uuid.New(), Partitions: 2}
	gone := topicdir.Topic{Name: "gone", ID: uuid.New(), Partitions: 1}
	for _, topic := range []topicdir.Topic{live, gone} {
		must.Succeed(t, topicdir.Create(t.Context(), volume, topic, 0, 0))
	}
	must.Succeed(t, topicdir.WriteConfig(volume, live, map[string]string{"retention.ms": "7"}))
	write := func(folder, name string, topic topicdir.Topic) {
		must.Succeed(t, files.MkdirAll(clusterPath+"/"+folder))
		dir, err := files.OpenDir(clusterPath + "/" + folder)
		must.Succeed(t, err)
		content := fmt.Sprintf(`{"version":1,"name":%q,"topicId":%q,"partitions":%d}`, topic.Name, topic.ID, topic.Partitions)
		must.Succeed(t, vfs.WriteFileAtomic(dir, name, []byte(content)))
	}
	write("topic_state", "live.json", live)
	write("topic_state", "gone.json", gone)
	write("topic_deletions", gone.ID.String()+".json", gone)

	p := start(t, files)
	topic := p.topic(t, "live")
	if topic.ID != live.ID || topic.Partitions != 2 || topic.Overrides["retention.ms"] != "7" {
		t.Errorf("%+v", topic)
	}
	p.leadAll(t, topic)
	if row, _ := p.assignments.Current().Topic(gone.ID); row == nil || row.State != assignment.Deleting {
		t.Errorf("a deletion that was decided: %+v", row)
	}
	must.Succeed(t, metastore.RemoveImported(cluster.Root()))
	if topics, err := metastore.Import(cluster.Root(), volume); !errors.Is(err, metastore.ErrNoAssignment) {
		t.Errorf("imported again: %v, %v", topics, err)
	}
}

// A controller that finds topics and no list of them would make an empty one, and all topics would
// be gone.
func TestTopicsWithoutAnAssignmentAreNotForgotten(t *testing.T) {
	files := vfs.NewMem(64 << 20)
	p := start(t, files)
	made, err := p.create("orders", 1, nil)
	must.Succeed(t, err)
	p.assignments.Close()
	entries, err := p.cluster.Root().List()
	must.Succeed(t, err)
	var name string
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name, "assignment.") {
			name = entry.Name
		}
	}
	must.Succeed(t, p.cluster.Root().Rename(name, "elsewhere"))
	if _, err := tryStart(t, files); !errors.Is(err, metastore.ErrNoAssignment) || !strings.Contains(err.Error(), "orders") {
		t.Fatalf("started without the list of topics: %v", err)
	}
	must.Succeed(t, p.cluster.Root().Rename("elsewhere", name))
	if topic := start(t, files).topic(t, "orders"); topic.ID != made.ID {
		t.Errorf("%+v", topic)
	}
}
