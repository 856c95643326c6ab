package integration_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func (d *drill) startDelayed(volume vfs.FS) *drilled {
	return d.start(volume, d.store, "--override", "kaas.remote.delete.delay.ms=5400000")
}

func TestBackupOutlivesTheDeletionOfRemoteRecords(t *testing.T) {
	testtier.Change(t)
	runDrill(t, func(d *drill) {
		volume := faultfs.NewCrash(0)
		b := d.startDelayed(volume)
		for _, topic := range []string{"deleted", "trimmed"} {
			b.create(topic, 1)
			b.tier(topic, 0, "a")
		}
		backup := volume.PowerCut(faultfs.SurviveAll)
		b.deleteRecords("trimmed", 1)
		b.tier("trimmed", 0, "b")
		b.create("later", 1)
		b.tier("later", 0, "l")
		b.delete("later")
		b.delete("deleted")
		before := d.segments()
		time.Sleep(65 * time.Minute)
		b.stop()
		d.expect("the store", d.segments(), before)

		adopted := backup.PowerCut(faultfs.SurviveAll)
		d.mustRepair(adopted, repair.Adopt, "topic later: with id")
		b = d.startDelayed(adopted)
		d.expect("after an adoption", b.read("deleted", "trimmed"), []string{"deleted-0@0 a", "trimmed-0@0 a"})
		b.stop()

		d.mustRepair(backup, repair.Recover, "topic later: may have been deleted")
		b = d.startDelayed(backup)
		d.expect("after a recovery", b.read("deleted", "later", "trimmed"), []string{"deleted-0@0 a", "later-0@0 l", "trimmed-0@1 b"})
		b.stop()

		d.mustRepair(volume, repair.Recover, "topic deleted: with id", "DELETED after kaas.remote.delete.delay.ms")
		d.startDelayed(volume)
		d.expect("the store before the delay has passed", d.segments(), before)
		time.Sleep(25 * time.Minute)
		d.expect("the store after it", d.segments(), before[len(before)-1:])
	})
}

func TestRepairAdvisesNoDeletionOfReadableRecords(t *testing.T) {
	for want, lost := range map[string][]int{
		"delete-records --before 2": {0, 1, 2, 3},
		"kaas groups reset-offsets": {1},
	} {
		runDrill(t, func(d *drill) {
			backup := d.backedUp(func(*drilled) {})
			segments := d.segments()
			for _, i := range lost {
				must.Succeed(d.T, d.store.Delete(d.Context(), segments[i]))
			}
			report, _ := d.repair(backup, d.store, repair.Adopt)
			if !strings.Contains(report, want) || strings.Count(report, "delete-records") > strings.Count(want, "delete-records") {
				d.Errorf("want %q:\n%s", want, report)
			}
		})
	}
}

// A drill does not own the store, so it cannot upload the records again.
func TestDrillServesLocalRecordsWhoseObjectsAreGone(t *testing.T) {
	runDrill(t, func(d *drill) {
		volume := faultfs.NewCrash(0)
		b := d.start(volume, d.store)
		must.Succeed(d.T, b.broker.CreateTopic(d.Context(), "t", 1, map[string]string{"remote.storage.enable": "true", "segment.ms": "1000"}))
		b.write("t", 0, "a")
		time.Sleep(3 * time.Minute)
		b.stop()
		must.Succeed(d.T, d.store.Delete(d.Context(), d.segments()[0]))

		d.mustRepair(volume, repair.Release)
		b = d.start(volume, d.store)
		time.Sleep(3 * time.Minute)
		d.expect("the records", b.read("t"), []string{"t-0@0 a"})
		problems, _ := b.broker.ClusterProblems(d.Context())
		for _, p := range problems {
			if p.Topic == "t" && strings.Contains(p.Message, "tiered storage fails") {
				d.Errorf("problem: %s", p.Message)
			}
		}
	})
}
