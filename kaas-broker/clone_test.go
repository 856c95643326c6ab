package broker_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func (s *snapshotting) clone(request adminapi.CloneTopic) []admin.Outcome {
	return s.admin.CloneTopic(s.t.Context(), request, func(text string) { s.activities = append(s.activities, text) })
}

func (s *snapshotting) mustClone(request adminapi.CloneTopic) []admin.Outcome {
	s.t.Helper()
	outcomes := s.clone(request)
	if !outcomes[0].Done {
		s.t.Fatalf("%+v: %+v", request, outcomes)
	}
	return outcomes
}

// refuseClone also wants no directory of the clone to stay.
func (s *snapshotting) refuseClone(request adminapi.CloneTopic, text string) {
	s.t.Helper()
	before := s.directoriesOf(request.Target)
	if outcome := s.clone(request)[0]; outcome.Done || !strings.Contains(outcome.Error, text) {
		s.t.Errorf("%+v: %+v, want %q", request, outcome, text)
	}
	time.Sleep(2 * time.Second)
	if after := s.directoriesOf(request.Target); !slices.Equal(before, after) {
		s.t.Errorf("%+v has left the directories %q", request, after)
	}
}

func (s *snapshotting) directoriesOf(topic string) (ids []string) {
	dir, err := s.root.OpenDir(topicdir.Escape(topic))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	must.Succeed(s.t, err)
	defer dir.Close()
	entries, err := dir.List()
	must.Succeed(s.t, err)
	for _, entry := range entries {
		ids = append(ids, entry.Name)
	}
	return ids
}

func (s *snapshotting) write(client *kgo.Client, topic, value string) {
	s.t.Helper()
	must.Succeed(s.t, client.ProduceSync(s.t.Context(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr())
}

// expectValues compares the committed records of partition 0, each as OFFSET=VALUE.
func (s *snapshotting) expectValues(topic, want string) (records []*kgo.Record) {
	s.t.Helper()
	client := s.client(s.at, kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtStart()}}))
	defer client.Close()
	ctx, cancel := context.WithTimeout(s.t.Context(), 5*time.Second)
	defer cancel()
	var got []string
	for ctx.Err() == nil {
		for r := range client.PollFetches(ctx).RecordsAll() {
			records, got = append(records, r), append(got, fmt.Sprintf("%d=%s", r.Offset, r.Value))
		}
	}
	if strings.Join(got, " ") != want {
		s.t.Fatalf("%s has %q, want %q", topic, got, want)
	}
	return records
}

func manually() kgo.Opt { return kgo.RecordPartitioner(kgo.ManualPartitioner()) }

func TestCloneBringsBackADeletedTopicWithItsGroups(t *testing.T) {
	playSnapshots(t, 3, nil, func(s *snapshotting) {
		client, ctx := s.client(s.at, manually()), s.t.Context()
		defer client.Close()
		s.write(client, "orders", "kept")
		for _, group := range []string{"billing", "running"} {
			_, err := kadm.NewClient(client).CommitOffsets(ctx, group, kadm.OffsetsList{{Topic: "orders", At: 1, LeaderEpoch: -1, Metadata: "note"}}.Offsets())
			must.Succeed(s.t, err)
		}
		s.mustCreate("nightly", adminapi.CreateSnapshot{})
		s.write(client, "orders", "lost")
		original := s.expectValues("orders", "0= 1=kept 2=lost")
		_, err := kadm.NewClient(client).DeleteTopic(ctx, "orders")
		must.Succeed(s.t, err)
		must.Succeed(s.t, s.at.CreateTopic(ctx, "other", 1, nil))
		member := s.client(s.at, kgo.ConsumerGroup("running"), kgo.ConsumeTopics("other"))
		defer member.Close()
		time.Sleep(10 * time.Second)

		outcomes := s.mustClone(adminapi.CloneTopic{Source: "orders", Target: "orders", Snapshot: "nightly", Groups: true})
		if len(outcomes) != 3 || !outcomes[1].Done || !outcomes[2].Done {
			s.t.Errorf("%+v", outcomes)
		}
		later := s.client(s.at, manually())
		defer later.Close()
		for group, want := range map[string]string{"billing": "1 note", "running": "1 note"} {
			offsets, err := kadm.NewClient(later).FetchOffsets(ctx, group)
			if got, _ := offsets.Lookup("orders", 0); err != nil || fmt.Sprint(got.At, " ", got.Metadata) != want {
				s.t.Errorf("group %s has %+v, error %v", group, got, err)
			}
		}
		s.write(later, "orders", "new")
		cloned := s.expectValues("orders", "0= 1=kept 2=new")
		floor, err := s.at.parts.Stores.Cluster.EpochFloor()
		must.Succeed(s.t, err)
		if cloned[1].LeaderEpoch != original[1].LeaderEpoch || cloned[2].LeaderEpoch <= max(int32(floor), original[2].LeaderEpoch) {
			s.t.Errorf("leader epochs %d and %d, floor %d, before %d", cloned[1].LeaderEpoch, cloned[2].LeaderEpoch, floor, original[2].LeaderEpoch)
		}
	})
}

func TestCloneOutlivesItsController(t *testing.T) {
	isMove := func(op vfs.Op) bool { return op.Kind == vfs.OpRename && op.Name == "topic" }
	for name, c := range map[string]struct {
		at     func(op vfs.Op, moved bool) bool
		frozen bool
	}{
		"killed during the links": {at: func(op vfs.Op, _ bool) bool { return op.Kind == vfs.OpMkdir && strings.HasSuffix(op.Path, "/topic") }},
		"killed before the move":  {at: func(op vfs.Op, _ bool) bool { return isMove(op) }},
		"frozen before the move":  {at: func(op vfs.Op, _ bool) bool { return isMove(op) }, frozen: true},
		"killed before the row":   {at: func(_ vfs.Op, moved bool) bool { return moved }},
		"frozen before the row":   {at: func(_ vfs.Op, moved bool) bool { return moved }, frozen: true},
		"killed after the row": {at: func(op vfs.Op, moved bool) bool {
			return moved && op.Kind == vfs.OpRename && op.After && strings.Contains(op.Name, "assignment")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			playSnapshots(t, 3, nil, func(s *snapshotting) {
				controller, _ := s.roles()
				var moved atomic.Bool
				var thaw atomic.Pointer[time.Time]
				var once sync.Once
				s.disturb(func(op vfs.Op) error {
					if c.at(op, moved.Load()) {
						once.Do(func() {
							if thaw.Store(new(time.Now().Add(time.Minute))); !c.frozen {
								controller.process.Kill()
							}
						})
					}
					if isMove(op) && op.After {
						moved.Store(true)
					}
					if until := thaw.Load(); until != nil && c.frozen {
						time.Sleep(time.Until(*until))
					} else if until != nil && !op.After {
						return syscall.EIO
					}
					return nil
				}, controller)
				s.mustClone(adminapi.CloneTopic{Source: "orders", Target: "copy"})
				time.Sleep(2 * time.Minute)
				clone, _ := s.at.parts.Catalog.Snapshot().ByName("copy")
				if got := s.directoriesOf("copy"); thaw.Load() == nil || !slices.Equal(got, []string{clone.ID.String()}) {
					s.t.Errorf("the clone %s has the directories %q; disturbed until %v", clone.ID, got, thaw.Load())
				}
				s.expectStored()
				s.expectValues("copy", "0=")
			})
		})
	}
}

func TestCloneLinksAndReportsProgress(t *testing.T) {
	playSnapshots(t, 1, func(f *fixture) { f.options.Single = true }, func(s *snapshotting) {
		client := s.client(s.at, manually(), kgo.ProducerBatchCompression(kgo.NoCompression()))
		defer client.Close()
		for range 3 {
			s.write(client, "orders", strings.Repeat("x", 400_000))
		}
		var copied atomic.Int64
		s.disturb(func(op vfs.Op) error {
			if op.Kind == vfs.OpCreate && strings.HasSuffix(op.Name, ".log") && strings.Contains(op.Path, "/topic/") {
				copied.Add(1)
			}
			if op.Kind == vfs.OpLink && strings.Contains(op.NewPath, "/topic/") {
				time.Sleep(time.Second)
			}
			return nil
		}, s.nodes...)
		s.mustClone(adminapi.CloneTopic{Source: "orders", Target: "copy"})
		if copied.Load() > 0 || !slices.Contains(s.activities, "cloning, 6 of 6 partitions left") {
			s.t.Errorf("%d segments were written; progress: %q", copied.Load(), s.activities)
		}
	})
}

func TestCloneRefusals(t *testing.T) {
	playSnapshots(t, 3, nil, func(s *snapshotting) {
		s.mustCreate("nightly", adminapi.CreateSnapshot{})
		must.Succeed(s.t, s.at.CreateTopic(s.t.Context(), "new_topic", 1, nil))
		client := s.client(s.at)
		defer client.Close()
		s.write(client, "new_topic", "taken")
		for text, request := range map[string]adminapi.CloneTopic{
			"already exists":            {Source: "orders", Target: "orders"},
			"already exists: new_topic": {Source: "orders", Target: "new_topic", Snapshot: "nightly"},
			"collides":                  {Source: "orders", Target: "new.topic"},
			"invalid topic name":        {Source: "orders", Target: "../copy"},
			"there is no topic gone":    {Source: "gone", Target: "copy"},
			"nightly has no topic":      {Source: "new_topic", Target: "copy", Snapshot: "nightly"},
			"no snapshot weekly":        {Source: "orders", Target: "copy", Snapshot: "weekly"},
			"invalid snapshot name":     {Source: "orders", Target: "copy", Snapshot: "../nightly"},
		} {
			for _, request.DryRun = range []bool{true, false} {
				s.refuseClone(request, text)
			}
		}
		if outcome := s.clone(adminapi.CloneTopic{Source: "orders", Target: "copy", DryRun: true})[0]; outcome.Done || outcome.Error != "" {
			s.t.Errorf("dry run: %+v", outcome)
		}

		source, _ := s.at.parts.Catalog.Snapshot().ByName("orders")
		dir, err := snapshots.OpenPath(s.root, snapshots.DirName+"/nightly/orders/"+source.ID.String()+"/4")
		must.Succeed(s.t, err)
		defer dir.Close()
		entries, err := dir.List()
		must.Succeed(s.t, err)
		must.Succeed(s.t, errors.Join(dir.Remove(entries[0].Name), dir.Sync()))
		for _, dryRun := range []bool{true, false} {
			s.refuseClone(adminapi.CloneTopic{Source: "orders", Target: "copy", Snapshot: "nightly", DryRun: dryRun}, "partition orders-4: "+entries[0].Name+" is missing")
		}

		s.disturb(func(op vfs.Op) error {
			if op.Kind.Mutating() && !isInAttempt(op) && strings.Contains(op.Path, "orders") && strings.HasSuffix(op.Path, "/2") {
				return syscall.EIO
			}
			return nil
		}, s.nodes...)
		defer s.disturb(sound, s.nodes...)
		s.produceOnce(s.at, 2)
		time.Sleep(5 * time.Second)
		s.mustCreate("part", adminapi.CreateSnapshot{AllowIncomplete: true})
		s.refuseClone(adminapi.CloneTopic{Source: "orders", Target: "copy", Snapshot: "part"}, "incomplete: it lacks partitions that were offline: orders-2")
		s.refuseClone(adminapi.CloneTopic{Source: "orders", Target: "copy"}, "offline: orders-2")
		s.mustClone(adminapi.CloneTopic{Source: "new_topic", Target: "copy"}) // other topics do not matter
		s.expectStored("nightly", "part")
	})
}

func TestCloneCountsAgainstTheMutationQuota(t *testing.T) {
	playSnapshots(t, 3, nil, func(s *snapshotting) {
		controller, _ := s.roles()
		_, err := controller.parts.Cluster.Policies().Change(s.t.Context(), func(next *policy.Policy) error {
			next.Quotas = []auth.Quota{{Entity: auth.Entity{User: "ANONYMOUS"}, Limits: map[string]float64{auth.ControllerMutationRate: 0.3}}}
			return nil
		})
		must.Succeed(s.t, err)
		time.Sleep(time.Second)
		s.mustClone(adminapi.CloneTopic{Source: "orders", Target: "first"})
		// On a new connection to the active controller, the request waits for the quota instead.
		began := time.Now()
		second := s.clone(adminapi.CloneTopic{Source: "orders", Target: "second"})[0]
		if waited := time.Since(began); !strings.Contains(second.Error, "quota") && (!second.Done || waited < 9*time.Second) {
			s.t.Errorf("after %s: %+v", waited, second)
		}
		time.Sleep(time.Minute)
		s.mustClone(adminapi.CloneTopic{Source: "orders", Target: "third"})
	})
}

func TestCloneNeedsACLs(t *testing.T) {
	prepare := func(f *fixture) {
		f.overrides = []string{"authorizer.class.name=" + config.StandardAuthorizer, "super.users=User:ANONYMOUS"}
	}
	playSnapshots(t, 3, prepare, func(s *snapshotting) {
		client := s.client(s.at)
		defer client.Close()
		for _, group := range []string{"mine", "theirs"} {
			_, err := kadm.NewClient(client).CommitOffsets(s.t.Context(), group, kadm.OffsetsList{{Topic: "orders", At: 1, LeaderEpoch: -1}}.Offsets())
			must.Succeed(s.t, err)
		}
		s.mustCreate("nightly", adminapi.CreateSnapshot{})
		controller, _ := s.roles()
		allow := func(operation auth.Operation, resource auth.ResourceType, name string) {
			_, err := controller.parts.Cluster.Policies().Change(s.t.Context(), func(next *policy.Policy) error {
				next.Rules = append(next.Rules, auth.Rule{
					Resource: resource, Name: name, Pattern: auth.Literal, Principal: administrator.Principal, Host: "*", Operation: operation, Permission: auth.Allow,
				})
				return nil
			})
			must.Succeed(s.t, err)
		}
		request := adminapi.CloneTopic{
			Request: "7b1e0c52-3f0a-4d55-9b36-0d2c6f1f8a11", Source: "orders", Target: "copy", Snapshot: "nightly", Groups: true,
		}
		ask := func() (adminapi.CloneState, error) { return operate(s.fixture, s.at, adminapi.OpCloneTopic, request) }
		for _, needed := range []struct {
			text      string
			operation auth.Operation
			resource  auth.ResourceType
			name      string
		}{
			{"Read on its source", auth.Read, auth.Topic, "orders"},
			{"Create on its target", auth.Create, auth.Topic, "copy"},
			{"Write on its target", auth.Write, auth.Topic, "copy"},
			{"committing offsets", auth.Read, auth.Topic, "copy"},
			{"Alter on the cluster", auth.Alter, auth.Cluster, auth.ClusterName},
		} {
			if state, err := ask(); !strings.Contains(fmt.Sprint(err), needed.text) || state.Started {
				s.t.Errorf("%+v and error %v, want %q", state, err, needed.text)
			}
			allow(needed.operation, needed.resource, needed.name)
		}
		allow(auth.Read, auth.Group, "mine")
		started, err := ask()
		must.Succeed(s.t, err)
		time.Sleep(10 * time.Second)
		if state, err := ask(); err != nil || !started.Started || !state.Ended || len(state.Groups) != 1 || state.Groups[0].Group != "mine" || state.DeniedGroups != 1 {
			s.t.Errorf("first %+v, then %+v", started, state)
		}
	})
}
