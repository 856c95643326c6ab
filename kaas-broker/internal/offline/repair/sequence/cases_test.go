package sequence

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
)

// script plays a fixed sequence with one batch in each segment.
func script(t *testing.T, name string, k kind, play func(*world)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, rand.New(rand.NewPCG(1, 1)), k, 14)
			play(w)
			w.check()
			w.finish()
		})
	})
}

func (w *world) expectCommitted(want int) {
	w.Helper()
	for range 2 {
		if read, _ := w.consume(true, 1<<20); len(read) != want {
			w.Fatalf("a read_committed consumer gets %d records, want %d", len(read), want)
		}
	}
}

func TestAbortAcrossSegmentsStaysAborted(t *testing.T) {
	for name, lastLost := range map[string]int{"two segments": 2, "a segment and a later index": 1} {
		script(t, name, kind{}, func(w *world) {
			w.produce(0, 1)
			w.produce(0, 1)
			w.end(0, false)
			w.produce(plain, 1)
			w.stop(true)
			w.remove(slices.Concat(w.files(".log")[1:lastLost+1], w.files(".txnindex"))...)
			w.repairPartition(false)
			w.expectCommitted(1)
		})
	}
}

func TestLastObjectEndsInsideAnAbortedTransaction(t *testing.T) {
	for name, lose := range map[string]func(*world){
		"lost volume": func(w *world) { w.restore(false, repair.Recover) },
		"lost directory": func(w *world) {
			w.stop(true)
			w.loseDirectory()
			w.repairPartition(false)
		},
	} {
		script(t, name, kind{tiered: true}, func(w *world) {
			w.produce(0, 1)
			w.produce(1, 1) // holds the upload back
			w.end(0, false)
			w.tier(w.config)
			lose(w)
			w.produce(0, 20)
			w.end(0, true)
			w.tier(w.config)
			w.expectCommitted(20)
		})
	}
}

func TestSecondRepairKeepsCommits(t *testing.T) {
	for _, name := range []string{"sound log", "lost manifest"} {
		script(t, name, kind{}, func(w *world) {
			w.produce(0, 1)
			w.produce(1, 1)
			w.end(1, true) // its offset is the only one for two open transactions
			w.end(0, true)
			w.end(1, false)
			w.produce(plain, 1)
			w.stop(true)
			w.remove(w.files(".log")[2])
			w.repairPartition(false)
			if w.stop(true); name == "lost manifest" {
				w.remove(w.manifest())
			}
			w.repairPartition(false)
			w.expectCommitted(3)
		})
	}
}

func TestRecoveryAfterAnAdoptionWithAnOpenTransaction(t *testing.T) {
	for name, later := range map[string]int{"later records": 99, "only the marker is later": 0} {
		script(t, name, kind{tiered: true}, func(w *world) {
			w.produce(0, 1)
			if w.takeBackup(); later > 0 {
				w.produce(0, later)
			}
			w.end(0, true)
			w.tier(w.config)
			w.restore(false, repair.Adopt, repair.Recover)
			w.expectCommitted(1 + later)
			if saved := w.files(".saved"); len(saved) > 0 {
				w.Errorf("the store has all records of %q", saved)
			}
		})
	}
}

func TestRecoverySavesWhatOnlyTheBackupHas(t *testing.T) {
	for name, pass := range map[string]func(*world){
		"tiering off and on": (*world).switchTieringOffAndOn,
		"retention.bytes": func(w *world) {
			c := w.config
			c.RetentionBytes = 1
			w.tier(c)
		},
	} {
		script(t, name, kind{tiered: true}, func(w *world) {
			upload := func() {
				w.produce(plain, 1)
				w.tier(w.config)
			}
			w.produce(plain, 1)
			w.takeBackup()
			only := bytes.TrimRight(w.read(w.files(".log")[0]), "\x00")
			upload()
			upload()
			pass(w)
			upload()
			w.restore(true, repair.Recover)
			w.expectCommitted(2)
			if saved := w.files(".saved"); len(saved) == 0 || !bytes.HasPrefix(w.read(saved[0]), only) {
				w.Errorf("the backup's record is not in %q", saved)
			}
		})
	}
}
