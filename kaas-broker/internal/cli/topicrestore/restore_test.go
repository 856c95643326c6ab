package topicrestore_test

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var single = testcluster.Options{Brokers: 1, Single: true}

// backUp leaves a snapshot in which orders has two records, and billing has read one.
func (s *site) backUp() {
	s.do("topics create orders -p 2 -c retention.ms=7200000", "produce -t orders -p 0 one two",
		"groups reset-offsets billing -t orders:0 --to 1", "snapshots create nightly")
}

func TestRestoreUnderOldAndNewNames(t *testing.T) {
	play(t, testcluster.Options{Brokers: 3}, func(s *site) {
		s.do("topics create orders visits other -c retention.ms=7200000", "produce -t orders one two", "produce -t visits home",
			"groups reset-offsets billing -t orders --to 1", "groups reset-offsets workers --share -t orders --to 1")
		open := s.client(kgo.TransactionalID("open"))
		must.Succeed(s.t, open.BeginTransaction())
		must.Succeed(s.t, open.ProduceSync(s.t.Context(), &kgo.Record{Topic: "orders", Value: []byte("undecided")}).FirstErr())
		s.do("snapshots create nightly")
		must.Succeed(s.t, open.EndTransaction(s.t.Context(), kgo.TryCommit))
		s.do("produce -t visits later", "topics delete orders")

		line := "topics restore orders visits=visits-old --groups" + fromNightly
		s.expect(line+" --dry-run", 0, "orders: would be restored", "visits-old: would be restored", "from: visits in snapshot nightly")
		s.expect("topics list", 0, "!orders", "!visits-old")
		s.expectStored(testcluster.Data, "nightly")

		s.expect(line, 0, "orders: restored", "visits-old: restored", "group billing: altered orders-0: 1", "group workers: altered orders-0: 1", "fetching")
		s.expectStored(testcluster.Data, "nightly")
		s.do("snapshots delete nightly", "produce -t orders three")
		s.expectValues("orders", "one two three")
		s.expectValues("visits-old", "home")
		s.expectValues("visits", "home later")
		s.expect("topics describe orders", 0, "retention.ms=7200000", "kaas.cleanup.paused=true")
		s.expect("consume -t orders -g billing -n 1", 0, "two")
		s.expect("consume -t orders --share-group workers -n 1", 0, "two")
	})
}

func TestRestoreByPattern(t *testing.T) {
	play(t, single, func(s *site) {
		s.do("topics create shop-1 shop-2 other", "produce -t shop-2 one", "snapshots create nightly", "topics delete shop-1 shop-2 other")
		s.expect("topics restore --regex shop"+fromNightly, 1, "no topic matches")
		s.expect("topics restore --regex shop-.*=new"+fromNightly, 2, "new names")
		s.expect("topics restore --regex shop-.*"+fromNightly, 0, "shop-1: restored", "shop-2: restored", "!other")
		s.expectValues("shop-2", "one")
	})
}

func TestRestoreIntoAnotherClusterWithOtherVolumes(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Volumes: []string{"bulk", "idle"}, SeparateClusterDir: true}, func(old *site) {
		old.do("topics create orders -c kaas.volumes=bulk", "topics create visits -c kaas.volumes=default",
			"produce -t orders one two", "produce -t visits home", "groups reset-offsets billing -t orders --to 1", "snapshots create nightly")
		s := start(old.t, testcluster.Options{Brokers: 1, Volumes: []string{"gold"}, Beside: old.Cluster}, nil)
		from := " --from"
		for _, name := range []string{"bulk", "idle", testcluster.Data, testcluster.ClusterDir} {
			s.machine["/old-"+name] = old.Volume(name).Direct
			from += " " + snapshots.Path("/old-"+name, "nightly")
		}
		s.expect("topics restore orders"+from, 1, "no volume bulk", "default, gold", "--volume OLD=NEW")
		s.expect("topics restore orders --volume bluk=gold"+from, 1, "the backup's volumes are")
		s.expect("topics restore orders --volume bulk=cluster"+from, 1, "no volume cluster")
		s.expect("topics restore orders visits --groups --volume bulk=gold"+from, 0, "orders: restored", "visits: restored", "orders-0: 1")
		s.expect("topics restore orders=merged --volume bulk=default"+from, 0)
		s.expect("topics describe orders", 0, "kaas.volumes=gold")
		if len(s.list("gold", "orders")) != 1 || len(s.list(testcluster.Data, "orders")) != 0 {
			s.t.Error("orders is not on the volume gold")
		}
		// This cluster's first producer has the id of the one that wrote the records.
		s.do("produce -t orders three")
		s.expectValues("orders", "one two three")
		s.expectValues("merged", "one two")
		s.expectValues("visits", "home")
		s.expectStored("gold", "")
	})
}

func TestRefusalsChangeNothing(t *testing.T) {
	play(t, single, func(s *site) {
		s.backUp()
		for arguments, text := range map[string]string{
			"orders=copy orders":        "orders: a topic has this name",
			"order":                     "has no topic order (did you mean orders?)",
			"orders=a:b":                "invalid topic name",
			"orders=copy --groups-only": "there is no such topic",
		} {
			s.expect("topics restore "+arguments+fromNightly, 1, text, "!fetching")
		}
		for arguments, text := range map[string]string{
			"orders --groups":                      "needs --backup or --from",
			"orders=copy":                          "needs --backup or --from",
			"orders --backup latest" + fromNightly: "exclude each other",
			"orders --backup yesterday":            "want latest",
			"orders --backup=":                     "want latest",
			"orders= --backup latest":              "want TOPIC or TOPIC=NEW",
			"a=b b --backup latest":                "two topics would get the name b",
			"orders --volume a=" + fromNightly:     "want OLD=NEW",
			"/data/x" + fromNightly:                "which topic",
		} {
			s.expect("topics restore "+arguments, 2, text)
		}

		s.machine["/backup"], s.machine["/data"] = s.machine["/data"], vfs.NewMem(0)
		s.expect("topics restore orders=copy --from /backup/.kaas-snapshots/nightly", 1, "volumes mounted at the same paths")
		s.machine = s.Machine()
		s.expect("topics list", 0, "!copy")
		s.expectStored(testcluster.Data, "nightly")
	})
}

func TestRestoreNeedsSpace(t *testing.T) {
	play(t, single, func(old *site) {
		old.do("topics create orders")
		client := old.client(kgo.ProducerBatchCompression(kgo.NoCompression()))
		for range 4 {
			must.Succeed(old.t, client.ProduceSync(old.t.Context(), &kgo.Record{Topic: "orders", Value: make([]byte, 900_000)}).FirstErr())
		}
		old.do("snapshots create nightly")
		s := start(old.t, testcluster.Options{Brokers: 1, Single: true, Beside: old.Cluster}, nil)
		s.machine["/backup"] = old.Volume(testcluster.Data).Direct
		const line = "topics restore orders --from /backup/.kaas-snapshots/nightly"
		s.Volume(testcluster.Data).Server.SetLimits(vfs.Limits{Bytes: 3 << 20})
		s.expect(line, 1, "and the restore needs", "!fetching")
		s.Volume(testcluster.Data).Server.SetLimits(vfs.Limits{Bytes: 32 << 20})
		s.expect(line, 0, "orders: restored")
	})
}

func TestDamagedBackupRestoresNothing(t *testing.T) {
	play(t, single, func(s *site) {
		s.do("produce -t visits home")
		s.backUp()
		topic := path.Join(snapshots.DirName, "nightly", "orders")
		partition := path.Join(topic, s.list(testcluster.Data, topic)[0], "0")
		dir, err := s.Volume(testcluster.Data).Direct.OpenDir(partition)
		must.Succeed(s.t, err)
		defer dir.Close()
		for _, name := range s.list(testcluster.Data, partition) {
			if strings.HasSuffix(name, ".log") {
				file, err := dir.OpenWrite(name)
				must.Succeed(s.t, err)
				_, err = file.WriteAt([]byte{0xff}, 65)
				must.Succeed(s.t, err)
				must.Succeed(s.t, file.Close())
				s.expect("topics restore visits=a orders=b"+fromNightly, 1, "partition orders-0: "+name+" is damaged", "no topic is restored")
				must.Succeed(s.t, dir.Remove(name))
				s.expect("topics restore visits=a orders=b"+fromNightly, 1, "partition orders-0: "+name+" is missing")
			}
		}
		s.expect("topics describe a", 1)
		s.expect("topics restore visits=a"+fromNightly, 0) // the damage of other topics does not matter
		s.expectStored(testcluster.Data, "nightly")
	})
}

func TestGroupsOnlyFillsWhatIsMissing(t *testing.T) {
	play(t, single, func(s *site) {
		s.do("topics create orders -p 2", "produce -t orders -p 0 one two", "produce -t orders -p 1 a b", "topics create other empty",
			"groups reset-offsets billing -t orders --to 1", "snapshots create nightly", "topics delete orders")
		member := s.client(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("other"))
		time.Sleep(10 * time.Second)
		s.expect("topics restore orders"+fromNightly, 0, "orders: restored")
		s.expect("topics restore orders --groups-only"+fromNightly, 1, "group billing: NON_EMPTY_GROUP")
		member.Close()
		s.expect("topics restore orders --groups"+fromNightly, 1, "a topic has this name", "--groups-only")
		s.do("groups reset-offsets billing -t orders:0 --to 2")
		s.expect("topics restore orders --groups-only"+fromNightly, 0, "group billing: altered orders-1: 1", "!orders-0:", "keeps its offset 2 in orders-0, where the backup has 1")
		s.expect("topics restore orders --groups-only"+fromNightly, 0, "group billing: unchanged")
		s.expect("topics restore orders=empty --groups-only"+fromNightly, 1, "was not restored from orders")
		s.expectStored(testcluster.Data, "nightly")
	})
}

func TestGroupsOnlyRefusesAnUnrelatedTopic(t *testing.T) {
	play(t, single, func(s *site) {
		s.do("topics create big -p 2", "produce -t big -p 0 a b c")
		s.backUp()
		s.expect("topics restore orders=big --groups-only"+fromNightly, 1, "was not restored from", "!altered")
		s.do("groups delete billing", "topics restore orders=copy"+fromNightly, "produce -t copy -p 0 three", "topics clone big later")
		s.expect("topics restore orders=later --groups-only"+fromNightly, 1, "was not restored from", "!altered")
		s.expect("topics restore orders orders=copy --groups-only"+fromNightly, 0, "altered orders-0: 1", "altered copy-0: 1")

		var ahead kadm.Offsets
		ahead.AddOffset("orders", 0, 9, -1)
		must.Succeed(s.t, kadm.NewClient(s.client()).CommitAllOffsets(s.t.Context(), "ahead", ahead))
		s.do("snapshots create nightly --replace", "groups delete ahead")
		s.expect("topics restore orders --groups-only"+fromNightly, 1, "above the end of orders-0")

		s.do("topics delete orders", "topics create orders -p 2", "produce -t orders -p 0 a b c")
		s.expect("topics restore orders --groups-only"+fromNightly, 1, "was not restored from", "!altered")
	})
}

func (s *site) importName() string {
	for _, name := range s.list(testcluster.Data, snapshots.DirName) {
		if strings.HasPrefix(name, "import-") {
			return name
		}
	}
	s.t.Error("there is no import")
	return ""
}

func TestImportIsNoBackupAndItsRemovalStopsTheCommand(t *testing.T) {
	play(t, single, func(s *site) {
		s.backUp()
		s.duringFetch(func() {
			name := s.importName()
			for line, text := range map[string]string{
				"snapshots delete --backed-up ":        "holds the files of a kaas topics restore",
				"topics clone orders copy --snapshot ": "holds the files of a kaas topics restore",
			} {
				if r := s.run(s.t.Context(), line+name); !r.Matches(1, []string{text}) {
					s.t.Errorf("%s: %+v", line, r)
				}
			}
			if r := s.run(s.t.Context(), "snapshots list --sizes"); !r.Matches(0, []string{name, "! 0 B"}) {
				s.t.Errorf("%+v", r)
			}
			s.run(s.t.Context(), "snapshots delete "+name)
			time.Sleep(5 * time.Second)
		})
		s.expect("topics restore orders=copy"+fromNightly, 1, "has expired or was deleted")
		s.expectStored(testcluster.Data, "nightly")
	})
}

func TestImportGivesWayToProducers(t *testing.T) {
	play(t, single, func(s *site) {
		s.backUp()
		server := s.Volume(testcluster.Data).Server
		server.SetLimits(vfs.Limits{Bytes: 32 << 20})
		s.duringFetch(func() {
			time.Sleep(2 * time.Minute)
			root, _ := s.Volume(testcluster.Data).Direct.OpenDir(".")
			defer root.Close()
			usage, _ := s.Volume(testcluster.Data).Direct.Usage()
			if err := vfs.WriteFileAtomic(root, ".other", make([]byte, usage.Free-usage.Total/50)); err != nil {
				s.t.Error(err)
			}
			time.Sleep(5 * time.Second)
		})
		s.expect("topics restore orders=copy"+fromNightly, 1, "a volume was almost full")
		s.expectStored(testcluster.Data, "nightly")
	})
}

func TestTopicThatFollowsAMirrorIsRefused(t *testing.T) {
	properties := filepath.Join(t.TempDir(), "source.properties")
	play(t, single, func(source *site) {
		source.do("produce -t orders one")
		must.Succeed(source.t, os.WriteFile(properties, []byte("bootstrap.servers="+source.Process(1).Address()), 0o600))
		o := testcluster.Options{Brokers: 1, Single: true, Beside: source.Cluster, Settings: []string{"kaas.mirror.allowed.networks=10.1.0.0/24"}}
		s := start(source.t, o, nil)
		s.do("mirror create source --topics orders --source-config " + properties)
		time.Sleep(30 * time.Second)
		s.do("snapshots create nightly")
		s.expect("topics restore orders=copy"+fromNightly, 1, "follows the mirror source", "!fetching")
	})
}

// Each run is interrupted at a later file call of the broker, until one is too late.
func TestInterruptedRestoreLeavesAWholeTopicOrNothing(t *testing.T) {
	play(t, single, func(s *site) {
		s.backUp()
		ctx, cancel := context.WithCancel(s.t.Context())
		s.duringFetch(cancel)
		if r := s.run(ctx, "topics restore orders=copy"+fromNightly); !r.Matches(1, []string{"interrupted; no topic is restored"}) {
			s.t.Fatalf("%+v", r)
		}
		s.expectStored(testcluster.Data, "nightly")
		for calls, finished := int64(1), false; !finished; calls += calls/2 + 1 {
			ctx, cancel := context.WithCancel(s.t.Context())
			var made atomic.Int64
			heal := s.Inject(s.Process(1).Mount(testcluster.Data).Intercept(func(op vfs.Op) error {
				if op.Kind.Mutating() && strings.Contains(op.Path, snapshots.DirName) && made.Add(1) == calls {
					cancel()
				}
				return nil
			}))
			r := s.run(ctx, "topics restore orders=copy"+fromNightly)
			heal()
			cancel()
			if finished = r.Code == 0; !finished && !r.Matches(1, []string{"interrupted"}) {
				s.t.Fatalf("after %d calls: %+v", calls, r)
			}
			s.expectStored(testcluster.Data, "nightly")
			if exists := s.run(s.t.Context(), "topics describe copy").Code == 0; exists || finished {
				s.expectValues("copy", "one two")
				s.do("topics delete copy")
			}
		}
	})
}

func isStaging(op vfs.Op) bool {
	return op.Kind == vfs.OpLink && strings.Contains(op.NewPath, ".clone.")
}

func TestRestoreOutlastsTheController(t *testing.T) {
	var placed atomic.Bool
	for name, match := range map[string]func(vfs.Op) bool{
		"before the import": func(op vfs.Op) bool { return op.Kind == vfs.OpRename && strings.HasPrefix(op.NewName, "import-") },
		"after the import":  func(op vfs.Op) bool { return op.After && strings.HasPrefix(op.NewName, "import-") },
		"in the clone":      isStaging,
		"before the row":    func(op vfs.Op) bool { return op.After && op.Kind == vfs.OpRename && op.Name == "topic" },
		"after the row": func(op vfs.Op) bool {
			placed.CompareAndSwap(false, op.Kind == vfs.OpRename && op.Name == "topic" && op.NewPath == "again")
			return placed.Load() && op.Kind == vfs.OpMkdir && strings.HasPrefix(op.Path, "again/")
		},
		"in the deletion": func(op vfs.Op) bool { return op.Kind == vfs.OpRename && strings.HasPrefix(op.Name, "import-") },
	} {
		t.Run(name, func(t *testing.T) {
			placed.Store(false)
			synctest.Test(t, func(t *testing.T) {
				s := start(t, testcluster.Options{Brokers: 3}, nil)
				s.do("topics create orders -p 6", "produce -t orders -p 0 one two", "groups reset-offsets billing -t orders:0 --to 1", "snapshots create nightly")
				killed := s.killControllerAt(match)
				s.expect("topics restore orders=again --groups"+fromNightly, 0, "again: restored", "group billing:", "!kaas snapshots delete")
				if !killed() {
					t.Error("the controller was not killed")
				}
				s.expectStored(testcluster.Data, "nightly")
				s.expectValues("again", "one two")
				s.expect("consume -t again -g billing -n 1 --from-beginning", 0, "two")
				if ids := s.list(testcluster.Data, "again"); len(ids) != 1 {
					t.Errorf("the topic has the directories %q", ids)
				}
			})
		})
	}
}
