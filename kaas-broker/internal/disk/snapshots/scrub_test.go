package snapshots_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// manySegments has three partitions with 40 segments each, of 1,000 to 1,039 bytes.
func manySegments() *snapshots.Snapshot {
	s := &snapshots.Snapshot{Inventory: snapshots.Inventory{Volumes: []snapshots.Volume{{Name: "default"}}}}
	for index := range int32(3) {
		p := snapshots.Partition{Topic: "orders", TopicID: uuid.UUID{1}, Index: index}
		for i := range 40 {
			p.Files = append(p.Files, snapshots.File{Name: fmt.Sprintf("%020d.00000001.log", i), Size: int64(1000 + i)})
		}
		s.Partitions = append(s.Partitions, snapshots.Located{Partition: p, Volume: "default"})
	}
	return s
}

func TestTenSharesOfTenPercentReadEverySegment(t *testing.T) {
	roots := rootsOn(t, vfs.NewMem(0))
	must.Succeed(t, roots.Prepare("id"))
	for name, test := range map[string]struct {
		live     map[string]vfs.Dir
		interval time.Duration
	}{
		"hourly on the live volume": {map[string]vfs.Dir{"default": roots[0].Dir}, time.Hour},
		"daily on a copy":           {nil, 24 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			read, now := make(map[string]bool), time.Date(2026, 1, 3, 0, 0, 0, 0, time.UTC)
			for run := range 10 {
				s := manySegments()
				scrub := s.PlanScrub(0.1, test.live, now.Add(time.Duration(run)*test.interval))
				if share := float64(snapshots.SizeOf(scrub.Segments)) / float64(snapshots.SizeOf(s.Segments())); share < 0.1 || share > 0.12 {
					t.Errorf("run %d reads %.3f", run, share)
				}
				for _, segment := range scrub.Segments {
					read[segment.Partition.String()+segment.Name] = true
				}
				must.Succeed(t, scrub.Finish(nil))
			}
			if len(read) != 120 {
				t.Errorf("read %d of 120 segments", len(read))
			}
		})
	}
}

func TestVerifyKeepsToItsRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		roots := rootsOn(t, disk)[:1]
		inventory := snapshots.Inventory{Name: "nightly", ID: "id", ClusterID: "cluster"}
		must.Succeed(t, roots.Prepare(inventory.ID))
		log, err := storage.OpenLog(t.Context(), disk, "log")
		must.Succeed(t, err)
		defer log.Close(t.Context())
		for range 10 {
			_, err := log.Append(t.Context(), storage.Record{Value: make([]byte, 100_000)})
			must.Succeed(t, err)
		}
		p := snapshots.Partition{Topic: "orders", TopicID: uuid.UUID{1}}
		path := "default/.kaas-snapshots/.attempt.id/orders/" + p.TopicID.String() + "/0.epoch-0"
		must.Succeed(t, log.Snapshot(t.Context(), path))
		dir := openDir(t, disk, path)
		entries, err := dir.List()
		must.Succeed(t, err)
		for _, entry := range entries {
			file, err := dir.Stat(entry.Name)
			must.Succeed(t, err)
			p.Files = append(p.Files, snapshots.File{Name: entry.Name, Size: file.Size})
		}
		a, err := snapshots.OpenAttempt(roots[0].Dir, inventory.ID)
		must.Succeed(t, err)
		defer a.Close()
		part, err := a.WritePart(1, []snapshots.Partition{p})
		must.Succeed(t, err)
		inventory.Volumes = []snapshots.Volume{{Name: "default", Parts: []snapshots.File{part}}}
		must.Succeed(t, roots.Publish(inventory, false))
		s, err := snapshots.Open([]vfs.Dir{openDir(t, disk, "default/.kaas-snapshots/nightly")})
		must.Succeed(t, err)

		began, meter := time.Now(), &snapshots.Meter{BytesPerSecond: 100_000}
		findings, err := s.Verify(t.Context(), s.Segments(), meter)
		bytes, partitions := meter.Progress()
		if took := time.Since(began).Round(time.Second); err != nil || len(findings) > 0 || took != 10*time.Second {
			t.Errorf("found %v after %v: %v", findings, took, err)
		}
		if bytes != snapshots.SizeOf(s.Segments()) || partitions != 1 {
			t.Errorf("counted %d bytes and %d partitions", bytes, partitions)
		}
	})
}
