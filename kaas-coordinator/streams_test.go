package coordinator_test

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// withStreams enables all group types, with these topics and no delays.
func withStreams(topics partitionCounts) (o coordinator.Options, disabled *atomic.Bool) {
	o, _ = transactional()
	disabled = new(atomic.Bool)
	o.Features = func() coordinator.Features {
		return coordinator.Features{ConsumerGroups: true, ShareGroups: true, StreamsGroups: !disabled.Load()}
	}
	o.Consumers.Topics = func() consumer.Topics { return &topics }
	o.Streams.Settings = func(string) streams.Settings { return streams.Settings{SessionTimeout: 5 * time.Minute} }
	return o, disabled
}

// streamThread is a member of the streams group g that takes each assignment at once.
type streamThread struct {
	id       string
	topology *streams.Topology // nil: it consumes the topic t
	epoch    int32
	active   []streams.Tasks
}

func (s *streamThread) beat(p *process) error {
	none := []streams.Tasks{}
	h := streams.Heartbeat{MemberID: s.id, ProcessID: &s.id, Epoch: s.epoch, RebalanceTimeout: time.Hour, Active: append(none, s.active...), Standby: none, Warmup: none}
	if s.epoch == 0 {
		h.Topology = cmp.Or(s.topology, &streams.Topology{Subtopologies: []streams.Subtopology{{ID: "0", SourceTopics: []string{"t"}}}})
	}
	result, err := p.StreamsHeartbeat(context.Background(), "g", h)
	s.epoch = cmp.Or(result.Epoch, s.epoch)
	if result.Assignment != nil {
		s.active = result.Assignment.Active
	}
	return err
}

func (s *streamThread) leave(p *process) error {
	return (&streamThread{id: s.id, epoch: consumer.LeaveEpoch}).beat(p)
}

func (s *streamThread) identity() group.Identity {
	return group.Identity{MemberID: s.id, Generation: s.epoch}
}

func (s *streamThread) tasks() (count int) {
	for _, tasks := range s.active {
		count += len(tasks.Partitions)
	}
	return count
}

// streamsRecords counts the records of streams groups in the slot of g, superseded ones included.
func (p *process) streamsRecords() (count int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	replay, err := slot.Open(context.Background(), p.taken[slot.Of("g", slot.DefaultCount)], func(r slot.Record, _ int64) error {
		if r.Key.Kind.IsStreams() {
			count++
		}
		return nil
	}, slot.Options{TrimBytes: math.MaxInt64})
	must.Succeed(p.t, err)
	replay.Close()
	return count
}

func TestStreamsGroupWithDefaultSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := withStreams(partitionCounts{"t": 2})
		o.Streams = streams.Config{}
		p, x := start(t, prepared(t), o, "g"), &streamThread{id: "x"}
		must.Succeed(t, x.beat(p))
		expectGroup(t, p, group.Streams, group.Assigning, 1)
		time.Sleep(44 * time.Second)
		expectGroup(t, p, group.Streams, group.Reconciling, 1) // the timer has computed the target
		time.Sleep(2 * time.Second)
		expectGroup(t, p, group.Streams, group.Empty, 0)
	})
}

func TestOnlyAnEmptyGroupMigratesToStreamsAndBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := withStreams(partitionCounts{"t": 2})
		p, x, other := start(t, prepared(t), o, "g"), &streamThread{id: "x"}, &reader{group: "g", id: "r"}
		must.Succeed(t, p.commitAs("g", p.lone("g", ""), commitOf("in", 0, 7)))
		wants(t, x.beat(p), coordinator.ErrGroupNotFound)
		time.Sleep(time.Minute)
		must.Succeed(t, x.beat(p))

		_, err := p.Join(t.Context(), "g", joining(""))
		wants(t, err, group.ErrInconsistentProtocol)
		wants(t, other.beat(t.Context(), p), coordinator.ErrGroupNotFound)
		wants(t, p.Heartbeat(t.Context(), "g", x.identity()), group.ErrUnknownMember)
		wants(t, p.Delete(t.Context(), "g"), coordinator.ErrNonEmptyGroup)
		if listed, _ := p.List(t.Context()); fmt.Sprint(listed) != "[{g streams Stable streams}]" {
			t.Errorf("listed are %v", listed)
		}

		must.Succeed(t, x.leave(p))
		wants(t, other.beat(t.Context(), p), coordinator.ErrGroupNotFound)
		p.lone("g", "")
		_, err = p.DescribeStreams(t.Context(), "g")
		wants(t, err, coordinator.ErrGroupNotFound)
		p = start(t, p.fs, o, "g")
		if expectGroup(t, p, group.Classic, group.Stable, 1); p.stable() != 7 {
			t.Errorf("the offset is %d", p.stable())
		}
	})
}

func TestOffsetsOfAStreamsGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := withStreams(partitionCounts{"t": 2})
		o.Offsets.Retention = time.Hour
		p, x, ctx := start(t, prepared(t), o, everySlot()...), &streamThread{id: "x"}, t.Context()
		must.Succeed(t, x.beat(p))
		stale, position := group.Identity{MemberID: "x", Generation: 1}, commitOf("t", 0, 7)
		position.TopicID = idOfTopic("t")
		must.Succeed(t, p.commitAs("g", x.identity(), position))
		wants(t, p.commitAs("g", stale, position), consumer.ErrStaleEpoch)
		wants(t, p.commit("g", position), group.ErrUnknownMember)
		_, err := p.Commit(ctx, "g", coordinator.CommitRequest{Identity: x.identity(), ClassicOnly: true})
		wants(t, err, consumer.ErrCommitVersion)
		_, err = p.Fetch(ctx, "g", coordinator.FetchRequest{Member: &stale})
		wants(t, err, consumer.ErrStaleEpoch)

		producer := p.register("tx")
		p.begin("tx", "g", producer, partitionOf("out", 0))
		for who, want := range map[group.Identity]error{stale: group.ErrIllegalGeneration, x.identity(): nil} {
			_, err = p.StageOffsets(ctx, "g", coordinator.StageRequest{TransactionalID: "tx", Producer: producer, Identity: who, Offsets: []coordinator.CommitOffset{position}})
			wants(t, err, want)
		}
		must.Succeed(t, p.EndTransaction(ctx, "tx", producer, true))

		for range 100 {
			time.Sleep(time.Minute)
			must.Succeed(t, x.beat(p))
		}
		results, err := p.DeleteOffsets(ctx, "g", []offset.Partition{at("t", 0)})
		must.Succeed(t, err)
		wants(t, results[0], coordinator.ErrSubscribed)
		if imported := p.ImportOffsets(ctx, offset.Snapshot{}, []coordinator.GroupImport{{Group: "g"}}); !imported[0].HasMembers {
			t.Errorf("the import found %+v", imported)
		}
		must.Succeed(t, p.EvictMembers(ctx, slot.Of("g", slot.DefaultCount), "t", position.TopicID))
		wants(t, x.beat(p), group.ErrUnknownMember)
		time.Sleep(30 * time.Minute)
		expectGroup(t, p, group.Streams, group.Empty, 0)
		time.Sleep(time.Hour)
		wants(t, x.beat(p), coordinator.ErrGroupNotFound)
		wants(t, x.beat(start(t, p.fs, o, "g")), coordinator.ErrGroupNotFound)
	})
}

func TestStreamsFailoverKeepsTasksUntilADeletionIsConfirmed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := withStreams(partitionCounts{"t": 2})
		replaced, x := start(t, prepared(t), o, "g"), &streamThread{id: "x"}
		must.Succeed(t, x.beat(replaced))
		records := replaced.streamsRecords()
		var gone atomic.Bool
		o, _ = withStreams(nil)
		o.TopicGone = func(context.Context, uuid.UUID) (bool, error) { return gone.Load(), nil }
		p := start(t, replaced.fs, o, "g")
		beats := func() {
			for range 3 {
				must.Succeed(t, x.beat(p))
				time.Sleep(5 * time.Second)
			}
		}
		beats()
		wants(t, (&streamThread{id: "x"}).beat(replaced), coordinator.ErrNotCoordinator)
		groups, _ := p.Summaries(1, 10)
		if s := groups[0]; x.tasks() != 2 || p.streamsRecords() != records || s.Streams.Tasks != 2 || s.Consumer.Members[0].Assignment[0].Topic != "t" {
			t.Fatalf("%+v, with %d new records in %+v", x, p.streamsRecords()-records, s)
		}
		gone.Store(true)
		beats()
		if got := fmt.Sprint(x.tasks(), p.NotReadyStreamsGroups(), p.Census(0).StreamsGroups[group.NotReady]); got != "0 [{g {1 Source topics t are missing.} 10s}] 1" {
			t.Error(got)
		}
	})
}

// Each crash leaves the group of the last acknowledged step or of the next.
func TestStreamsCrashAtEveryCall(t *testing.T) {
	o, _ := withStreams(partitionCounts{"t": 2})
	after := []string{"", "classic 0 Empty", "streams 1 Stable", "streams 2 Reconciling", "streams 1 Assigning", "streams 0 Empty", ""}
	crashAtEveryCall(t, o, []string{"g"}, func(p *process) (aftermath, bool) {
		x, y := &streamThread{id: "x"}, &streamThread{id: "y"}
		commit := func(p *process) error { return p.commit("g", commitOf("t", 0, 1)) }
		remove := func(p *process) error { return p.Delete(context.Background(), "g") }
		steps, done := []func(*process) error{commit, x.beat, y.beat, y.leave, x.leave, remove}, 0
		for done < len(steps) && steps[done](p) == nil {
			done++
		}
		return func(t *testing.T, step int64, p *process) {
			found := ""
			if groups, _ := p.Summaries(1, 1); len(groups) > 0 {
				found = fmt.Sprint(groups[0].Type, groups[0].Members, groups[0].State)
			}
			if !slices.Contains(after[done:min(done+2, len(after))], found) {
				t.Errorf("step %d: found %q, acknowledged was %q", step, found, after[done])
			}
			if again := *x; done == 2 || done == 3 {
				must.Succeed(t, again.beat(p))
			}
		}, done == len(steps)
	})
}

func TestStreamsGroupWithLostRecordsJoinsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := withStreams(partitionCounts{"t": 2})
		p, x := start(t, prepared(t), o, "g"), &streamThread{id: "x"}
		must.Succeed(t, p.commit("g", commitOf("in", 0, 1)))
		must.Succeed(t, x.beat(p))
		must.Succeed(t, (&streamThread{id: "y"}).beat(p))
		p.lose("g", `"streams_topology"`)
		p, x = start(t, p.fs, o, "g"), &streamThread{id: "x"}
		if must.Succeed(t, x.beat(p)); x.tasks() != 2 || p.stable() != 1 {
			t.Errorf("%+v, and the offset is %d", x, p.stable())
		}
	})
}

func TestDisabledStreamsGroupsKeepTheirOffsets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, disabled := withStreams(partitionCounts{"t": 2})
		p, x := start(t, prepared(t), o, "g"), &streamThread{id: "x"}
		must.Succeed(t, x.beat(p))
		must.Succeed(t, p.commitAs("g", x.identity(), commitOf("in", 0, 7)))
		disabled.Store(true)
		p = start(t, p.fs, o, "g")
		wants(t, x.beat(p), coordinator.ErrFeatureDisabled)
		if p.stable() != 7 {
			t.Errorf("the offset is %d", p.stable())
		}
	})
}

// largeTopology has 1,000 subtopologies that consume t, and a setting of so many bytes, each of
// which takes six in JSON.
func largeTopology(bytes int) *streams.Topology {
	var t streams.Topology
	for i := range 1000 {
		t.Subtopologies = append(t.Subtopologies, streams.Subtopology{ID: fmt.Sprintf("%0255d", i), SourceTopics: []string{"t"}})
	}
	t.Subtopologies[0].Changelogs = []streams.InternalTopic{{Name: "c", Configs: []streams.KeyValue{{Value: strings.Repeat("<", bytes)}}}}
	return &t
}

func TestRefusedStreamsJoinCreatesNoGroup(t *testing.T) {
	for name, c := range map[string]struct {
		partitions int32
		bytes      int
		want       error
	}{
		"too large":      {1, 4 << 20, streams.ErrInvalidTopology},
		"too many tasks": {101, 0, streams.ErrInvalidTopology},
		"no memory":      {1, 1 << 20, group.ErrNotAvailable},
	} {
		synctest.Test(t, func(t *testing.T) {
			o, _ := withStreams(partitionCounts{"t": c.partitions})
			o.Groups.Room = group.NewRoom(1 << 20)
			p := start(t, prepared(t), o, "g")
			wants(t, (&streamThread{id: "x", topology: largeTopology(c.bytes)}).beat(p), c.want)
			if listed, _ := p.List(t.Context()); len(listed) > 0 || p.streamsRecords() > 0 || o.Groups.Room.Used() > 0 {
				t.Errorf("%s: left are %v and %d bytes", name, listed, o.Groups.Room.Used())
			}
		})
	}
}

func TestStreamsTopologyAtTheLimits(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	synctest.Test(t, func(t *testing.T) {
		const rest = 4<<20 - 320_097 // what the limit leaves for the setting
		o, _ := withStreams(partitionCounts{"t": 100, "c": 100})
		p, x := start(t, prepared(t), o, "g"), &streamThread{id: "x", topology: largeTopology(rest)}
		wants(t, (&streamThread{id: "x", topology: largeTopology(rest + 1)}).beat(p), streams.ErrInvalidTopology)
		must.Succeed(t, x.beat(p))
		p.stop()

		o, _ = withStreams(partitionCounts{"t": 101, "c": 101})
		o.Groups.Room = group.NewRoom(1)
		p = start(t, p.fs, o, "g")
		wants(t, x.beat(p), streams.ErrInvalidTopology)
		d, err := p.DescribeStreams(t.Context(), "g")
		must.Succeed(t, err)
		if x.tasks() != 100_000 || d.Epoch != x.epoch || !reflect.DeepEqual(d.Members[0].Assignment.Active, x.active) || o.Groups.Room.Used() < 4<<20 {
			t.Errorf("%d tasks at epoch %d take %d bytes", x.tasks(), d.Epoch, o.Groups.Room.Used())
		}
		must.Succeed(t, x.leave(p))
		if must.Succeed(t, p.Delete(t.Context(), "g")); o.Groups.Room.Used() != 0 {
			t.Errorf("%d bytes are left", o.Groups.Room.Used())
		}
	})
}
