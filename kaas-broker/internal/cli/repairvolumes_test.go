package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

func (s *site) repairVolumesLine() string {
	return "repair-volumes --override kaas.storage.reserve.bytes=0 --data-dir " + s.dir
}

func (s *site) remove(paths []string) {
	s.t.Helper()
	for _, path := range paths {
		s.must(os.RemoveAll(path))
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
	s.must(os.RemoveAll(filepath.Join(s.dir, "__cluster")))

	s.Expect(s.repairVolumesLine()+" --rebuild-assignment", 1, "run kaas repair-volumes --rebuild-cluster-dir")
	s.Expect(s.repairVolumesLine()+" --rebuild-cluster-dir", 0, "cluster id "+id, "users and ACLs: are LOST",
		"coordinator partitions [0 1 2 3]", "topic orders: retention and compaction are OFF")
	s.start()
	if values := s.read(0); len(values) != len(s.acknowledged[0]) {
		t.Errorf("the partition has %v", values)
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
