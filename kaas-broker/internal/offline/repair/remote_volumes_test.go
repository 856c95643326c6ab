package repair_test

import (
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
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

func TestRecoveredTopicIsOnAVolumeThatItMayUse(t *testing.T) {
	for name, c := range map[string]struct {
		settings map[string]string
		cordoned bool
	}{
		"the topic names a volume":       {settings: map[string]string{"kaas.volumes": "bulk"}},
		"the default volume is cordoned": {settings: map[string]string{}, cordoned: true},
	} {
		t.Run(name, func(t *testing.T) {
			topic, store := topicdir.Topic{Name: "orders", ID: uuid.UUID{1}}, remote.NewFS(vfs.NewMem(0))
			engine, err := storage.NewEngine(storage.Options{
				RetentionInterval: -1, CompactionInterval: -1, Remote: storage.RemoteOptions{Store: store, TaskInterval: -1},
			})
			must.Succeed(t, err)
			defer engine.Close()
			tiered := storage.DefaultLogConfig()
			tiered.SegmentBytes, tiered.Remote.Enabled, tiered.Remote.Description = 14, true, remoteowner.Describe(c.settings, 2)
			lost, err := vfs.NewMem(0).OpenDir(".")
			must.Succeed(t, err)
			must.Succeed(t, storage.InitPartition(lost, 0))
			p, err := engine.Take(t.Context(), lost, storage.TakeOptions{Config: tiered, RemotePrefix: storage.RemotePrefix("c", topic.Name, topic.ID.String(), 0)})
			must.Succeed(t, err)
			storagetest.Append(t, p, storagetest.Stamped(t, 1))
			must.Succeed(t, p.Tier(t.Context()))

			o := repair.Options{
				Assignments: assignmentStoreWith(t, topic, ""), Volumes: map[string]*storage.Volume{}, Engine: engine, Report: func(string) {},
				ClusterID: "c", Remote: repair.Remote{Mode: repair.Recover, Store: store},
				Config: func(map[string]string) (storage.Config, error) { return storage.DefaultConfig(), nil },
			}
			recoverWith := func(v config.Volume) error {
				o.Volumes[v.Name], err = storage.OpenVolume(vfs.NewMem(0), storage.VolumeOptions{ClusterID: "c", ID: v.Name})
				must.Succeed(t, err)
				o.Members = append(o.Members, v)
				return repair.Run(t.Context(), o)
			}
			if err := recoverWith(config.Volume{Name: assignment.DefaultVolume, Cordoned: c.cordoned}); err == nil || !strings.Contains(err.Error(), "--log-dirs") {
				t.Fatalf("without a volume for the topic: %v", err)
			}
			must.Succeed(t, recoverWith(config.Volume{Name: "bulk"}))
			if row, _ := o.Assignments.Current().Topic(topic.ID); row.Partitions[0].Volume != "bulk" || row.Partitions[1].Volume != "bulk" {
				t.Errorf("the partitions are %+v", row.Partitions)
			}
		})
	}
}
