package api_test

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// cordonedVolume is the name of the volume that poolOf cordons.
const cordonedVolume = "cordoned"

// poolOf has the bench's volume at a path, and others at /vols/NAME.
func poolOf(path string, data *storage.Volume, others map[string]*storage.Volume) *volumes.Pool {
	members := []config.Volume{{Name: assignment.DefaultVolume, Path: path}}
	open := map[string]*storage.Volume{assignment.DefaultVolume: data}
	for _, name := range slices.Sorted(maps.Keys(others)) {
		members = append(members, config.Volume{Name: name, Path: "/vols/" + name, Reserved: true, Cordoned: name == cordonedVolume})
		open[name] = others[name]
	}
	return volumes.Fixed(members, open)
}

// withVolumes adds bulk, which works, and old, which is offline.
func withVolumes(t *testing.T) (bulk *storage.Volume, use func(*setup)) {
	t.Helper()
	return withVolumesOn(t, vfs.NewMem(64<<20))
}

// withVolumesOn is withVolumes with the file system of bulk.
func withVolumesOn(t *testing.T, files vfs.FS) (bulk *storage.Volume, use func(*setup)) {
	t.Helper()
	bulk, err := storage.OpenVolume(files, storage.VolumeOptions{ClusterID: "c", ID: "bulk"})
	must.Succeed(t, err)
	return bulk, func(s *setup) { s.volumes = map[string]*storage.Volume{"bulk": bulk, "old": nil} }
}

// place changes the row of a partition as the controller does.
func (b *bench) place(name string, partition int32, change func(*assignment.Partition)) {
	b.t.Helper()
	_, err := b.assignments.Change(context.Background(), func(d *assignment.Draft) error {
		row, _ := d.Named(name)
		next := row.Clone()
		change(&next.Partitions[partition])
		d.Put(next)
		return nil
	})
	must.Succeed(b.t, err)
}

// reportedDirs is an answer in a line for each directory.
func reportedDirs(response *kmsg.DescribeLogDirsResponse) []string {
	var all []string
	for _, dir := range response.Dirs {
		line := fmt.Sprintf("%s error %d room %t", dir.Dir, dir.ErrorCode, dir.TotalBytes > 0 && dir.UsableBytes > 0)
		for _, topic := range dir.Topics {
			for _, p := range topic.Partitions {
				line += fmt.Sprintf(" %s-%d:%d", topic.Topic, p.Partition, p.Size)
				if p.IsFuture {
					line += fmt.Sprintf(" future lag %d", p.OffsetLag)
				}
			}
		}
		all = append(all, line)
	}
	return all
}

func expectDirs(t *testing.T, b *bench, want ...string) {
	t.Helper()
	request := kmsg.NewPtrDescribeLogDirsRequest()
	request.Version, request.Topics = 4, nil
	if got := reportedDirs(ask[*kmsg.DescribeLogDirsResponse](b, request)); !slices.Equal(got, want) {
		t.Errorf("told\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// copying are moves that have come so far.
type copying []ownership.Move

func (c copying) Moves() []ownership.Move { return c }

func TestLogDirs(t *testing.T) {
	// The test dictates the progress of a move, so the real move must stay at its first write.
	var stalled atomic.Bool
	_, use := withVolumesOn(t, faultfs.NewFault(vfs.NewMem(64<<20), func(op vfs.Op) error {
		if stalled.Load() && op.Kind.Mutating() {
			<-t.Context().Done()
		}
		return nil
	}))
	var moves copying
	b := newBench(t, use, func(s *setup) { s.moves = &moves })
	topic := b.topic("t", 3)
	b.write("t", 0, "a", "b", "c", "d")
	size := b.partition(topic, 0).Size()
	const bulk, old = "/vols/bulk error 0 room true", "/vols/old error 56 room false"
	expectDirs(t, b, fmt.Sprintf("/data error 0 room true t-0:%d t-1:0 t-2:0", size), bulk, old)

	stalled.Store(true)
	moves = copying{{Topic: topic.ID, Partition: 0}}
	b.place("t", 0, func(p *assignment.Partition) { p.Target = "bulk" })
	b.place("t", 1, func(p *assignment.Partition) { p.Target = "old" })
	expectDirs(t, b, fmt.Sprintf("/data error 0 room true t-0:%d t-1:0 t-2:0", size), bulk+" t-0:0 future lag 4", old)
	moves = copying{{Topic: topic.ID, Partition: 0, Copied: 50, Total: 100}}
	expectDirs(t, b, fmt.Sprintf("/data error 0 room true t-0:%d t-1:0 t-2:0", size), bulk+" t-0:50 future lag 2", old)
	moves = nil
	expectDirs(t, b, fmt.Sprintf("/data error 0 room true t-0:%d t-1:0 t-2:0", size), fmt.Sprintf("%s t-0:%d future lag 0", bulk, size), old)
}

// TestLogDirsOfACluster: each partition is in the answer of one broker.
func TestLogDirsOfACluster(t *testing.T) {
	bulk, use := withVolumes(t)
	c := newCluster()
	b := newBench(t, use, c.use)
	topic := b.topic("t", 4)
	b.write("t", 0, "here")
	b.write("t", 1, "there")
	b.write("t", 2, "nowhere")
	led, unled := b.partition(topic, 0).Size(), b.partition(topic, 2).Size()
	must.Succeed(t, topicdir.Create(t.Context(), bulk, topicdir.Topic{Name: "t", ID: topic.ID, Partitions: 4}, 3, 0))
	b.place("t", 3, func(p *assignment.Partition) { p.Volume = "bulk" })
	c.leaders["t-1"] = api.Leadership{Leader: second, Epoch: 3, Assigned: second}
	c.leaders["t-2"] = api.Leadership{Leader: api.NoBroker, Epoch: 3, Assigned: third}
	c.leaders["t-3"] = api.Leadership{Leader: api.NoBroker, Epoch: 3, Assigned: third}
	const old = "/vols/old error 56 room false"
	expectDirs(t, b, fmt.Sprintf("/data error 0 room true t-0:%d", led), "/vols/bulk error 0 room true", old)
	c.controller = nodeID // which reports leaderless partitions
	expectDirs(t, b, fmt.Sprintf("/data error 0 room true t-0:%d t-2:%d", led, unled), "/vols/bulk error 0 room true t-3:0", old)
}

// targets writes down what the controller is asked for.
type targets struct {
	set  []metastore.Target
	errs []error
}

func (s *targets) SetTargets(_ context.Context, all []metastore.Target) []error {
	s.set = all
	if s.errs != nil {
		return s.errs
	}
	return make([]error, len(all))
}

func relocateRequest(dir, topic string, partitions ...int32) *kmsg.AlterReplicaLogDirsRequest {
	request := kmsg.NewPtrAlterReplicaLogDirsRequest()
	request.Version = 2
	request.Dirs = []kmsg.AlterReplicaLogDirsRequestDir{{Dir: dir, Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: topic, Partitions: partitions}}}}
	return request
}

func TestAlterReplicaLogDirs(t *testing.T) {
	_, use := withVolumes(t)
	c, controller := newCluster(), &targets{}
	b := newBench(t, use, c.use, func(s *setup) { s.targets = controller })
	b.topic("t", 2)
	c.leaders["t-1"] = api.Leadership{Leader: second, Epoch: 3, Assigned: second}
	for _, test := range []struct {
		name, dir, topic string
		partition        int32
		refusal          error // of the controller
		want             *kerr.Error
	}{
		{"to another volume", "/vols/bulk", "t", 0, nil, nil},
		{"to where it lies", "/data", "t", 0, nil, nil},
		{"unknown directory", "/vols", "t", 0, nil, kerr.LogDirNotFound},
		{"unknown directory and topic", "/vols", "u", 0, nil, kerr.LogDirNotFound},
		{"volume that is away", "/vols/old", "t", 0, nil, kerr.KafkaStorageError},
		{"unknown topic", "/vols/bulk", "u", 0, nil, kerr.UnknownTopicOrPartition},
		{"led by another broker", "/vols/bulk", "t", 1, nil, kerr.ReplicaNotAvailable},
		{"cordoned", "/vols/bulk", "t", 0, metastore.ErrCordoned, kerr.InvalidRequest},
		{"unknown to the controller", "/vols/bulk", "t", 0, volumes.ErrUnknown, kerr.LogDirNotFound},
	} {
		t.Run(test.name, func(t *testing.T) {
			controller.set, controller.errs = nil, nil
			if test.refusal != nil {
				controller.errs = []error{test.refusal}
			}
			answer := ask[*kmsg.AlterReplicaLogDirsResponse](b, relocateRequest(test.dir, test.topic, test.partition))
			row := answer.Topics[0].Partitions[0]
			expectCode(t, test.name, row.ErrorCode, test.want)
			if asked := len(controller.set) > 0; asked != (test.want == nil || test.refusal != nil) {
				t.Errorf("the controller was asked for %v", controller.set)
			}
		})
	}
}

// TestAlterReplicaLogDirsTwice: the last directory for a partition counts, and it has one row.
func TestAlterReplicaLogDirsTwice(t *testing.T) {
	_, use := withVolumes(t)
	controller := &targets{}
	b := newBench(t, use, func(s *setup) { s.targets = controller })
	b.topic("t", 2)
	request := relocateRequest("/vols/bulk", "t", 1, 0)
	request.Dirs = append(request.Dirs, relocateRequest("/data", "t", 1).Dirs...)
	answer := ask[*kmsg.AlterReplicaLogDirsResponse](b, request)
	if got, want := fmt.Sprint(controller.set), "[{t 1 default} {t 0 bulk}]"; got != want || len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 2 {
		t.Errorf("set %s, want %s; answered %+v", got, want, answer.Topics)
	}
}

// TestLogDirsOfABrokenPartition: a partition that no broker can lead is listed, or its volume would
// seem empty.
func TestLogDirsOfABrokenPartition(t *testing.T) {
	bulk, use := withVolumes(t)
	c := newCluster()
	c.controller = nodeID
	b := newBench(t, use, c.use)
	topic := b.topic("t", 1)
	c.leaders["t-0"] = api.Leadership{Leader: api.NoBroker, Epoch: 3, Assigned: third}
	b.place("t", 0, func(p *assignment.Partition) { p.Volume = "bulk" })
	for _, what := range []string{"no directory", "no manifest"} {
		expectDirs(t, b, "/data error 0 room true", "/vols/bulk error 0 room true t-0:0", "/vols/old error 56 room false")
		if what == "no directory" {
			dir, err := topicdir.MakeCopy(bulk, topicdir.Topic{Name: "t", ID: topic.ID, Partitions: 1}, 0, 0)
			must.Succeed(t, err)
			must.Succeed(t, dir.Close())
		}
	}
}

// TestLogDirsOfAHungVolume: a leaderless partition there has no size after a while, and at once as
// long as the first look has not ended.
func TestLogDirsOfAHungVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		goOn := make(chan struct{})
		var hangs atomic.Bool
		files := faultfs.NewFault(vfs.NewMem(64<<20), func(vfs.Op) error {
			if hangs.Load() {
				<-goOn
			}
			return nil
		})
		bulk, err := storage.OpenVolume(files, storage.VolumeOptions{ClusterID: "c", ID: "bulk"})
		must.Succeed(t, err)
		c := newCluster()
		c.controller = nodeID
		b := newBench(t, c.use, func(s *setup) { s.volumes = map[string]*storage.Volume{"bulk": bulk} })
		topic := b.topic("t", 1)
		must.Succeed(t, topicdir.Create(t.Context(), bulk, topicdir.Topic{Name: "t", ID: topic.ID, Partitions: 1}, 0, 0))
		c.leaders["t-0"] = api.Leadership{Leader: api.NoBroker, Epoch: 3, Assigned: third}
		b.place("t", 0, func(p *assignment.Partition) { p.Volume = "bulk" })
		hangs.Store(true)
		for _, want := range []time.Duration{3 * time.Second, 0} {
			began := time.Now()
			expectDirs(t, b, "/data error 0 room true", "/vols/bulk error 0 room true t-0:0")
			if took := time.Since(began); took != want {
				t.Errorf("answered after %v, want %v", took, want)
			}
		}
		hangs.Store(false)
		close(goOn)
		synctest.Wait()
		expectDirs(t, b, "/data error 0 room true", "/vols/bulk error 0 room true t-0:0")
	})
}

func TestLogDirsAreAbsolute(t *testing.T) {
	work := t.TempDir()
	t.Chdir(work)
	want := filepath.Join(work, "data")
	for _, configured := range []string{"data", "./data/", "other/../data", want + "/"} {
		b := newBench(t, func(s *setup) { s.dataDir = configured })
		b.topic("t", 1)
		expectDirs(t, b, want+" error 0 room true t-0:0")
		for dir, code := range map[string]*kerr.Error{want: nil, configured: nil, work: kerr.LogDirNotFound, "": kerr.LogDirNotFound} {
			expectCode(t, "a move to "+dir, ask[*kmsg.AlterReplicaLogDirsResponse](b, relocateRequest(dir, "t", 0)).Topics[0].Partitions[0].ErrorCode, code)
		}
	}
}
