package damage

import (
	"path"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const defaultBuffer = 32 << 20

// After a kill only the journal has buffered records, and its end must not pass for a torn write.
func TestJournalThatLosesItsEndAfterAKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBufferingBroker(t, newDisk(), true, defaultBuffer)
		p, other := b.create("p"), b.create("other")
		synctest.Wait()
		for range 6 { // fills the first file
			b.produce(p, -1, 1700)
		}
		b.produce(other, -1, 20)
		b.produce(other, -1, 20)
		ends := map[string]int64{"p": p.Offsets().LogEnd, "other": other.Offsets().LogEnd}
		image := b.stop(faultfs.SurviveAll)
		files := find(t, image, storage.JournalDir, ".journal")
		if len(files) != 2 {
			t.Fatalf("the journal has the files %q", files)
		}
		for _, name := range files {
			for position, partition := range entryPositions(t, image, name) {
				for _, zeros := range []int{0, 20 << 10} {
					disk := image.PowerCut(faultfs.SurviveAll)
					rewrite(t, disk, name, func(data []byte) []byte { return append(data[:position], make([]byte, zeros)...) })
					after := newBroker(t, disk, true)
					verified := after.verify(partition)
					if _, err := after.take(partition); !isDamage(err) || len(verified) == 0 || !after.logged("journal is damaged") {
						t.Fatalf("%s ends at %d: the takeover gives %v, and a verification %q", name, position, err, verified)
					}
					if report := after.repair(partition).Repaired(); report.NextOffset < ends[partition] {
						t.Errorf("%s ends at %d: the repair gives %+v", name, position, report)
					}
					must.Succeed(t, after.engine.Close())
				}
			}
		}
	})
}

// entryPositions returns the partition of each entry, by its first and its middle byte.
func entryPositions(t *testing.T, disk vfs.FS, name string) map[int64]string {
	file, err := open(t, disk, path.Dir(name)).Open(path.Base(name))
	must.Succeed(t, err)
	defer file.Close()
	positions := map[int64]string{}
	_, err = journal.Scan(file, func(e journal.Entry, at journal.Extent) error {
		positions[at.Position], positions[at.Position+int64(at.Size)/2] = e.Partition, e.Partition
		return nil
	})
	must.Succeed(t, err)
	return positions
}

// An earlier release sweeps a journal without its lengths file.
func TestOrphanedLengthsFileIsSwept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBufferingBroker(t, newDisk(), true, defaultBuffer)
		p := b.create("p")
		b.create("idle")
		b.produce(p, -1, 20)
		must.Succeed(t, p.Unbind(t.Context()))
		disk := b.stop(faultfs.SurviveAll)
		for _, dir := range find(t, disk, storage.JournalDir, "/") {
			if !strings.HasSuffix(dir, "/open/") {
				remove(t, disk, dir)
			}
		}
		b = newBroker(t, disk, false)
		b.mustTake("idle")
		before := find(t, disk, storage.JournalDir, ".lengths")
		left, err := b.engine.SweepJournals(t.Context(), b.volume, "", func(string) bool { return false })
		if after := find(t, disk, storage.JournalDir, ".lengths"); len(before) != 1 || len(after)+left > 0 || err != nil {
			t.Errorf("the sweep leaves %q of %q, and %d journals: %v", after, before, left, err)
		}
	})
}
