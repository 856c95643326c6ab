package journaled

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// directed plays a scenario that begins with broker a leading every partition. The epilogue then
// loses a's page cache and looks for lost records.
func directed(t *testing.T, s setup, scenario func(w *world, a *broker)) counts {
	t.Helper()
	return play(t, t.Name(), s, func(w *world) {
		a := w.broker("a")
		w.do(a, each(func(number int) step { return required(take(number)) })...)
		scenario(w, a)
	})
}

// largeFiles never rolls a segment or a journal file.
func largeFiles() setup {
	s := defaultSetup()
	s.options.Journal.FileBytes, s.options.Journal.MaxGroupBytes = 0, 300
	for i := range s.configs {
		s.configs[i].SegmentBytes = 1 << 20
	}
	return s
}

// acked produces, and requires the acknowledgement.
func acked(number int) step { return required(produce(number)) }

// calls matches a broker's calls of a kind whose path contains a text.
func calls(b *broker, kind vfs.OpKind, text string) func(*call) bool {
	return func(c *call) bool {
		return c.broker == b && c.op.Kind == kind && strings.Contains(c.op.Path+"/"+c.op.Name, text)
	}
}

// runUntil starts steps, and holds the broker at the first matching call.
func (w *world) runUntil(matches func(*call) bool, b *broker, steps ...step) *hold {
	h := w.hold(matches)
	w.do(b, steps...)
	w.expect(h.reached, "%s does not reach the call that the test waits for", b.name)
	return h
}

// resume lets held calls go on.
func (w *world) resume(h *hold) {
	w.release(h)
	w.drain()
}

func (w *world) watermark(b *broker, number int) int64 {
	if l := b.lead(number); l != nil {
		return l.partition.Offsets().HighWatermark
	}
	return -1
}

func (w *world) journalWrites() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.counts.journalWrites
}

// withDir opens a directory of the first volume outside of the schedule.
func (w *world) withDir(name string, use func(vfs.Dir) error) {
	dir, err := w.direct(firstVolume).OpenDir(path.Join(w.root, name))
	if err == nil {
		defer dir.Close()
		err = use(dir)
	}
	w.expect(err == nil, "%s: %v", name, err)
}

// storedJournal is a journal as the file server has it.
type storedJournal struct {
	journal.Info

	open  bool
	files []string
	bytes int64
}

// journalsOf returns a broker's journals on the first volume.
func (w *world) journalsOf(b *broker) (found []storedJournal) {
	var all []journal.Info
	w.withDir(storage.JournalDir, func(parent vfs.Dir) (err error) {
		all, err = journal.List(parent)
		return err
	})
	for _, info := range slices.DeleteFunc(all, func(info journal.Info) bool { return info.Owner != b.name }) {
		j := storedJournal{Info: info}
		w.withDir(path.Join(storage.JournalDir, info.Name), func(dir vfs.Dir) (err error) {
			j.files, j.open, err = journal.Files(dir)
			for _, name := range j.files {
				entry, err := dir.Stat(name)
				if err != nil {
					return err
				}
				j.bytes += entry.Size
			}
			return err
		})
		found = append(found, j)
	}
	return found
}

// journalOf returns a broker's only journal.
func (w *world) journalOf(b *broker) storedJournal {
	all := w.journalsOf(b)
	if len(all) != 1 {
		w.failf("%s has the journals %+v, want one", b.name, all)
		return storedJournal{}
	}
	return all[0]
}

// damage overwrites the first bytes of a file.
func (w *world) damage(dir, name string) {
	w.damaged = true
	w.withDir(dir, func(dir vfs.Dir) error {
		file, err := dir.OpenWrite(name)
		if err != nil {
			return err
		}
		defer file.Close()
		if _, err := file.WriteAt([]byte("damaged"), 0); err != nil {
			return err
		}
		return file.Sync()
	})
}

// nearFloor is free space at which appends are still accepted, and the journal must be emptied.
const nearFloor = 600 << 10

// forgetPromises starts a new ledger for a partition that the test has damaged or created again.
func (w *world) forgetPromises(number int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ledgers[number] = &ledger{number: number, promised: map[int64]record{}}
}
