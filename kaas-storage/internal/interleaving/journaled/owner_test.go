package journaled

import (
	"errors"
	"slices"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestAcknowledgedRecordsSurviveABlackout(t *testing.T) {
	reached := directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, append(each(acked), required(produceInTransaction(1)), required(endTransaction(1, false)), required(produceInTransaction(1)))...)
		w.expect(w.journalWrites() == partitions+3, "not every commit is journaled")
		w.blackout(nothing)
	})
	if reached.replays != partitions {
		t.Errorf("%d partitions were recovered from the journal, want %d", reached.replays, partitions)
	}
}

// A journal without a claim counts as fenced, so it must never be visible before its claim.
func TestJournalAppearsWithItsClaim(t *testing.T) {
	directed(t, defaultSetup(), func(w *world, a *broker) {
		w.do(a, required(handOver(0)))
		b := w.broker("b")
		w.inject = func(*call) error {
			for _, j := range w.journalsOf(b) {
				w.expect(j.Unfinished || j.open, "journal %s is visible without its claim", j.Name)
			}
			return nil
		}
		w.do(b, required(take(0)))
		w.expect(w.journalOf(b).open, "b has no open journal")
	})
}

func TestJournalMovesWithItsRoot(t *testing.T) {
	s := largeFiles()
	s.root = "cluster"
	directed(t, s, func(w *world, a *broker) {
		w.do(a, each(acked)...)
		w.blackout(nothing)
		w.root = ""
		w.withDir(".", func(root vfs.Dir) error {
			w.expect(logtool.FenceJournals(root) == nil, "fencing fails where no journal is")
			_, err := root.Stat(storage.JournalDir)
			w.expect(err != nil, "the journal lies outside of its root")
			return errors.Join(root.Rename("cluster", "moved"), root.Sync())
		})
		w.root = "moved"
	})
}

// The new leader has read a manifest that names no journal, so it fences none.
func TestBindChecksThePartitionClaim(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, required(disableJournal()), enableJournal())
		binding := w.hold(calls(a, vfs.OpCreate, "t/0/"))
		w.tick(1)
		w.expect(binding.reached, "a does not bind")
		w.do(w.broker("b"), required(take(0)))
		w.resume(binding)
		w.do(a, produce(0), confirm(0))
	})
}

func TestMarkerCoversRecordsThatWereNotFlushed(t *testing.T) {
	s := largeFiles()
	s.configs[0].FlushMessages = 100
	directed(t, s, func(w *world, a *broker) {
		w.do(a, required(produceInTransaction(0)), required(endTransaction(0, true)))
		w.blackout(nothing)
	})
}

func TestAcks0BufferCanBeReused(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, required(produceAcks0(0)), acked(0))
		w.blackout(nothing)
	})
}

// A scan ends at the first invalid entry, so no entry may be acknowledged before an earlier one.
func TestCommitsAreAcknowledgedInFileOrder(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, acked(2))
		w.runUntil(onlyFirst(calls(a, vfs.OpWriteAt, ".journal")), a, produce(0))
		w.do(a, produce(1))
		w.blackout(nothing)
	})
}

func TestCheckpointSyncsJournaledRecords(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, acked(0), acked(0), required(deleteRecords(0, 1)))
		w.blackout(nothing)
	})
}

func TestWaitingForTheJournalHoldsNoPermit(t *testing.T) {
	s := largeFiles()
	s.slots = 1
	directed(t, s, func(w *world, a *broker) {
		w.runUntil(calls(a, vfs.OpSync, ".journal"), a, acked(0))
		w.do(a, required(produceLarge(1)))
		w.expect(w.watermark(a, 1) == 1, "a direct commit waits for the journal")
	})
}

func TestHungJournalTimesOutBeforeThePartition(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.runUntil(calls(a, vfs.OpSync, ".journal"), a, acked(0))
		w.tick(29)
		w.expect(w.watermark(a, 0) == 1, "the commit still waits for the journal")
	})
}

func TestFailedJournalEndsNoLeadership(t *testing.T) {
	for _, kind := range []vfs.OpKind{vfs.OpCreate, vfs.OpSyncDir, vfs.OpWriteAt, vfs.OpSync, vfs.OpCheck} {
		t.Run(kind.String(), func(t *testing.T) {
			directed(t, largeFiles(), func(w *world, a *broker) {
				failed, injected := w.journalOf(a).Name, false
				w.inject = func(c *call) error {
					w.expect(!injected || !calls(a, vfs.OpWriteAt, failed+"/")(c), "the failed journal is written again")
					if injected || !calls(a, kind, failed)(c) {
						return nil
					}
					injected = true
					return vfs.ErrShortWrite{N: c.op.Size / 2, Err: syscall.EIO}
				}
				w.do(a, each(acked)...)
				w.tick(2)
				before := w.journalWrites()
				w.do(a, append(each(acked), required(sweepClosed()))...)
				w.expect(injected && w.journalOf(a).Name != failed, "the journal was not replaced")
				w.expect(w.journalWrites() == before+partitions, "the partitions are not bound to the new journal")
				w.blackout(nothing)
			})
		})
	}
}

func TestUnboundPartitionDoesNotUseTheJournal(t *testing.T) {
	for name, use := range map[string]func(int) step{"commit": produce, "check": confirm} {
		t.Run(name, func(t *testing.T) {
			directed(t, largeFiles(), func(w *world, a *broker) {
				w.do(a, acked(0), required(unbind(0)))
				w.do(w.broker("b"), required(take(0)))
				w.do(a, use(0))
			})
		})
	}
}

func TestUnbindSyncsTheSegments(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, acked(0), required(unbind(0)))
		w.blackout(nothing)
	})
}

func TestPlannedChangesFenceNoJournal(t *testing.T) {
	for name, steps := range map[string][]step{
		"handover": {required(handOver(0))},
		"move":     {required(move(0)), abandon(0)},
		"give up":  {required(unbind(0)), abandon(0)},
	} {
		t.Run(name, func(t *testing.T) {
			directed(t, largeFiles(), func(w *world, a *broker) {
				before := w.journalOf(a).Name
				w.do(a, append(each(acked), steps...)...)
				w.do(w.broker("b"), required(take(0)))
				after := w.journalOf(a)
				w.expect(after.open && after.Name == before, "the journal was fenced")
			})
		})
	}
}

func TestTrimWaitsForSegmentsAndTheirNames(t *testing.T) {
	s := largeFiles()
	s.options.Journal.MaxBytes = 1000
	reached := directed(t, s, func(w *world, a *broker) {
		w.do(a, slices.Repeat(each(acked), 5)...)
		w.blackout(nothing)
	})
	if reached.trims == 0 {
		t.Error("nothing was trimmed")
	}
}

// A roll leaves a segment that has unsynced bytes. A new handle would sync it without an error.
func TestFailedWriteBackIsNoticed(t *testing.T) {
	directed(t, defaultSetup(), func(w *world, a *broker) {
		w.do(a, acked(0))
		a.failWriteBack(everything)
		w.do(a, append(slices.Repeat([]step{produce(0)}, 6), unbind(0))...)
		w.blackout(nothing)
	})
}

func TestFullJournalCommitsDirectly(t *testing.T) {
	const limit, entry = 1000, 150
	s := largeFiles()
	s.options.Journal.MaxBytes = limit
	directed(t, s, func(w *world, a *broker) {
		w.runUntil(calls(a, vfs.OpRemove, ".journal"), a, slices.Repeat(each(acked), 10)...)
		w.expect(w.watermark(a, partitions-1) == 10, "commits wait for the trim")
		size := w.journalOf(a).bytes
		w.expect(size < limit+entry, "the journal has %d bytes, its limit is %d", size, limit)
	})
}

func TestJournalIsEmptiedNearTheFloor(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, each(acked)...)
		a.change(func() { a.free = nearFloor })
		w.tick(3)
		w.expect(len(w.journalOf(a).files) == 0, "the journal is not trimmed")
		before := w.journalWrites()
		w.do(a, each(acked)...)
		w.expect(w.journalWrites() == before, "commits are still journaled")
		w.blackout(nothing)
	})
}

// NFS reserves no space for the segment bytes that wait in the page cache.
func TestJournaledBytesCountAgainstFreeSpace(t *testing.T) {
	const (
		floor   = 256 << 10
		indexes = partitions * 3 * 4096 // a block for each index file of the new segments
	)
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, slices.Repeat(each(acked), 3)...)
		w.hold(calls(a, vfs.OpRemove, ".journal"))
		size := w.journalOf(a).bytes
		a.change(func() { a.free = floor + indexes + size })
		w.tick(1)
		w.do(a, step{"produce to a full volume", func(b *broker) error {
			err := produce(0).run(b)
			w.expect(errors.Is(err, storage.ErrStorageFull), "the append gives %v, want a full volume", err)
			return err
		}})
	})
}

func TestEntriesOutliveTheirLeadership(t *testing.T) {
	reached := directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, acked(0))
		a.failWriteBack(everything)
		w.do(a, abandon(0))
		w.tick(2)
		w.do(a, required(sweepClosed()), required(take(0)))
	})
	if reached.replays == 0 {
		t.Error("nothing was recovered from the journal")
	}
}
