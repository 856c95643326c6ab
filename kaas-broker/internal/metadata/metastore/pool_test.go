package metastore_test

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// members are the volumes of the tests here.
var members = []config.Volume{
	{Name: "default"},
	{Name: "bulk", Labels: map[string]string{"class": "standard"}},
	{Name: "old", Cordoned: true},
	{Name: "premium", Reserved: true},
}

// pooled is a process with several volumes.
type pooled struct {
	*process
	pool  *volumes.Pool
	files map[string]vfs.FS
	open  map[string]*storage.Volume
}

func startPooled(t *testing.T, adjust ...func(*metastore.Options)) *pooled {
	t.Helper()
	p := &pooled{files: map[string]vfs.FS{}, open: map[string]*storage.Volume{}}
	for _, m := range members {
		p.files[m.Name] = vfs.NewMem(64 << 20)
	}
	p.process = start(t, p.files["default"], append(adjust, func(o *metastore.Options) { o.Volumes = p.openOthers(t, o.Volumes) })...)
	return p
}

func (p *pooled) openOthers(t *testing.T, only metastore.Volumes) *volumes.Pool {
	t.Helper()
	for _, m := range members {
		var err error
		if m.Name == "default" {
			p.open[m.Name], err = only.Volume(m.Name)
		} else {
			p.open[m.Name], err = storage.OpenVolume(p.files[m.Name], storage.VolumeOptions{ClusterID: "cluster", ID: m.Name})
		}
		must.Succeed(t, err)
	}
	p.pool = volumes.Fixed(members, p.open)
	return p.pool
}

func (p *pooled) setOffline(name string) { p.pool.Replace(name, nil, errors.New("not mounted")) }

func (p *pooled) isBack(name string) { p.pool.Replace(name, p.open[name], nil) }

// locations counts the partitions of a topic by volume, and finds each directory where the topic's row
// says.
func (p *pooled) locations(t *testing.T, topic *catalog.Topic) map[string]int {
	t.Helper()
	topic = p.topic(t, topic.Name)
	count := map[string]int{}
	for partition := range topic.Partitions {
		location := topic.Location(partition)
		count[location.Volume]++
		dir, err := topicdir.OpenPartition(p.open[location.Volume], topicdir.Topic{Name: topic.Name, ID: topic.ID}, partition, storage.Epoch(location.Copy))
		must.Succeed(t, err)
		must.Succeed(t, dir.Close())
	}
	return count
}

func (p *pooled) hasTopic(t *testing.T, volume, topic string) bool {
	t.Helper()
	dir, err := p.files[volume].OpenDir(topic)
	if errors.Is(err, fs.ErrNotExist) {
		return false
	}
	must.Succeed(t, err)
	must.Succeed(t, dir.Close())
	return true
}

func expect(t *testing.T, what string, got, want map[string]int) {
	t.Helper()
	if !maps.Equal(got, want) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func TestPartitionsAreSpreadOverVolumes(t *testing.T) {
	p := startPooled(t)
	free, err := p.create("free", 5, nil)
	must.Succeed(t, err)
	expect(t, "without an affinity", p.locations(t, free), map[string]int{"default": 3, "bulk": 2})
	bound, err := p.create("bound", 2, map[string]string{"kaas.volumes": "premium"})
	must.Succeed(t, err)
	expect(t, "on a reserved volume", p.locations(t, bound), map[string]int{"premium": 2})

	must.Succeed(t, p.set("bound", "kaas.volumes", "bulk,premium"))
	expect(t, "after another affinity", p.locations(t, bound), map[string]int{"premium": 2})
	must.Succeed(t, p.grow("bound", 6))
	expect(t, "grown", p.locations(t, bound), map[string]int{"premium": 3, "bulk": 3})

	row, _ := p.assignments.Current().Topic(free.ID)
	if row.Partitions[0].Volume != "" {
		t.Errorf("the default volume is written as %q", row.Partitions[0].Volume)
	}
}

func TestNewPartitionsWaitForVolumesThatAreBeingOpened(t *testing.T) {
	for name, change := range map[string]func(*pooled) error{
		"created": func(p *pooled) error { _, err := p.create("created", 4, nil); return err },
		"grown":   func(p *pooled) error { return p.grow("grown", 4) },
	} {
		synctest.Test(t, func(t *testing.T) {
			p := startPooled(t)
			_, err := p.create("grown", 1, nil)
			must.Succeed(t, err)
			pool := volumes.New(volumes.Options{Members: members[:2], Default: p.open["default"]})
			p.process = start(t, p.files["default"], func(o *metastore.Options) { o.Volumes = pool })
			time.AfterFunc(time.Second, func() { pool.Replace("bulk", p.open["bulk"], nil) })
			must.Succeed(t, change(p))
			expect(t, name, p.locations(t, p.topic(t, name)), map[string]int{"default": 2, "bulk": 2})
		})
	}
}

func TestInvalidBindingsAreRefused(t *testing.T) {
	p := startPooled(t)
	_, err := p.create("t", 1, nil)
	must.Succeed(t, err)
	for key, values := range map[string][]string{"kaas.volumes": {"nowhere", "old", "default,nowhere"}, "kaas.volume.selector": {"class=none"}} {
		for _, value := range values {
			if _, err := p.create("new", 1, map[string]string{key: value}); !errors.Is(err, metastore.ErrInvalidVolumeBinding) {
				t.Errorf("a topic with %s=%s: %v", key, value, err)
			}
			if err := p.set("t", key, value); !errors.Is(err, metastore.ErrInvalidVolumeBinding) {
				t.Errorf("%s=%s for a topic that is there: %v", key, value, err)
			}
		}
	}
	declared := &assignment.Declaration{Name: "t", UID: "1", Config: map[string]string{"kaas.volumes": "nowhere"}}
	if _, err := p.Declare(t.Context(), "t", declared, 1); !errors.Is(err, metastore.ErrInvalidVolumeBinding) {
		t.Errorf("a declaration: %v", err)
	}
}

// New partitions of a declaration follow the volumes that it names, not those before.
func TestDeclaredPartitionsFollowTheirBinding(t *testing.T) {
	p := startPooled(t)
	made, err := p.create("t", 1, nil)
	must.Succeed(t, err)
	declared := &assignment.Declaration{Name: "t", UID: "1", Partitions: 3, Config: map[string]string{"kaas.volumes": "premium"}}
	_, err = p.Declare(t.Context(), "t", declared, 1)
	must.Succeed(t, err)
	expect(t, "declared", p.locations(t, made), map[string]int{"default": 1, "premium": 2})
}

// An offline volume takes no new partitions, and keeps no topic from being made elsewhere, also not
// under the name of a topic that it holds.
func TestOfflineVolumeBlocksNoRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		forgotten := 0
		p := startPooled(t, func(o *metastore.Options) {
			o.Forget = func(context.Context, string, uuid.UUID) error { forgotten++; return nil }
		})
		former, err := p.create("t", 4, nil)
		must.Succeed(t, err)
		led := p.lead(t, former, 0)
		p.setOffline("bulk")
		stop := p.run(t)
		defer func() { stop() }()
		must.Succeed(t, p.remove("t"))
		synctest.Wait()
		if forgotten != 1 || p.hasTopic(t, "default", "t") || !p.hasTopic(t, "bulk", "t") {
			t.Errorf("forgotten %d times, there on default %v, on bulk %v", forgotten, p.hasTopic(t, "default", "t"), p.hasTopic(t, "bulk", "t"))
		}
		again, err := p.create("t", 4, nil)
		must.Succeed(t, err)
		expect(t, "made again", p.locations(t, again), map[string]int{"default": 4})
		if epoch := p.lead(t, again, 0); epoch < led+1<<16 {
			t.Errorf("epoch %d may be below one of the volume that is away", epoch)
		}
		if _, err := p.create("bound", 1, map[string]string{"kaas.volumes": "bulk"}); !errors.Is(err, volumes.ErrOffline) {
			t.Errorf("a topic on the volume: %v", err)
		}
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		if row, found := p.assignments.Current().Topic(former.ID); !found || !row.Cleared.IsZero() || forgotten != 1 {
			t.Errorf("the row of a topic that is not gone: %+v; forgotten %d times", row, forgotten)
		}
		p.isBack("bulk")
		time.Sleep(time.Minute)
		synctest.Wait()
		if row, _ := p.assignments.Current().Topic(former.ID); p.hasTopic(t, "bulk", "t") || row.Cleared.IsZero() {
			t.Errorf("the volume is back, and the topic is there: %+v", row)
		}
	})
}

// A controller without the volume of a deleted topic leaves the topic to a later one, unless the
// volume is lost for good.
func TestDeletionWithoutTheVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var known atomic.Bool
		known.Store(true)
		p := startPooled(t, func(o *metastore.Options) {
			o.VolumeKnown = func(string) (bool, error) { return known.Load(), nil }
		})
		defer p.run(t)()
		topic, err := p.create("t", 1, nil)
		must.Succeed(t, err)
		_, err = p.assignments.Change(t.Context(), func(draft *assignment.Draft) error {
			row, _ := draft.Topic(topic.ID)
			next := row.Clone()
			next.Partitions[0].Volume = "gone"
			draft.Put(next)
			return nil
		})
		must.Succeed(t, err)
		must.Succeed(t, p.remove("t"))
		for _, exists := range []bool{true, false} {
			known.Store(exists)
			time.Sleep(time.Minute)
			synctest.Wait()
			if row, found := p.assignments.Current().Topic(topic.ID); !found || row.Cleared.IsZero() != exists {
				t.Errorf("exists %v: %+v", exists, row)
			}
		}
	})
}

// A frozen broker that moved a partition of a deleted topic makes a directory when all is gone.
func TestRowsAreClearedOnceMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPooled(t)
		defer p.run(t)()
		topic, err := p.create("t", 1, nil)
		must.Succeed(t, err)
		must.Succeed(t, p.remove("t"))
		synctest.Wait()
		dir, err := topicdir.MakeCopy(p.open["premium"], topicdir.Topic{Name: "t", ID: topic.ID}, 0, 9)
		must.Succeed(t, err)
		must.Succeed(t, dir.Close())
		time.Sleep(3 * time.Hour)
		synctest.Wait()
		if _, found := p.assignments.Current().Topic(topic.ID); found || p.hasTopic(t, "premium", "t") {
			t.Errorf("row %v, directory %v", found, p.hasTopic(t, "premium", "t"))
		}
	})
}

// A volume that hangs delays the chores of one pass until the pool finds out, and none after it.
func TestVolumeThatHangsBlocksNoRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPooled(t)
		slow, err := p.create("slow", 1, map[string]string{"kaas.volumes": "premium"})
		must.Succeed(t, err)
		fast, err := p.create("fast", 1, nil)
		must.Succeed(t, err)
		thawed := make(chan struct{})
		hanging := false
		hung, err := storage.OpenVolume(faultfs.NewFault(p.files["premium"], func(vfs.Op) error {
			if hanging {
				<-thawed
			}
			return nil
		}), storage.VolumeOptions{ClusterID: "cluster", ID: "premium"})
		must.Succeed(t, err)
		hanging = true
		p.pool.Replace("premium", hung, nil)
		stop := p.run(t)
		must.Succeed(t, p.remove("slow"))
		must.Succeed(t, p.remove("fast"))
		time.Sleep(5 * time.Second)
		p.setOffline("premium")
		time.Sleep(5 * time.Second)
		synctest.Wait()
		a := p.assignments.Current()
		if row, _ := a.Topic(fast.ID); row.Cleared.IsZero() {
			t.Error("a topic on another volume is not cleared away")
		}
		if row, _ := a.Topic(slow.ID); !row.Cleared.IsZero() {
			t.Error("a topic on the volume that hangs counts as cleared away")
		}
		stop()
		close(thawed)
	})
}

// While a volume is offline, the store does not look at the others again with each change: there
// may be thousands of topics that also lie on them, or were deleted.
func TestOfflineVolumeCostsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPooled(t)
		var calls atomic.Int64
		counted, err := storage.OpenVolume(faultfs.NewFault(p.files["premium"], func(vfs.Op) error {
			calls.Add(1)
			return nil
		}), storage.VolumeOptions{ClusterID: "cluster", ID: "premium"})
		must.Succeed(t, err)
		p.pool.Replace("premium", counted, nil)
		defer p.run(t)()
		_, err = p.create("wide", 2, map[string]string{"kaas.volumes": "bulk,premium"})
		must.Succeed(t, err)
		_, err = p.create("narrow", 1, map[string]string{"kaas.volumes": "default"})
		must.Succeed(t, err)
		deleted, err := p.create("deleted", 1, nil)
		must.Succeed(t, err)
		must.Succeed(t, p.remove("deleted"))
		synctest.Wait()
		p.setOffline("bulk")
		must.Succeed(t, p.set("wide", "retention.ms", "1"))
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		before := calls.Load()
		for _, age := range []string{"1", "2", "3"} {
			must.Succeed(t, p.set("narrow", "retention.ms", age))
			synctest.Wait()
		}
		if more := calls.Load() - before; more > 0 {
			t.Errorf("%d file calls for 3 changes of a topic on another volume", more)
		}
		p.isBack("bulk")
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		if _, found := p.assignments.Current().Topic(deleted.ID); found {
			t.Error("the volume is back, and the deleted topic is not forgotten")
		}
	})
}

func TestTargetsAndArrivals(t *testing.T) {
	p := startPooled(t)
	topic, err := p.create("t", 2, map[string]string{"kaas.volumes": "bulk"})
	must.Succeed(t, err)
	set := func(partition int32, volume string, want error) {
		t.Helper()
		if err := p.SetTargets(t.Context(), []metastore.Target{{Topic: "t", Partition: partition, Volume: volume}})[0]; !errors.Is(err, want) {
			t.Errorf("%d to %s: %v, want %v", partition, volume, err, want)
		}
	}
	partition := func(i int) assignment.Partition {
		row, _ := p.assignments.Current().Topic(topic.ID)
		return row.Partitions[i]
	}
	set(0, "old", metastore.ErrCordoned)
	set(0, "nowhere", volumes.ErrUnknown)
	set(0, "premium", nil)
	set(1, "premium", nil)
	set(1, "bulk", nil)
	if partition(0).Target != "premium" || partition(1).Target != "" {
		t.Fatalf("targets %+v, %+v", partition(0), partition(1))
	}
	for _, step := range []struct {
		location assignment.Location
		want     assignment.Partition
	}{
		{assignment.Location{Volume: "bulk"}, assignment.Partition{Volume: "bulk", Target: "premium"}},
		{assignment.Location{Volume: "default", Copy: 4}, assignment.Partition{Copy: 4, Target: "premium"}},
		{assignment.Location{Volume: "premium", Copy: 7}, assignment.Partition{Volume: "premium", Copy: 7}},
		{assignment.Location{Volume: "default", Copy: 4}, assignment.Partition{Volume: "premium", Copy: 7}},
	} {
		must.Succeed(t, p.Arrived(t.Context(), topic.ID, 0, step.location))
		if got := partition(0); got != step.want {
			t.Errorf("arrived at %+v: %+v, want %+v", step.location, got, step.want)
		}
	}
}

// A topic whose data was kept for a while goes when the volume is full that it lies on.
func TestSoftDeletedTopicGoesWhenItsVolumeIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPooled(t)
		var softDeleted []*catalog.Topic
		for _, volume := range []string{"default", "premium"} {
			topic, err := p.create("on-"+volume, 1, map[string]string{"kaas.volumes": volume})
			must.Succeed(t, err)
			must.Succeed(t, p.Keep(t.Context(), topic.ID, 24*time.Hour))
			softDeleted = append(softDeleted, topic)
		}
		full, err := storage.OpenVolume(&disk{p.files["premium"], func() bool { return p.hasTopic(t, "premium", "on-premium") }},
			storage.VolumeOptions{ClusterID: "cluster", ID: "premium"})
		must.Succeed(t, err)
		p.pool.Replace("premium", full, nil)
		defer p.run(t)()
		time.Sleep(time.Minute)
		states := []assignment.TopicState{}
		for _, topic := range softDeleted {
			row, _ := p.assignments.Current().Topic(topic.ID)
			states = append(states, row.State)
		}
		if !slices.Equal(states, []assignment.TopicState{assignment.SoftDeleted, assignment.Deleting}) {
			t.Errorf("states %v", states)
		}
	})
}

func TestSizeAndPartitionsOutside(t *testing.T) {
	p := startPooled(t)
	topic, err := p.create("t", 4, nil)
	must.Succeed(t, err)
	must.Succeed(t, p.set("t", "kaas.volumes", "bulk"))
	row, _ := p.assignments.Current().Topic(topic.ID)
	if n := p.Outside(row); n != 2 {
		t.Errorf("%d partitions are outside, want the 2 on the default volume", n)
	}
	var want int64
	for _, volume := range []string{"default", "bulk"} {
		size, err := topicdir.Size(t.Context(), p.open[volume], topicdir.Topic{Name: "t", ID: topic.ID})
		must.Succeed(t, err)
		want += size
	}
	if size, err := p.Size(t.Context(), row); err != nil || size != want || size == 0 {
		t.Errorf("size %d, %v; want %d", size, err, want)
	}
	p.setOffline("bulk")
	if _, err := p.Size(t.Context(), row); !errors.Is(err, volumes.ErrOffline) {
		t.Errorf("the size of a topic on a volume that is away: %v", err)
	}
}
