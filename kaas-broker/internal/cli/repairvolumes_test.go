package cli_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func (s *site) repairVolumesLine() string {
	return "repair-volumes --override kaas.storage.reserve.bytes=0 --data-dir " + s.dir
}

func (s *site) remove(paths []string) {
	s.t.Helper()
	for _, path := range paths {
		must.Succeed(s.t, os.RemoveAll(path))
	}
}

func TestAdviceOnLostManifestsKeepsTheRecords(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1)
	s.produce(s.producer, 0, "order", 5, 0)
	s.produce(s.producer, 1, "order", 5, 0)
	s.stop()
	s.remove(s.files("orders/*/*/manifest.*"))
	refusal := s.Expect(s.repairVolumesLine(), 1, "run kaas repair-partition -- orders 0", "run kaas repair-partition -- orders 1")
	if strings.Count(refusal.Stderr, "kaas repair-volumes: partition orders-") != 2 {
		t.Errorf("want one line for each partition:\n%s", refusal.Stderr)
	}
	s.start()
	s.repair("-- orders 0")
	s.repair("-- orders 1")
	s.stop()
	s.Expect(s.repairVolumesLine(), 0, "The volumes agree")
	s.start()
	for partition := range int32(2) {
		if values := s.read(partition); len(values) != len(s.acknowledged[partition]) {
			t.Errorf("partition %d has %v", partition, values)
		}
	}
}

func TestAdviceOnALostClusterDirectory(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1)
	s.produce(s.producer, 0, "order", 5, 0)
	id := strings.Fields(s.Await("status", 0).Stdout)[1]
	s.stop()
	must.Succeed(s.t, os.RemoveAll(filepath.Join(s.dir, "__cluster")))

	s.Expect(s.repairVolumesLine()+" --rebuild-assignment", 1, "run kaas repair-volumes --rebuild-cluster-dir")
	s.Expect(s.repairVolumesLine()+" --rebuild-cluster-dir", 0, "cluster id "+id, "warning: users and ACLs: are LOST",
		"WARNING: the cluster directory is now "+filepath.Join(s.dir, "__cluster"),
		"coordinator partitions [0 1 2 3]", "topic orders: retention and compaction are OFF")
	s.start()
	if values := s.read(0); len(values) != len(s.acknowledged[0]) {
		t.Errorf("the partition has %v", values)
	}
}

func TestRebuildOfAWrongClusterDirectory(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1)
	s.stop()
	rebuild, other := s.repairVolumesLine()+" --rebuild-cluster-dir --cluster-dir ", t.TempDir()
	s.Expect(rebuild+filepath.Join(other, "typo"), 1, "does not exist", "create it as an empty directory")

	must.Succeed(s.t, os.WriteFile(filepath.Join(other, ".kaas-volume.json"), []byte(`{"version":1,"clusterId":"other","volumeId":"default"}`), 0o600))
	must.Succeed(s.t, os.Mkdir(filepath.Join(other, "__cluster"), 0o700))
	for _, dir := range []string{other, filepath.Join(other, "__cluster")} {
		s.Expect(rebuild+dir, 1, "belongs to the cluster other")
		if _, err := os.Stat(filepath.Join(dir, "cluster.json")); err == nil {
			t.Errorf("%s has got this cluster's id", dir)
		}
	}
}

func TestRestoredCopyNamesNoBrokerOfTheOriginal(t *testing.T) {
	testtier.Change(t)
	s, restored := newSite(t, 2), t.TempDir()
	snapshot := strings.TrimSpace(s.Await("snapshots create nightly --replace", 0).Stdout)
	s.Expect("snapshots restore "+snapshot+" --override kaas.storage.reserve.bytes=0 --new-cluster-id --data-dir "+restored, 0)
	root, err := stores.Opener(nil).Dir(restored, "__cluster")
	must.Succeed(s.t, err)
	defer root.Close()
	a, err := assignment.Read(root)
	must.Succeed(s.t, err)
	if len(a.Brokers) == 0 || slices.ContainsFunc(a.Brokers, func(b assignment.Broker) bool { return b.State != assignment.Fenced }) {
		t.Errorf("want only fenced brokers, got %+v", a.Brokers)
	}
}

func TestRepairNamesAMissingFileOnce(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1)
	s.produce(s.producer, 0, "order", 5, 0)
	s.stop()
	s.remove(s.files(segments))
	s.start()
	if report := s.Expect("repair-partition orders 0", 0).Stdout; strings.Count(report, "the file is missing") != 1 {
		t.Errorf("want the file once:\n%s", report)
	}
}
