package broker_test

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// eachPath visits the entries of the volume whose paths match, from another machine, children first.
func (f *fixture) eachPath(pattern string, visit func(vfs.Dir, vfs.Entry)) {
	volume, match := f.Volume(testcluster.Data).Direct, regexp.MustCompile(pattern)
	var walk func(at string)
	walk = func(at string) {
		dir, err := volume.OpenDir(at)
		if err != nil {
			return // a heartbeat was renamed
		}
		defer dir.Close()
		entries, _ := dir.List()
		for _, e := range entries {
			if e.IsDir {
				walk(path.Join(at, e.Name))
			}
			if match.MatchString(path.Join(at, e.Name)) {
				visit(dir, e)
			}
		}
	}
	walk(".")
}

func (f *fixture) removePaths(pattern string) {
	f.t.Helper()
	removed := 0
	f.eachPath(pattern, func(dir vfs.Dir, e vfs.Entry) {
		if e.IsDir && dir.Rmdir(e.Name) == nil || !e.IsDir && dir.Remove(e.Name) == nil {
			removed++
		}
	})
	if removed == 0 {
		f.t.Fatalf("nothing matches %s", pattern)
	}
}

func (f *fixture) expectProblemWith(text string) {
	f.t.Helper()
	all, _ := f.nodes[0].ClusterProblems(f.t.Context())
	if !slices.ContainsFunc(all, func(p declare.Problem) bool { return strings.Contains(p.Message, text) }) {
		f.t.Errorf("no problem with %q: %+v", text, all)
	}
}

func (f *fixture) repairPartition(k assignment.Key) {
	f.t.Helper()
	for _, n := range f.nodes {
		report, err := n.parts.Partitions.Repair(f.t.Context(), k, false)
		if f.t.Logf("broker %d: %+v, %v", n.id(), report, err); report.Done {
			time.Sleep(time.Second) // the coordinator replays it
			return
		}
	}
	f.t.Fatal("no broker has repaired the partition")
}

func (f *fixture) commitOffset(group string, offset int64) {
	f.t.Helper()
	client := f.client(f.nodes[0])
	defer client.Close()
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Topics = group, []kmsg.OffsetCommitRequestTopic{{
		Topic: "orders", TopicID: f.ordersKey().Topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}},
	}}
	response, err := request.RequestWith(f.t.Context(), client)
	must.Succeed(f.t, err)
	must.Succeed(f.t, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
}

func (f *fixture) ordersKey() assignment.Key {
	return assignment.Key{Topic: f.nodes[0].parts.Catalog.Snapshot().Topics()[0].ID}
}

func (f *fixture) slotKey(group string) assignment.Key {
	return active.Slot(int32(slot.Of(group, f.nodes[0].parts.Stores.Slots.Count())))
}

// This is what find -type d -empty -delete does.
func TestBrokersRecoverFromTheRemovalOfEmptyDirectories(t *testing.T) {
	testtier.Change(t)
	inBothModes(t, asNew, func(f *fixture) {
		lastID := int64(-1)
		for _, topic := range []string{"second", "third"} {
			f.produce(f.nodes[0])
			controller, _ := f.roles()
			epoch := controller.term.Load().Assignment().Epoch
			time.Sleep(123 * time.Millisecond) // between two heartbeats
			f.eachPath("", func(dir vfs.Dir, e vfs.Entry) { _ = dir.Rmdir(e.Name) })
			time.Sleep(20 * time.Second)

			if controller, _ = f.roles(); controller.term.Load().Assignment().Epoch <= epoch {
				f.t.Errorf("the controller's epoch is not above %d", epoch)
			}
			must.Succeed(f.t, f.nodes[0].CreateTopic(f.t.Context(), topic, 1, nil))
			f.produce(f.nodes[0])
			f.commitOffset("billing", 1)
			for _, n := range f.nodes {
				first, count, err := n.parts.Stores.Cluster.NextProducerBlock(f.t.Context())
				if err != nil || first <= lastID {
					f.t.Errorf("producer ids from %d follow %d: %v", first, lastID, err)
				}
				lastID = first + count - 1
			}
		}
		f.expectRecords(f.nodes[0], 4)
	})
}

// On a file server the handle is stale, so the next commit fails and nothing can be copied back.
func TestSegmentRemovedByAnotherMachineIsDamage(t *testing.T) {
	playCluster(t, 1, func(f *fixture) { f.overrides = []string{"kaas.journal.enable=false"} }, func(f *fixture) {
		f.produce(f.nodes[0])
		f.removePaths(`^orders/.*/0/.*\.log$`)
		producer := f.client(f.nodes[0], kgo.RecordPartitioner(kgo.ManualPartitioner()))
		defer producer.Close()
		producer.Produce(f.t.Context(), &kgo.Record{Topic: "orders"}, nil)
		time.Sleep(10 * time.Second)
		f.expectProblemWith("orders-0 is damaged and offline")
	})
}

func TestRemovedPartitionDirectoriesAreRepaired(t *testing.T) {
	testtier.Change(t)
	inBothModes(t, asNew, func(f *fixture) {
		f.produce(f.nodes[0])
		f.commitOffset("billing", 1)
		number := slot.DirName(int(f.slotKey("billing").Partition))
		f.removePaths(`^(orders/[^/]+/0|__cluster/__coordinator/` + number + `)(/|$)`)
		time.Sleep(3 * time.Minute)
		f.expectProblemWith("kaas repair-partition --dry-run orders 0")
		f.expectProblemWith("kaas repair-partition --dry-run __coordinator " + number)
		f.repairPartition(f.ordersKey())
		f.repairPartition(f.slotKey("billing"))
		f.produce(f.nodes[0])
		f.commitOffset("billing", 1)
	})
}

func TestControllerRewritesItsRemovedFiles(t *testing.T) {
	inBothModes(t, asNew, func(f *fixture) {
		const files = `^__cluster/(assignment|users)\.\w+\.json$`
		f.removePaths(files)
		time.Sleep(time.Minute)
		var found []string
		f.eachPath(files, func(_ vfs.Dir, e vfs.Entry) { found = append(found, e.Name) })
		if a, err := assignment.Read(f.nodes[0].parts.Stores.Cluster.Root()); err != nil || len(a.Topics()) != 1 || len(found) != 2 {
			f.t.Errorf("files %q, assignment %+v, %v", found, a, err)
		}
	})
}

func TestRepairOfAServedCoordinatorPartitionKeepsItsState(t *testing.T) {
	for name, damage := range map[string]func(file vfs.File, at int64) error{
		"wrong byte": func(file vfs.File, at int64) error { _, err := file.WriteAt([]byte("!"), at); return err },
		"zeros":      func(file vfs.File, _ int64) error { _, err := file.WriteAt(make([]byte, 500), 0); return err },
	} {
		t.Run(name, func(t *testing.T) {
			playCluster(t, 1, asSingleBroker, func(f *fixture) {
				f.commitOffset("billing", 7)
				producer := f.transactional("billing") // in the same coordinator partition
				defer producer.Close()
				f.begin(producer, "kept")
				time.Sleep(time.Minute)
				f.eachPath(`__coordinator/.*\.log$`, func(dir vfs.Dir, e vfs.Entry) {
					content, err := vfs.ReadFile(dir, e.Name, 64<<20)
					must.Succeed(f.t, err)
					file, err := dir.OpenWrite(e.Name)
					must.Succeed(f.t, err)
					must.Succeed(f.t, damage(file, int64(bytes.Index(content, []byte("billing")))))
					must.Succeed(f.t, file.Sync())
					must.Succeed(f.t, file.Close())
				})
				f.repairPartition(f.slotKey("billing"))

				request := &kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{{Group: "billing", MemberEpoch: -1}}}
				response, err := request.RequestWith(f.t.Context(), producer)
				must.Succeed(f.t, err)
				if topics := response.Groups[0].Topics; len(topics) != 1 || topics[0].Partitions[0].Offset != 7 {
					f.t.Errorf("offsets after the repair: %+v", response.Groups)
				}
				must.Succeed(f.t, producer.EndTransaction(f.t.Context(), true))
				if got := f.readCommitted(); !slices.Equal(got, []string{"kept"}) {
					f.t.Errorf("committed records: %q", got)
				}
			})
		})
	}
}
