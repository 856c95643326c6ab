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

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// snapshotting is a cluster with records in each partition, and a client of a broker that is not the
// controller, if there is one.
type snapshotting struct {
	*fixture
	admin      *admin.Client
	at         *node
	root       vfs.Dir // of the data directory
	activities []string
}

func playSnapshots(t *testing.T, brokers int, prepare func(*fixture), play func(s *snapshotting)) {
	t.Helper()
	playCluster(t, brokers, prepare, func(f *fixture) {
		controller, others := f.roles()
		s := &snapshotting{fixture: f, at: append(others, controller)[0]}
		client := f.client(s.at)
		defer client.Close()
		var err error
		s.root, err = f.Volume(testcluster.Data).Direct.OpenDir(".")
		must.Succeed(f.t, err)
		defer s.root.Close()
		for partition := range int32(testPartitions) {
			f.produceOnce(s.at, partition)
		}
		s.admin = admin.New(client, 30*time.Second)
		play(s)
	})
}

func (s *snapshotting) create(name string, o adminapi.CreateSnapshot) (adminapi.Snapshot, error) {
	if o.Keep == 0 {
		o.Keep = time.Hour
	}
	return s.admin.CreateSnapshot(s.t.Context(), name, o, func(text string) { s.activities = append(s.activities, text) })
}

func (s *snapshotting) mustCreate(name string, o adminapi.CreateSnapshot) adminapi.Snapshot {
	s.t.Helper()
	created, err := s.create(name, o)
	must.Succeed(s.t, err)
	return created
}

func (s *snapshotting) delete(name string, backedUp bool) admin.Outcome {
	return s.admin.ChangeSnapshot(s.t.Context(), adminapi.SnapshotChange{Name: name, Delete: &adminapi.DeleteSnapshot{BackedUp: backedUp}}, false)
}

func (s *snapshotting) expectRefusal(name string, o adminapi.CreateSnapshot, texts ...string) {
	s.t.Helper()
	_, err := s.create(name, o)
	for _, text := range texts {
		if err == nil || !strings.Contains(err.Error(), text) {
			s.t.Errorf("error %v, want %q", err, text)
		}
	}
}

// expectStored compares all that is in the snapshots' directory, once the removals have ended.
func (s *snapshotting) expectStored(want ...string) {
	s.t.Helper()
	time.Sleep(2 * time.Second)
	var names []string
	dir, err := s.root.OpenDir(snapshots.DirName)
	if !errors.Is(err, fs.ErrNotExist) {
		must.Succeed(s.t, err)
		defer dir.Close()
		entries, err := dir.List()
		must.Succeed(s.t, err)
		for _, entry := range entries {
			names = append(names, entry.Name)
		}
	}
	if !slices.Equal(names, want) {
		s.t.Errorf("stored are %q, want %q", names, want)
	}
}

func isInAttempt(op vfs.Op) bool { return strings.Contains(op.Path, snapshots.DirName+"/.attempt.") }

// duringLinks runs do when the first partition is linked, and makes the links take some seconds.
func (s *snapshotting) duringLinks(do func()) (attempts func() int) {
	var first sync.Once
	var prepared atomic.Int32
	s.disturb(func(op vfs.Op) error {
		if op.Kind == vfs.OpMkdir && op.After && strings.HasPrefix(op.Name, ".attempt.") {
			prepared.Add(1)
		}
		if op.Kind == vfs.OpMkdir && !op.After && isInAttempt(op) {
			first.Do(func() { s.blocked.Go(do) })
			time.Sleep(time.Second)
		}
		return nil
	}, s.nodes...)
	return func() int { return int(prepared.Load()) }
}

func TestSnapshotsAreLimited(t *testing.T) {
	playSnapshots(t, 1, func(f *fixture) { f.options.Single = true }, func(s *snapshotting) {
		for i := range snapshots.MaxCount {
			s.mustCreate(fmt.Sprint("s", i), adminapi.CreateSnapshot{})
		}
		s.expectRefusal("more", adminapi.CreateSnapshot{Replace: true}, "32 snapshots")
		s.expectRefusal("s0", adminapi.CreateSnapshot{}, "--replace")
		s.expectRefusal("../s0", adminapi.CreateSnapshot{}, "invalid snapshot name")
		s.expectRefusal("s0", adminapi.CreateSnapshot{Replace: true, Keep: -1}, "above 0")
		s.mustCreate("s0", adminapi.CreateSnapshot{Replace: true})
	})
}

func TestFailedSnapshotLeavesTheOneThatItReplaces(t *testing.T) {
	playSnapshots(t, 3, nil, func(s *snapshotting) {
		first := s.mustCreate("nightly", adminapi.CreateSnapshot{})
		_, others := s.roles()
		others[1].process.Terminate() // it closes its segments, so they are linked and not copied
		time.Sleep(10 * time.Second)
		s.disturb(func(op vfs.Op) error {
			if op.Kind == vfs.OpLink {
				return syscall.EMLINK
			}
			return nil
		}, s.nodes...)
		before := leaderships(s.nodes...)
		s.expectRefusal("nightly", adminapi.CreateSnapshot{Replace: true}, "could not link", syscall.EMLINK.Error())
		s.expectStored("nightly")
		if list, err := s.admin.Snapshots(s.t.Context(), adminapi.SnapshotQuery{}); err != nil || list.Snapshots[0].Request != first.Request {
			s.t.Errorf("listed %+v, error %v", list, err)
		}
		if after := leaderships(s.nodes...); after != before {
			s.t.Errorf("leaderships %s, before %s", after, before)
		}
	})
}

func TestSnapshotNamesAnOfflinePartition(t *testing.T) {
	playSnapshots(t, 3, nil, func(s *snapshotting) {
		s.disturb(func(op vfs.Op) error {
			if op.Kind.Mutating() && !isInAttempt(op) && strings.Contains(op.Path, "orders") && strings.HasSuffix(op.Path, "/2") {
				return syscall.EIO
			}
			return nil
		}, s.nodes...)
		defer s.disturb(sound, s.nodes...)
		s.produceOnce(s.at, 2)
		time.Sleep(5 * time.Second)
		s.expectRefusal("whole", adminapi.CreateSnapshot{}, "offline: orders-2 (", syscall.EIO.Error(), "--allow-incomplete")
		if !slices.Contains(s.activities, "waiting for a leader of orders-2, 1 of 22 partitions left") {
			s.t.Errorf("progress: %q", s.activities)
		}
		created := s.mustCreate("part", adminapi.CreateSnapshot{AllowIncomplete: true})
		if created.Partitions != testPartitions-1 || !slices.Equal(created.Missing, []string{"orders-2"}) {
			s.t.Errorf("created %+v", created)
		}
		s.expectStored("part")
	})
}

func TestSnapshotIsCreatedAgainAfterAKill(t *testing.T) {
	for _, ofController := range []bool{false, true} {
		playSnapshots(t, 3, nil, func(s *snapshotting) {
			victim, others := s.roles()
			if !ofController {
				victim = others[1]
			}
			attempts := s.duringLinks(func() { victim.process.Kill() })
			if created := s.mustCreate("nightly", adminapi.CreateSnapshot{}); created.Partitions != testPartitions || attempts() < 2 {
				s.t.Errorf("created %+v in %d attempts", created, attempts())
			}
			s.expectStored("nightly")
		})
	}
}

// The broker is killed before each rename of the replacement, and no client asks for it again.
func TestKillDuringAReplacementLeavesOneSnapshot(t *testing.T) {
	testtier.Change(t)
	for _, from := range []string{"nightly", ".attempt."} {
		playSnapshots(t, 1, nil, func(s *snapshotting) {
			first := s.mustCreate("nightly", adminapi.CreateSnapshot{})
			ctx, cancel := context.WithCancel(s.t.Context())
			defer cancel()
			s.disturb(func(op vfs.Op) error {
				if op.Kind != vfs.OpRename || op.After || !strings.HasSuffix(op.Path, snapshots.DirName) || !strings.HasPrefix(op.Name, from) {
					return nil
				}
				cancel()
				s.blocked.Go(func() { s.at.process.Kill() })
				time.Sleep(time.Second)
				return syscall.EIO
			}, s.at)
			if _, err := s.admin.CreateSnapshot(ctx, "nightly", adminapi.CreateSnapshot{Keep: time.Hour, Replace: true}, func(string) {}); err == nil {
				s.t.Fatal("the broker was not killed")
			}
			time.Sleep(2 * time.Second)
			s.disturb(sound, s.at)
			s.Revive()
			list, err := s.admin.Snapshots(s.t.Context(), adminapi.SnapshotQuery{})
			if err != nil || len(list.Snapshots) != 1 || (list.Snapshots[0].ID == first.ID) != (from == "nightly") {
				s.t.Fatalf("killed at the rename of %s: listed %+v, error %v", from, list.Snapshots, err)
			}
			s.expectStored("nightly")
		})
	}
}

func TestSnapshotKeepsATopicThatIsDeletedBeforeItsLinks(t *testing.T) {
	playSnapshots(t, 1, func(f *fixture) { f.options.Single = true }, func(s *snapshotting) {
		must.Succeed(s.t, s.at.CreateTopic(s.t.Context(), "wide", 40, nil)) // so that most links have not begun
		client := s.client(s.at)
		defer client.Close()
		var deleted time.Time
		attempts := s.duringLinks(func() {
			if _, err := kadm.NewClient(client).DeleteTopic(s.t.Context(), "orders"); err != nil {
				s.t.Error(err)
			}
			deleted = time.Now()
		})
		began := time.Now()
		created := s.mustCreate("nightly", adminapi.CreateSnapshot{})
		s.blocked.Wait()
		if created.Partitions != testPartitions+40 || attempts() != 1 || deleted.Sub(began) > time.Second {
			s.t.Errorf("created %+v in %d attempts; the deletion took %v", created, attempts(), deleted.Sub(began))
		}
	})
}

func TestSnapshotsAreRemovedBesideAVolumeThatHangs(t *testing.T) {
	testtier.NightlyWithRace(t)
	playSnapshots(t, 3, withBulk, func(s *snapshotting) {
		s.mustCreate("first", adminapi.CreateSnapshot{Keep: time.Minute})
		s.mustCreate("second", adminapi.CreateSnapshot{Keep: 3 * time.Minute})
		s.mustCreate("third", adminapi.CreateSnapshot{})
		time.Sleep(55 * time.Second)
		var hangs []testcluster.Fault
		for _, p := range s.Processes() {
			hangs = append(hangs, p.Mount("bulk").Hang)
		}
		heal := s.Inject(testcluster.All(hangs...))
		time.Sleep(4 * time.Minute)
		if outcome := s.delete("third", false); !outcome.Done {
			s.t.Errorf("%+v", outcome)
		}
		s.expectStored()
		heal()
		time.Sleep(3 * time.Minute)
		s.mustCreate("first", adminapi.CreateSnapshot{})
		s.expectStored("first")
	})
}

func TestSnapshotsAreCreatedOneAtATime(t *testing.T) {
	playSnapshots(t, 3, nil, func(s *snapshotting) {
		var waited atomic.Bool
		s.duringLinks(func() {
			_, err := s.admin.CreateSnapshot(s.t.Context(), "second", adminapi.CreateSnapshot{Keep: time.Hour}, func(text string) {
				if strings.HasPrefix(text, "waiting for snapshot first: linking, ") {
					waited.Store(true)
				}
			})
			if err != nil || !waited.Load() {
				s.t.Errorf("error %v, waited: %t", err, waited.Load())
			}
		})
		s.mustCreate("first", adminapi.CreateSnapshot{})
		s.blocked.Wait()
		s.expectStored("first", "second")
	})
}

func TestSizesOfSnapshotsMayTakeLongerThanARequest(t *testing.T) {
	playSnapshots(t, 3, nil, func(s *snapshotting) {
		s.mustCreate("nightly", adminapi.CreateSnapshot{})
		s.block(2*time.Minute, func(op vfs.Op) bool { return strings.Contains(op.Path, "nightly/orders") }, s.nodes...)
		list, err := s.admin.Snapshots(s.t.Context(), adminapi.SnapshotQuery{Sizes: true})
		if must.Succeed(s.t, err); list.Snapshots[0].ExclusiveBytes == nil || *list.Snapshots[0].ExclusiveBytes == 0 {
			s.t.Errorf("listed %+v", list)
		}
	})
}

func TestDeleteCancelsASnapshot(t *testing.T) {
	playSnapshots(t, 3, nil, func(s *snapshotting) {
		s.duringLinks(func() {
			if outcome := s.delete("nightly", false); !outcome.Done {
				s.t.Errorf("%+v", outcome)
			}
		})
		s.expectRefusal("nightly", adminapi.CreateSnapshot{}, "canceled")
		time.Sleep(15 * time.Second)
		s.expectStored()
	})
}

func TestTimeOfTheSnapshotsBackupOutlivesTheController(t *testing.T) {
	playSnapshots(t, 3, nil, func(s *snapshotting) {
		s.mustCreate("older", adminapi.CreateSnapshot{})
		newer := s.mustCreate("newer", adminapi.CreateSnapshot{})
		s.mustCreate("unused", adminapi.CreateSnapshot{})
		for _, name := range []string{"newer", "older", "unused", "gone"} {
			outcome := s.delete(name, name != "unused")
			if outcome.Done != (name != "gone") {
				s.t.Errorf("%+v", outcome)
			}
		}
		former, others := s.roles()
		former.process.Kill()
		time.Sleep(20 * time.Second)
		i := slices.IndexFunc(others, func(n *node) bool { return n.parts.Cluster.IsController() })
		if last := others[i].term.Load().LastBackup(); !last.Equal(newer.Created) {
			s.t.Errorf("last backup at %v, want %v", last, newer.Created)
		}
	})
}

// crowded is a file system whose free space a test sets.
type crowded struct {
	vfs.FS
	free *atomic.Int64
}

func (c crowded) Usage() (vfs.Usage, error) { return vfs.Usage{Total: 1e9, Free: c.free.Load()}, nil }

func TestSnapshotsAndAFullVolume(t *testing.T) {
	var free atomic.Int64
	free.Store(1e9)
	playSnapshots(t, 3, func(f *fixture) {
		f.overrides = []string{"kaas.storage.min.free.bytes=30000000"}
		f.adjust = func(_ *testcluster.Process, o *broker.Options) {
			o.WrapFS = func(inner vfs.FS) vfs.FS { return crowded{inner, &free} }
		}
	}, func(s *snapshotting) {
		s.mustCreate("nightly", adminapi.CreateSnapshot{})
		for _, step := range []struct {
			free int64
			kind declare.ProblemKind
		}{{70e6, declare.VolumeAlmostFull}, {20e6, declare.VolumeFull}} {
			free.Store(step.free)
			time.Sleep(25 * time.Second)
			s.expectRefusal("more", adminapi.CreateSnapshot{}, "volume default has", "enlarge the volume")
			for _, snapshot := range []string{"", "nightly"} {
				outcome := s.clone(adminapi.CloneTopic{Source: "orders", Target: "copy", Snapshot: snapshot, DryRun: true})[0]
				if strings.Contains(outcome.Error, "storage is full") != (step.kind == declare.VolumeFull) {
					s.t.Errorf("dry run of a clone with %d bytes free: %+v", step.free, outcome)
				}
			}
			all, _ := s.at.ClusterProblems(s.t.Context())
			if len(all) != 1 || all[0].Kind != step.kind || !strings.Contains(all[0].Message, "Snapshots keep deleted records on it: nightly.") {
				s.t.Errorf("problems: %+v", all)
			}
		}
		if outcome := s.delete("nightly", false); !outcome.Done {
			s.t.Errorf("%+v", outcome)
		}
		s.expectStored()
	})
}

func TestAnIncompleteSnapshotCountsAsNoBackup(t *testing.T) {
	playSnapshots(t, 1, nil, func(s *snapshotting) {
		s.mustCreate("nightly", adminapi.CreateSnapshot{})
		dir, err := snapshots.OpenPath(s.root, snapshots.DirName+"/nightly")
		must.Succeed(s.t, err)
		defer dir.Close()
		entries, err := dir.List()
		must.Succeed(s.t, err)
		part := entries[slices.IndexFunc(entries, func(e vfs.Entry) bool { return strings.HasPrefix(e.Name, "part.") })].Name
		must.Succeed(s.t, errors.Join(dir.Remove(part), dir.Sync()))
		for _, dryRun := range []bool{true, false} {
			change := adminapi.SnapshotChange{Name: "nightly", Delete: &adminapi.DeleteSnapshot{BackedUp: true}, DryRun: dryRun}
			if outcome := s.admin.ChangeSnapshot(s.t.Context(), change, false); !strings.Contains(outcome.Error, "counts as no backup") {
				s.t.Errorf("dry run %t: %+v", dryRun, outcome)
			}
		}
		if outcome := s.delete("nightly", false); !outcome.Done {
			s.t.Errorf("%+v", outcome)
		}
	})
}

func TestDamageInASnapshotIsAProblemWhileTheFileIsLive(t *testing.T) {
	playSnapshots(t, 3, nil, func(s *snapshotting) {
		s.mustCreate("nightly", adminapi.CreateSnapshot{})
		topic, _ := s.at.parts.Catalog.Snapshot().ByName("orders")
		dir, err := topicdir.OpenPartition(s.at.parts.Stores.Data, topicdir.Topic{Name: "orders", ID: topic.ID}, 3, 0)
		must.Succeed(s.t, err)
		defer dir.Close()
		entries, err := dir.List()
		must.Succeed(s.t, err)
		segment := entries[slices.IndexFunc(entries, func(e vfs.Entry) bool { return strings.HasSuffix(e.Name, ".log") })].Name
		for partition, file := range map[int32]string{3: segment, 4: "gone.log", 99: segment} {
			must.Succeed(s.t, snapshots.WriteDamage(s.root, snapshots.Damage{Topic: "orders", TopicID: topic.ID, Partition: partition, File: file, Reason: "bad"}))
		}
		problems := func(ctx context.Context) []declare.Problem {
			time.Sleep(15 * time.Second)
			all, _ := s.at.ClusterProblems(ctx)
			return all
		}
		if all := problems(s.t.Context()); len(all) != 1 || all[0].Kind != declare.PartitionDamaged ||
			!strings.Contains(all[0].Message, "partition orders-3 is damaged") || !strings.Contains(all[0].Message, segment) {
			s.t.Errorf("problems: %+v", all)
		}
		client := s.client(s.at)
		defer client.Close()
		_, err = kadm.NewClient(client).DeleteTopic(s.t.Context(), "orders")
		must.Succeed(s.t, err)
		if all := problems(s.t.Context()); len(all) != 0 {
			s.t.Errorf("problems after the deletion: %+v", all)
		}
		if reports, err := snapshots.ListDamage(s.root); len(reports) != 3 {
			s.t.Errorf("a clone from the snapshot finds the reports %+v: %v", reports, err)
		}
		s.delete("nightly", false)
		time.Sleep(15 * time.Second)
		s.expectStored()
	})
}
