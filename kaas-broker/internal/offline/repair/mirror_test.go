package repair_test

import (
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Partition 0 follows and has an open transaction, partition 1 may be promoted, and 2 is missing.
func TestRepairOfAMirrorTopic(t *testing.T) {
	for name, c := range map[string]struct {
		row, want assignment.MirrorState // empty: the assignment lacks the topic, and later the mirror
		promoted  bool
		report    string
	}{
		"all follow":              {row: assignment.Following, want: assignment.Following, report: "starts EMPTY"},
		"a partition is promoted": {row: assignment.Promoting, promoted: true, want: assignment.Promoted, report: "no longer follows the mirror old"},
		"the row is promoted":     {row: assignment.Promoted, want: assignment.Promoted, report: "may lack the source's last records"},
		"there is no row":         {report: "may lack the source's last records"},
	} {
		t.Run(name, func(t *testing.T) {
			const floor = 1 << 20
			topic := topicdir.Topic{Name: "orders", ID: uuid.UUID{1}, Partitions: 3}
			volume, err := storage.OpenVolume(vfs.NewMem(0), storage.VolumeOptions{ClusterID: "cluster", ID: assignment.DefaultVolume})
			must.Succeed(t, err)
			engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1, CompactionInterval: -1})
			must.Succeed(t, err)
			defer engine.Close()
			lead := func(index int, do func(*storage.Partition)) {
				dir, err := topicdir.OpenPartition(volume, topic, int32(index), 0)
				must.Succeed(t, err)
				p, err := engine.Take(t.Context(), dir, storage.TakeOptions{Volume: volume, Config: storage.DefaultConfig()})
				must.Succeed(t, err)
				do(p)
				must.Succeed(t, p.Handover(t.Context()))
			}
			must.Succeed(t, topicdir.CreateAll(t.Context(), volume, []topicdir.Growth{{Topic: topic, New: []int32{0, 1}, Following: true}}, floor)[0])
			lead(0, func(p *storage.Partition) {
				ticket, _, err := p.AppendMirrored(openTransaction(t))
				must.Succeed(t, err)
				must.Succeed(t, ticket.WaitDurable(t.Context()))
			})
			if c.promoted {
				lead(1, func(p *storage.Partition) { must.Succeed(t, p.Promote(t.Context())) })
			}
			assignments := assignmentStoreWith(t, topic, c.row)

			var report strings.Builder
			must.Succeed(t, repair.Run(t.Context(), repair.Options{
				Assignments: assignments, Volumes: map[string]*storage.Volume{assignment.DefaultVolume: volume}, Engine: engine, Floor: floor,
				Config: func(map[string]string) (storage.Config, error) { return storage.DefaultConfig(), nil },
				Report: func(line string) { report.WriteString(line + "\n") },
			}))
			row, _ := assignments.Current().Named("orders")
			if row.Mirror.State != c.want || !strings.Contains(report.String(), c.report) {
				t.Errorf("the topic is %q after:\n%s", row.Mirror.State, &report)
			}
			for index := range row.Partitions {
				lead(index, func(p *storage.Partition) {
					offsets, follows := p.Offsets(), row.Mirror.Follows()
					if open := offsets.LastStable < offsets.LogEnd; p.Following() != follows || open != (follows && index == 0) {
						t.Errorf("partition %d: following: %t, %+v", index, p.Following(), offsets)
					}
				})
			}
		})
	}
}

func assignmentStoreWith(t *testing.T, topic topicdir.Topic, state assignment.MirrorState) *assignment.Store {
	t.Helper()
	dir, err := vfs.NewMem(0).OpenDir(".")
	must.Succeed(t, err)
	assignments, err := assignment.Open(dir, assignment.Options{Epoch: 1})
	must.Succeed(t, err)
	t.Cleanup(assignments.Close)
	if state != "" {
		assignments.Tell(func(d *assignment.Draft) {
			d.Put(&assignment.Topic{
				Name: topic.Name, ID: topic.ID, State: assignment.Live, Partitions: make([]assignment.Partition, topic.Partitions),
				Mirror: assignment.Mirror{Name: "old", State: state},
			})
		})
	}
	return assignments
}

func openTransaction(t *testing.T) []byte {
	t.Helper()
	b := batch.NewBuilder()
	b.Transactional, b.ProducerID, b.ProducerEpoch, b.BaseSequence = true, 5, 0, 0
	b.Add(1, nil, []byte("open"))
	built, err := b.Build()
	must.Succeed(t, err)
	return built
}
