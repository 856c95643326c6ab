package enginetest_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// A wide request makes these calls for each of its partitions.
func TestCallsOfADeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newJournalBroker(t, newJournalServer(), "a", storage.Options{})
		p := b.take("p0")
		synctest.Wait() // the removal of garbage closes the directory
		appendDurable(t, p, records(t, "r", 5, 1))
		synctest.Wait()
		deleteBelow := func(offset, want int64) string {
			return b.tally(func() {
				if start, err := p.DeleteRecords(t.Context(), offset); err != nil || start != want {
					t.Errorf("the log start is %d instead of %d: %v", start, want, err)
				}
			})
		}
		expectCalls(t, "with a tail", deleteBelow(1, 1),
			"1 rename, 2 create, 1 list, 2 sync directory, 1 check, 2 write, 2 sync, 2 close")
		expectCalls(t, "without a tail", deleteBelow(2, 2), "1 rename, 1 create, 1 sync directory, 1 check, 1 write, 1 sync, 1 close")
		expectCalls(t, "without an effect", deleteBelow(1, 2), "")
		p.Abandon()
		expectError(t, errorOf(p.DeleteRecords(t.Context(), 1)), storage.ErrClosed)
	})
}

func TestCallsOfASearchByTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newJournalBroker(t, newJournalServer(), "a", storage.Options{})
		p := b.take("p0")
		synctest.Wait() // the removal of garbage closes the directory
		appendDurable(t, p, stamped(t, 50, 60))
		appendDurable(t, p, stamped(t, 70, 80))
		synctest.Wait()
		search := func(ms, want int64) string {
			return b.tally(func() {
				if found := lookUp(t, p, ms); found.Offset != want {
					t.Errorf("the time %d is at %d instead of %d", ms, found.Offset, want)
				}
			})
		}
		expectCalls(t, "within a small log", search(75, 3), "1 read")
		expectCalls(t, "after the last record", search(81, -1), "")
		expectCalls(t, "the same record again", search(80, 3), "")
		expectCalls(t, "an earlier record", search(70, 2), "1 read")
		expectCalls(t, "a later record", search(71, 3), "1 read")
	})
}

func TestRepeatedSearchByTimeFollowsTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := openLog(t, vfs.NewMem(0), storage.WithConfig(storage.Config{SegmentBytes: 100, Compact: true}))
		defer log.Close(t.Context())
		mustAppend(t, log, keyValue("a", 0), keyValue("b", 1))
		for _, key := range []string{"b", "c", "d"} {
			mustAppend(t, log, keyValue(key, 2))
		}
		p := log.Partition()
		expect := func(what string, limit, want int64) {
			if found, err := p.OffsetForTimestamp(t.Context(), 1, limit); err != nil || found.Offset != want {
				t.Errorf("%s: found %+v instead of offset %d: %v", what, found, want, err)
			}
		}
		expect("at first", 5, 0)
		expect("with a lower limit", 0, -1)
		must.Succeed(t, log.Trim(t.Context(), 1))
		expect("after a deletion", 5, 1)
		must.Succeed(t, p.Compact(t.Context()))
		expect("after a compaction", 5, 2)
	})
}

func TestCallsOfAVerification(t *testing.T) {
	for name, c := range map[string]struct {
		valueBytes int
		calls      string
	}{
		"small files":     {10, "3 open, 2 list, 3 read, 3 size, 3 close"},
		"a large segment": {20 << 10, "6 open, 2 list, 7 read, 6 size, 6 close"},
	} {
		inBubble(t, name, func(t *testing.T) {
			server := fileserver.New(fileserver.Policy{OldPage: func() bool { return false }}) // has a vfs.Cache
			b := newJournalBroker(t, server, "a", storage.Options{})
			p := b.take("p0")
			synctest.Wait() // the removal of garbage closes the directory
			appendDurable(t, p, records(t, strings.Repeat("x", c.valueBytes), 1, 1))
			must.Succeed(t, p.Handover(t.Context()))
			advance(time.Minute)
			dir := b.open("p0")
			expectCalls(t, name, b.tally(func() {
				inspection, err := logtool.Inspect(logtool.ReadOnce(dir))
				must.Succeed(t, err)
				must.Succeed(t, inspection.Verify(func(f storage.Finding) { t.Errorf("found %+v", f) }))
			}), c.calls)
		})
	}
}
