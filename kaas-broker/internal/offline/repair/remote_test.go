package repair_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestRecoveryOfASoftDeletedTopic(t *testing.T) {
	for name, c := range map[string]struct {
		laterRecords, nameTaken bool
		keepFor                 time.Duration // 0: it is live
		report                  string
	}{
		"later records": {laterRecords: true, report: "is restored"},
		"name is taken": {laterRecords: true, nameTaken: true, keepFor: 7 * 24 * time.Hour, report: "DELETED in 168h"},
		"nothing new":   {keepFor: 7 * 24 * time.Hour, report: "DELETED in 168h"},
	} {
		t.Run(name, func(t *testing.T) {
			topic, store := topicdir.Topic{Name: "orders", ID: uuid.UUID{1}, Partitions: 1}, remote.NewFS(vfs.NewMem(0))
			engine, err := storage.NewEngine(storage.Options{
				RetentionInterval: -1, CompactionInterval: -1, Remote: storage.RemoteOptions{Store: store, TaskInterval: -1},
			})
			must.Succeed(t, err)
			defer engine.Close()
			newVolume := func() *storage.Volume {
				volume, err := storage.OpenVolume(vfs.NewMem(0), storage.VolumeOptions{ClusterID: "cluster", ID: assignment.DefaultVolume})
				must.Succeed(t, err)
				must.Succeed(t, topicdir.CreateAll(t.Context(), volume, []topicdir.Growth{topicdir.From(topic, 0)}, 0)[0])
				return volume
			}
			volume, config := newVolume(), storage.DefaultConfig()
			config.SegmentBytes, config.Remote.Enabled, config.Remote.Description = 14, true, remoteowner.Describe(nil, 1)
			dir, err := topicdir.OpenPartition(volume, topic, 0, 0)
			must.Succeed(t, err)
			p, err := engine.Take(t.Context(), dir, storage.TakeOptions{
				Volume: volume, Config: config, RemotePrefix: storage.RemotePrefix("cluster", topic.Name, topic.ID.String(), 0),
			})
			must.Succeed(t, err)
			storagetest.Append(t, p, storagetest.Stamped(t, time.Now().UnixMilli()))
			must.Succeed(t, p.Tier(t.Context()))
			must.Succeed(t, p.Handover(t.Context()))
			if c.laterRecords {
				volume = newVolume()
			}
			assignments := assignmentStoreWith(t, topic, "")
			_, err = assignments.Change(t.Context(), func(d *assignment.Draft) error {
				d.Put(&assignment.Topic{Name: topic.Name, ID: topic.ID, State: assignment.SoftDeleted, KeepFor: time.Hour, Partitions: make([]assignment.Partition, 1)})
				if c.nameTaken {
					d.Put(&assignment.Topic{Name: topic.Name, ID: uuid.UUID{2}, State: assignment.Live, Partitions: make([]assignment.Partition, 1)})
				}
				return nil
			})
			must.Succeed(t, err)

			var report strings.Builder
			must.Succeed(t, repair.Run(t.Context(), repair.Options{
				Assignments: assignments, Volumes: map[string]*storage.Volume{assignment.DefaultVolume: volume}, Engine: engine,
				ClusterID: "cluster", Remote: repair.Remote{Mode: repair.Recover, Store: store},
				Config: func(map[string]string) (storage.Config, error) { return storage.DefaultConfig(), nil },
				Report: func(line string) { report.WriteString(line + "\n") },
			}))
			row, _ := assignments.Current().Topic(topic.ID)
			if row.HoldsName() != (c.keepFor == 0) || row.KeepFor != c.keepFor || !strings.Contains(report.String(), c.report) {
				t.Errorf("the topic is %v for %v after:\n%s", row.State, row.KeepFor, &report)
			}
		})
	}
}
