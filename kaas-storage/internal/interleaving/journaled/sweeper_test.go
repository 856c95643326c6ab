package journaled

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestSweeperKeepsAJournalUntilEveryPartitionIsTaken(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, each(acked)...)
		a.powerOff(nothing)
		b := w.broker("b")
		for number := range partitions {
			w.do(b, required(sweep()))
			w.expect(len(w.journalsOf(a)) == 1, "the journal is removed before partition %d is taken", number)
			w.do(b, required(take(number)))
		}
		w.do(b, required(sweep()))
		w.expect(len(w.journalsOf(a)) == 0, "the journal is not removed")
	})
}

// The owner may be alive, and acknowledge records until the fence.
func TestSweeperFencesBeforeItReads(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		sweeper := w.broker("sweeper")
		fence := w.runUntil(calls(sweeper, vfs.OpRmdir, "/open"), sweeper, sweep())
		w.do(a, acked(0))
		w.resume(fence)
		a.powerOff(nothing)
	})
}

// The sweeper's handle follows the rename that finishes a journal.
func TestSweeperKeepsAJournalThatWasFinishedMeanwhile(t *testing.T) {
	play(t, t.Name(), largeFiles(), func(w *world) {
		a, sweeper := w.broker("a"), w.broker("sweeper")
		creation := w.runUntil(calls(a, vfs.OpRename, ".tmp"), a, required(take(0)))
		fence := w.runUntil(calls(sweeper, vfs.OpOpenClaim, "/open"), sweeper, sweep())
		w.resume(creation)
		w.do(a, acked(0))
		w.expect(w.journalWrites() == 1, "a has not bound")
		w.resume(fence)
		a.powerOff(nothing)
	})
}

// A server crash can undo the new leader's manifest.
func TestSweeperSyncsTheManifest(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, acked(0))
		a.powerOff(nothing)
		b := w.broker("b")
		rename := w.runUntil(calls(b, vfs.OpRename, "manifest"), b, take(0))
		w.hold(calls(b, vfs.OpSyncDir, "t/0"))
		w.resume(rename)
		w.do(w.broker("sweeper"), required(sweep()))
		w.blackout(nothing)
	})
}

// An overtaken successor writes the highest manifest while a higher one works from the old
// manifest.
func TestSweeperWaitsForATakeover(t *testing.T) {
	for name, claimAgain := range map[string]bool{"under way": false, "behind a claim that was made again": true} {
		t.Run(name, func(t *testing.T) {
			directed(t, largeFiles(), func(w *world, a *broker) {
				w.do(a, acked(0))
				a.powerOff(nothing)
				slow, overtaken, higher := w.broker("slow"), w.broker("overtaken"), w.broker("higher")
				claim := w.runUntil(calls(slow, vfs.OpMkdir, "leader."), slow, take(0))
				manifest := w.runUntil(calls(overtaken, vfs.OpCreate, "manifest"), overtaken, take(0))
				read := w.runUntil(calls(higher, vfs.OpOpenDir, "/a."), higher, required(take(0)))
				w.resume(manifest)
				if claimAgain { // slow has chosen the epoch of overtaken, and has not given way yet
					w.hold(calls(slow, vfs.OpList, "t/0"))
					w.resume(claim)
				}
				w.do(w.broker("sweeper"), required(sweep()))
				w.resume(read)
			})
		})
	}
}

func TestClaimInVainDoesNotBlockTheSweep(t *testing.T) {
	for name, after := range map[string][]step{"led": nil, "handed over": {required(handOver(0))}} {
		t.Run(name, func(t *testing.T) {
			directed(t, largeFiles(), func(w *world, a *broker) {
				w.do(a, acked(0))
				a.powerOff(nothing)
				b := w.broker("b")
				w.do(b, required(take(0)))
				w.do(b, after...)
				w.do(w.broker("replaced"), claimInVain(0))
				w.do(b, required(sweep()))
				w.expect(len(w.journalsOf(a)) == 0, "the journal is not removed")
			})
		})
	}
}
