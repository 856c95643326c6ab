package repair_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The log has three records, and the coordinator knows later offsets and leader epochs.
func TestRepairOfShareGroups(t *testing.T) {
	const loadedBy = 1 << 20
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1, CompactionInterval: -1})
	must.Succeed(t, err)
	defer engine.Close()
	topic := topicdir.Topic{Name: "jobs", ID: uuid.UUID{1}, Partitions: 1}
	create := func() *storage.Volume {
		volume, err := storage.OpenVolume(vfs.NewMem(0), storage.VolumeOptions{ClusterID: "cluster", ID: assignment.DefaultVolume})
		must.Succeed(t, err)
		must.Succeed(t, topicdir.CreateAll(t.Context(), volume, []topicdir.Growth{{Topic: topic, New: []int32{0}}}, 0)[0])
		return volume
	}
	take := func(volume *storage.Volume) *storage.Partition {
		dir, err := topicdir.OpenPartition(volume, topic, 0, 0)
		must.Succeed(t, err)
		p, err := engine.Take(t.Context(), dir, storage.TakeOptions{Volume: volume, Config: storage.DefaultConfig()})
		must.Succeed(t, err)
		return p
	}
	data, coordinator := create(), take(create())
	log := take(data)
	storagetest.Append(t, log, storagetest.Records(t, "job", 3, 1))
	must.Succeed(t, log.Handover(t.Context()))

	record := func(group string, id uuid.UUID, state share.State) slot.Record {
		return slot.Record{Key: slot.Key{Kind: slot.KindSharePartition, ID: group, Topic: topic.Name, Name: id.String()}, Value: state.AppendJSON(nil)}
	}
	reset := func(start int64) share.State { return share.Reset(nil, start, 0) }
	busy := func(end int64) share.State {
		unfinished := []share.Range{{First: 1, Last: end - 1, Deliveries: 2}}
		return share.State{Progress: share.Progress{End: end, Unfinished: unfinished}, LoadedBy: loadedBy, WrittenBy: loadedBy}
	}
	deleted := record("deleted", topic.ID, reset(9))
	appendToSlot(t, coordinator, record("busy", topic.ID, busy(9)), record("reset", topic.ID, reset(9)), record("behind", topic.ID, reset(2)),
		record("other topic", uuid.UUID{2}, reset(9)), deleted, slot.Record{Key: deleted.Key})

	// The latest write of this group is for another topic of the same name.
	offsets, at := offset.New(), offset.Partition{Topic: topic.Name}
	offsets.Commit(at, offset.Committed{Offset: 9, TopicID: topic.ID})
	appendToSlot(t, coordinator, offsets.CommitRecord("classic", at, offset.Committed{Offset: 8, TopicID: uuid.UUID{2}}))

	var report []string
	must.Succeed(t, repair.Run(t.Context(), repair.Options{
		Assignments: assignmentStoreWith(t, topic, ""), Volumes: map[string]*storage.Volume{assignment.DefaultVolume: data},
		Engine: engine, Slots: []*storage.Partition{coordinator},
		Config: func(map[string]string) (storage.Config, error) { return storage.DefaultConfig(), nil },
		Report: func(line string) { report = append(report, line) },
	}))
	if epoch := take(data).Epoch(); epoch <= loadedBy {
		t.Errorf("leader epoch %d is not above that of the last load", epoch)
	}
	want := map[string]share.State{"busy": busy(3), "reset": reset(3), "behind": reset(2), "other topic": reset(9)}
	if got := shareStates(t, coordinator, offsets); !reflect.DeepEqual(got, want) {
		t.Errorf("stored %+v, want %+v", got, want)
	}
	if got := offsets.Versions(at); len(got) != 2 || got[0].Offset != 8 || got[1].Offset != 3 {
		t.Errorf("the offsets of both topic ids are %+v", got)
	}
	if !slices.Contains(report, "share group reset: offset of jobs-0 moved back from 9 to the log end, 3") {
		t.Errorf("reported %q", report)
	}
}

func appendToSlot(t *testing.T, p *storage.Partition, records ...slot.Record) {
	t.Helper()
	s, err := slot.Open(t.Context(), p, func(slot.Record, int64) error { return nil }, slot.Options{})
	must.Succeed(t, err)
	defer s.Close()
	s.Lock()
	pending, err := s.Append(records...)
	s.Unlock()
	must.Succeed(t, err)
	must.Succeed(t, pending.Wait(t.Context()))
}

// shareStates also replays the committed offsets.
func shareStates(t *testing.T, p *storage.Partition, offsets *offset.Offsets) map[string]share.State {
	t.Helper()
	byGroup := map[string]share.State{}
	s, err := slot.Open(t.Context(), p, func(r slot.Record, _ int64) (err error) {
		if r.Key.Kind == slot.KindOffset {
			return offsets.Apply(r)
		}
		if delete(byGroup, r.Key.ID); r.Value != nil {
			byGroup[r.Key.ID], err = share.Decode(r.Key.Kind, r.Value)
		}
		return err
	}, slot.Options{})
	must.Succeed(t, err)
	s.Close()
	return byGroup
}
