package enginetest_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// A crash of the file server can lose the unsynced segment of a leader that stays alive. An idle
// partition makes no sync that would report it, so a failed read has to.
func TestFailedReadOfJournaledRecordsEndsTheLeadership(t *testing.T) {
	readers := map[string]func(*testing.T, *storage.Partition) error{
		"fetch": func(_ *testing.T, p *storage.Partition) error {
			_, err := p.Read(0, storage.ReadOptions{MaxBytes: 1 << 20})
			return err
		},
		"search by time": func(t *testing.T, p *storage.Partition) error {
			_, err := p.OffsetForTimestamp(t.Context(), 0, 2)
			return err
		},
	}
	for name, read := range readers {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := fileserver.New(fileserver.Policy{})
				b := newJournalBroker(t, server, "a", alwaysJournaled)
				p := b.take("p")
				appendDurable(t, p, records(t, "p", 2, 1))
				server.Crash(func(fileserver.Change) bool { return false })

				if read(t, p) == nil {
					t.Fatal("the crash has not lost the segment")
				}
				synctest.Wait()
				if p.Err() == nil {
					t.Fatal("the leader goes on without its records")
				}
				if got, want := readAll(t, b.take("p"), 0), []string{"p-0", "p-1"}; !slices.Equal(got, want) {
					t.Errorf("the new leader has %q, want %q", got, want)
				}
			})
		})
	}
}
