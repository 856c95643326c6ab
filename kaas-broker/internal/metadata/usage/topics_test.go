package usage_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// expectDeleted waits for the purges, and looks at the soft-deleted topics as expect does.
func (s *site) expectDeleted(texts ...string) {
	s.t.Helper()
	time.Sleep(15 * time.Second)
	s.expect("topics list --deleted", 0, texts...)
}

func TestTeamLosesItsOldestSoftDeletedTopics(t *testing.T) {
	inBothModes(t, func(s *site) {
		for _, name := range []string{"billing.old", "shop.z-first", "shop.a-second"} {
			s.fill(name, 300*kib)
			s.do("topics delete " + name) // before a heartbeat has its size
			time.Sleep(time.Second)
		}
		s.fill("shop.live", 300*kib)
		s.setLimit("shop", 10*kib)
		s.expectDeleted("shop.z-first", "shop.a-second")
		s.expectFull("shop.live", true)

		s.do("topics restore shop.a-second") // it counts either way
		s.expectFull("shop.a-second", true)
		s.do("topics delete shop.a-second")
		s.setLimit("shop", mib)
		s.expectFull("shop.live", false)
		must.Succeed(s.t, s.write("shop.live", 0, 200*kib))
		s.expectDeleted("!shop.z-first", "shop.a-second", "billing.old")
		s.expectFull("shop.live", false)
	})
}

// The controller learns of a write only with the next heartbeat, so each round has another phase.
func TestLoweredLimitWaitsForCurrentSizes(t *testing.T) {
	play(t, three, func(s *site) {
		s.fill("shop.old", 300*kib)
		s.do("topics delete shop.old", "topics create shop.live -p 3")
		for round := range 10 {
			s.setLimit("shop", 2*mib)
			time.Sleep(heartbeats + 100*time.Millisecond)
			for partition := range int32(3) {
				must.Succeed(s.t, s.write("shop.live", partition, 20*kib))
			}
			s.setLimit("shop", int64(round*60+50)*kib)
			time.Sleep(heartbeats)
		}
		s.expectDeleted("shop.old")
	})
}

func TestDeletionFreesAFullTeam(t *testing.T) {
	inBothModes(t, func(s *site) {
		s.overfill()
		s.do("topics delete shop.big")
		s.expectFull("shop.orders", false)
	})
}

func TestSoftDeletedPartitionsAreLimited(t *testing.T) {
	play(t, single, func(s *site) {
		s.setLimits("shop", 0, 6)
		s.do("topics create shop.live -p 2")
		for _, name := range []string{"shop.z-first", "shop.b", "shop.c"} {
			s.do("topics create -p 3 "+name, "topics delete "+name)
			time.Sleep(time.Second)
		}
		s.expectDeleted("!shop.z-first", "shop.b", "shop.c")
		s.setLimits("shop", 0, 1)
		s.expectDeleted("shop.b", "shop.c")
	})
}

func TestClonesAndRestoresCountAndAreRefused(t *testing.T) {
	inBothModes(t, func(s *site) {
		const full, fromNightly = "team shop has reached its limit", " --from /data/.kaas-snapshots/nightly"
		s.fill("shop.orders", 400*kib)
		s.do("snapshots create nightly", "topics clone shop.orders shop.one")
		s.expectFull("shop.orders", false) // the snapshot does not count
		s.do("topics restore shop.orders=shop.two" + fromNightly)
		s.expectFull("shop.orders", true)
		s.expect("topics clone shop.orders shop.three", 1, full)
		s.expect("topics clone shop.orders shop.three --snapshot nightly", 1, full)
		s.expect("topics restore shop.orders=shop.three"+fromNightly, 1, full, "!fetching")
		s.do("topics clone shop.orders billing.copy", "snapshots create second")
		s.expect("topics list", 0, "!shop.three")
	})
}

func TestMirrorCountsAndIsNotStopped(t *testing.T) {
	play(t, single, func(source *site) {
		source.removeTeam("shop")
		source.fill("shop.orders", 600*kib)
		must.Succeed(source.t, source.write("shop.orders", 0, 600*kib))
		s := start(source.t, testcluster.Options{Brokers: 1, Beside: source.Cluster, Settings: []string{"kaas.mirror.allowed.networks=10.0.0.0/8"}})
		file := filepath.Join(source.t.TempDir(), "old.properties")
		must.Succeed(s.t, os.WriteFile(file, []byte("bootstrap.servers="+source.Process(1).Address()), 0o600))
		s.do("mirror create old --source-config " + file)
		time.Sleep(15 * time.Second)
		if !s.lists(declare.TeamFull) {
			s.t.Fatalf("the mirror does not count: %+v", s.Problems())
		}
		source.do("produce -t shop.orders later")
		s.expect("consume -t shop.orders -p 0 --offset 2 -n 1", 0, "later")
		s.do("mirror promote old --all")
		s.expectFull("shop.orders", true)
	})
}

func TestRemoteBytesDoNotCountAndAreNotPurged(t *testing.T) {
	o := single
	o.Settings = []string{"kaas.remote.storage.url=test://store", "remote.log.manager.task.interval.ms=1000"}
	o.Adjust = func(_ *testcluster.Process, o *broker.Options) {
		o.OpenRemoteStore = func(context.Context, string) (remote.Store, error) { return remote.NewFS(vfs.NewMem(64 * mib)), nil }
	}
	play(t, o, func(s *site) {
		s.fill("shop.tiered", 600*kib, "remote.storage.enable=true", "segment.bytes=1048576")
		must.Succeed(s.t, s.write("shop.tiered", 0, 600*kib))
		s.expectFull("shop.tiered", true)
		s.do("topics alter shop.tiered -c local.retention.bytes=0")
		time.Sleep(time.Minute)
		s.expectFull("shop.tiered", false)

		must.Succeed(s.t, s.write("shop.tiered", 0, 10*kib))
		s.do("topics delete shop.tiered", "topics create shop.live")
		s.setLimit("shop", 5*kib)
		s.expectDeleted("shop.tiered")
		s.expectFull("shop.live", true)
	})
}
