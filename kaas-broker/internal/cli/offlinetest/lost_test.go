package offlinetest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestRestoreOnlyTheClusterDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, testcluster.Options{Brokers: 2, Volumes: []string{"bulk"}})
		s.start()
		s.expect("topics create orders -c kaas.volumes=bulk", 0)
		s.expect("produce -t orders one two", 0)
		s.expect("groups reset-offsets billing -t orders --to 1", 0)
		s.expect("users add ada", 0)
		s.expect("snapshots create nightly", 0)
		s.expect("produce -t orders three", 0)
		s.expect("topics create later", 0)
		s.expect("produce -t later four", 0)
		s.stop()

		const restore = "snapshots restore /data/.kaas-snapshots/nightly --cluster-dir-only --data-dir /data"
		s.expect(restore+" --log-dirs bulk=/bulk", 1, "/data/__cluster is not empty")
		s.empty("/data/__cluster")
		s.expect(restore+" --log-dirs bulk=/bulk --new-cluster-id", 1, "belongs to the cluster")
		s.expect(restore, 1, "needs the volume bulk")
		for range 2 {
			s.expect(restore+" --log-dirs bulk=/bulk", 0, "repeat later deletions and changes: ada", "The snapshot is restored", "!EMPTY")
		}
		s.start()
		s.expect("consume -t orders -g billing --max-messages 2", 0, "two three", "!one")
		s.expect("consume -t later --until-end", 0, "four")
		s.expect("topics describe orders", 0, "kaas.cleanup.paused")
		s.expect("users list", 0, "ada")
	})
}

func TestAnOutdatedDeletionSparesATopicThatWasRestored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, testcluster.Options{Brokers: 1})
		s.start()
		for _, line := range []string{
			"produce -t orders one", "produce -t gone old", "topics delete gone", "snapshots create before",
			"topics delete orders", "snapshots create after",
		} {
			s.expect(line, 0)
		}
		s.stop()
		s.empty("/data", ".kaas-snapshots")
		s.expect("snapshots restore /data/.kaas-snapshots/before --data-dir /data", 0)
		s.start()
		s.expect("produce -t orders two", 0)
		s.stop()

		s.empty("/data/__cluster")
		s.expect("snapshots restore /data/.kaas-snapshots/after --cluster-dir-only --data-dir /data", 0,
			"topic orders: is only on the volumes", "!topic gone")
		s.start()
		time.Sleep(time.Minute)
		s.expect("consume -t orders --until-end", 0, "one two")
	})
}

func TestARestoreListsItsUsers(t *testing.T) {
	inBothModes(t, "", func(t *testing.T, s *site) {
		s.expect("users add bob", 0)
		s.expect("users add ada", 0)
		s.expect("snapshots create nightly", 0)
		s.expect("snapshots restore /data/.kaas-snapshots/nightly --data-dir /other/new", 0, "users are back", ": ada, bob")
	})
}

func TestReplaceALostVolume(t *testing.T) {
	for _, command := range []string{repair, rebuild} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, testcluster.Options{Brokers: 1, Volumes: []string{"bulk", "fast"}})
			s.start()
			for _, volume := range []string{"bulk", "fast"} {
				s.expect(fmt.Sprintf("topics create %s -c kaas.volumes=%[1]s", volume), 0)
				s.expect("produce -t "+volume+" old", 0)
			}
			s.stop()
			s.empty("/bulk")
			line := command + " --log-dirs bulk=/bulk,fast=/fast"
			s.expect(line, 1, "--lost-volume bulk")
			s.expect(line+" --lost-volume default", 2, "needs the name")
			s.expect(line+" --lost-volume blk", 1, "--lost-volume blk: the cluster has no such volume")
			s.expect(line+" --lost-volume bulk --lost-volume=fast", 0, "bulk-0: is on no volume, and starts EMPTY", "warning: partition bulk-0", "!fast-0")
			s.start()
			s.expect("produce -t bulk new", 0)
			s.expect("consume -t bulk --until-end", 0, "new", "!old")
			s.expect("consume -t fast --until-end", 0, "old")
		})
	}
}

func TestALostVolumeMustBeKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, testcluster.Options{Brokers: 1, Volumes: []string{"bulk"}})
		s.start()
		s.expect("snapshots create nightly", 0)
		s.stop()
		s.expect(repair+" --log-dirs bulk=/bulk --lost-volume typo", 1, "--lost-volume typo: the cluster has no such volume")
		s.expect(repair+" --lost-volume bulk --lost-volume typo", 1, "--lost-volume typo")
		s.expect(rebuild, 1, "needs the volume bulk")
		for range 2 {
			s.expect(repair+" --lost-volume bulk", 0, "The volumes agree", "!kaas backups adopt")
		}
		s.expect(rebuild+" --lost-volume bulk", 0, "The volumes agree")
	})
}

func TestAnEmptyPartitionOfAReplacedTopicIsNamedByItsID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, testcluster.Options{Brokers: 1})
		s.start()
		for _, line := range []string{"produce -t re old", "snapshots create nightly", "topics delete re", "produce -t re new"} {
			s.expect(line, 0)
		}
		time.Sleep(time.Minute)
		s.stop()
		s.empty("/data/__cluster")
		const restore = "snapshots restore /data/.kaas-snapshots/nightly --cluster-dir-only --data-dir /data"
		s.expect(restore+" --lost-volume typo", 1, "--lost-volume typo: the cluster has no such volume")
		s.expect(restore, 0, "warning: partition re-0 of the soft-deleted topic with id ", "starts EMPTY", "!partition re-0: is on no volume")
	})
}

func TestARebuildKeepsTheNumberOfCoordinatorPartitions(t *testing.T) {
	for _, test := range []struct {
		single, earlierRelease bool
		want                   string
	}{{true, false, " 3]"}, {false, false, " 15]"}, {false, true, " 15]"}} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, testcluster.Options{Brokers: 1, Single: test.single})
			s.start()
			s.expect("topics create orders", 0)
			s.stop()
			s.empty("/data/__cluster")
			if test.earlierRelease {
				root, err := s.Volume(testcluster.Data).Direct.OpenDir(".")
				must.Succeed(s.t, err)
				defer root.Close()
				must.Succeed(s.t, vfs.WriteFileAtomic(root, ".kaas-assignment", []byte(`{"epoch":0,"generation":2}`)))
			}
			s.expect(rebuild, 0, test.want+": are missing")
			s.start()
			s.expect("groups reset-offsets billing -t orders --to 0", 0)
		})
	}
}
