package sequence

import (
	"path"
	"slices"
	"strings"
	"sync"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// damage leaves out the undetectable losses of docs/concepts/guarantees.md.
func (w *world) damage() {
	kind := w.random.IntN(8)
	if w.config.Remote.Enabled && w.oneIn(3) {
		kind = 2
	}
	w.stop(kind != 0)
	logs := w.files(".log")
	w.Log(logs)
	switch kind {
	case 0, 1:
		w.spoil(w.some(logs)...)
	case 2:
		w.loseDirectory()
	case 3:
		w.remove(w.manifest())
		if len(logs) > 2 && !w.config.Compact {
			w.remove(w.some(logs[1 : len(logs)-1])...)
		}
	case 4:
		w.remove(logs[max(len(logs)-2, 0):]...)
	case 5:
		for _, log := range w.some(logs) {
			other := func(name string) bool { return strings.TrimSuffix(name, path.Ext(name))+".log" != log }
			w.remove(slices.DeleteFunc(w.files(""), other)...)
		}
	default:
		w.remove(w.some(logs)...)
	}
	if w.oneIn(2) {
		w.remove(w.some(w.files(".txnindex"))...)
	}
}

// some draws up to three names.
func (w *world) some(names []string) []string {
	names = slices.Clone(names)
	w.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names[:min(w.random.IntN(4), len(names))]
}

func (w *world) remove(names ...string) {
	w.Log("remove", names)
	for _, name := range names {
		must.Succeed(w.T, w.dir().Remove(name))
	}
	must.Succeed(w.T, w.dir().Sync())
}

func (w *world) loseDirectory() {
	w.remove(w.files("")...)
	claims, err := w.dir().List()
	must.Succeed(w.T, err)
	for _, claim := range claims {
		must.Succeed(w.T, w.dir().Rmdir(claim.Name))
	}
	must.Succeed(w.T, w.dir().Sync())
}

// spoil overwrites a part of one batch in each file.
func (w *world) spoil(names ...string) {
	for _, name := range names {
		data := w.read(name)
		var batches []batch.Batch
		for b, rest, err := batch.Next(data); err == nil; b, rest, err = batch.Next(rest) {
			batches = append(batches, b)
		}
		if len(batches) > 0 {
			b := batches[w.random.IntN(len(batches))]
			w.Logf("spoil offset %d", b.BaseOffset())
			copy(b[len(b)-7:], "spoiled")
			must.Succeed(w.T, vfs.WriteFileAtomic(w.dir(), name, data))
		}
	}
}

// interrupt runs a command, and goes back to what a power cut during it would have left.
func (w *world) interrupt(command func()) {
	var mutex sync.Mutex
	var image *faultfs.Crash
	disk, syncs, survives := w.disk, w.random.IntN(24), faultfs.SurviveSeeded(w.random.Uint64())
	w.boot(faultfs.NewFault(disk, func(op vfs.Op) error {
		mutex.Lock()
		defer mutex.Unlock()
		if !op.After && (op.Kind == vfs.OpSync || op.Kind == vfs.OpSyncDir) {
			if syncs--; syncs == -1 {
				image = disk.PowerCut(survives)
			}
		}
		return nil
	}))
	command()
	synctest.Wait()
	mutex.Lock()
	if w.disk = image; image == nil {
		w.disk = disk.PowerCut(survives)
	}
	mutex.Unlock()
	w.boot(w.disk)
	w.Log("power cut", w.files(".log"))
}

// repairPartition is kaas repair-partition, and what its report advises.
func (w *world) repairPartition(interrupted bool) {
	var report *storage.Repair
	command := func() {
		w.take(true)
		// The report of an interrupted repair counts only if that repair has taken effect.
		if latest := w.log.Repaired(); report == nil || len(latest.Findings) > 0 {
			report = latest
		}
		w.Logf("repair-partition: %+v", *w.log.Repaired())
	}
	if interrupted {
		w.interrupt(command)
	}
	command()
	for _, lost := range report.Lost {
		w.ledger.reportLost(lost.First, lost.Last)
	}
	if report.EndUnknown {
		read, _ := w.consume(false, 1<<20)
		last := int64(-1)
		for offset, value := range read {
			if w.ledger.expected[offset].record == w.ledger.written[value] {
				last = max(last, offset)
			}
		}
		w.ledger.reportLost(last+1, endless)
	}
	if w.log.Mirror().Sealed {
		w.promote()
	}
	for _, a := range report.Aborted {
		if w.ledger.reportAborted(a.ProducerID, a.FirstOffset, a.LastOffset); w.producers[a.ProducerID].open != nil {
			w.fence(a.ProducerID)
		}
	}
}

func (w *world) requireSound() {
	w.Helper()
	plan, err := w.engine.PlanRepair(w.Context(), w.dir(), w.options(false))
	if must.Succeed(w.T, err); len(plan.Findings) > 0 {
		w.Fatalf("another repair finds %+v", *plan)
	}
}
