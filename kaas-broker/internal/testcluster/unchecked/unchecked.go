// Package unchecked gives tests logs with batches that Produce refuses. Such batches come from the
// source of a mirror, or from a release that did not check every batch.
package unchecked

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Append adds batches to partition 0 of a topic, in the data directory of a stopped broker. The
// next leader begins a new segment after them.
func Append(t *testing.T, dataDir, topic string, batches ...batch.Batch) {
	t.Helper()
	disk, err := vfs.OS(dataDir)
	must.Succeed(t, err)
	defer disk.Close()
	topics, err := topicdir.Lookup([]vfs.FS{disk}, topic)
	if len(topics) != 1 {
		t.Fatalf("%d topics have the name %s: %v", len(topics), topic, err)
	}
	identity, err := os.ReadFile(filepath.Join(dataDir, ".kaas-volume.json"))
	must.Succeed(t, err)
	var ids struct{ ClusterID, VolumeID string }
	must.Succeed(t, json.Unmarshal(identity, &ids))
	volume, err := storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: ids.ClusterID, ID: ids.VolumeID, Known: true})
	must.Succeed(t, err)
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
	must.Succeed(t, err)
	defer engine.Close()
	dir, err := topicdir.OpenPartition(volume, topics[0], 0, 0)
	must.Succeed(t, err)
	p, err := engine.Take(t.Context(), dir, storage.TakeOptions{
		Volume: volume, Path: topicdir.PartitionPath(topics[0], 0, 0), Config: storage.DefaultConfig(),
	})
	must.Succeed(t, err)
	for _, b := range batches {
		ticket, err := p.Append(b, storage.AppendOptions{})
		must.Succeed(t, err)
		must.Succeed(t, ticket.WaitDurable(t.Context()))
	}
	must.Succeed(t, p.Handover(t.Context()))
}
