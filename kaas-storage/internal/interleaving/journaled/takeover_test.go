package journaled

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// The old leader can bind until its claim is removed.
func TestManifestIsReadAfterTheClaimIsRemoved(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, required(disableJournal()))
		b := w.broker("b")
		removal := w.runUntil(calls(b, vfs.OpRmdir, "leader."), b, required(take(0)))
		w.do(a, enableJournal(), idle())
		w.tick(2)
		w.do(a, acked(0))
		w.expect(w.journalWrites() == 1, "a has not bound")
		w.resume(removal)
	})
}

func TestTakeoverFencesTheJournal(t *testing.T) {
	for name, between := range map[string]func(*world){
		"at once":              func(*world) {},
		"after a server crash": func(w *world) { w.crash(nothing) },
	} {
		t.Run(name, func(t *testing.T) {
			directed(t, largeFiles(), func(w *world, a *broker) {
				w.do(a, required(produceLarge(0)), acked(0))
				b := w.broker("b")
				w.hold(calls(b, vfs.OpRemove, "t/0/")) // a can still write to its segment
				w.do(b, required(take(0)))
				between(w)
				w.do(a, produce(0))
			})
		})
	}
}

// The process that removed the journal's claim may die before it has synced the removal.
func TestFenceIsSyncedIfTheClaimWasGone(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, required(produceLarge(0)), acked(0))
		first := w.broker("first")
		w.runUntil(calls(first, vfs.OpSyncDir, w.journalOf(a).Name), first, take(1))
		first.powerOff(nothing)
		// The old leader can write only until the new one has removed its segment.
		b := w.broker("b")
		removal := w.runUntil(calls(b, vfs.OpRemove, "t/0/"), b, take(0))
		w.crash(nothing)
		w.do(a, produce(0))
		w.resume(removal)
	})
}

// Between the removal of its claim and the fence, the old leader still acknowledges records.
func TestOldLeaderWorksUntilTheFence(t *testing.T) {
	for name, work := range map[string]func(w *world, a *broker){
		"journals": func(w *world, a *broker) { w.do(a, acked(0)) },
		"rolls":    func(w *world, a *broker) { w.do(a, slices.Repeat([]step{acked(0)}, 6)...) },
		"trims": func(w *world, a *broker) {
			w.do(a, acked(0))
			a.change(func() { a.free = nearFloor })
			w.tick(3)
			w.expect(len(w.journalOf(a).files) == 0, "the journal is not trimmed")
		},
	} {
		t.Run(name, func(t *testing.T) {
			directed(t, defaultSetup(), func(w *world, a *broker) {
				w.do(a, acked(0))
				// While another partition commits, direct commits check the journal's claim too.
				w.runUntil(calls(a, vfs.OpWriteVec, "t/1/"), a, produce(1))
				b := w.broker("b")
				fence := w.runUntil(calls(b, vfs.OpRmdir, "/open"), b, required(take(0)))
				work(w, a)
				w.resume(fence)
			})
		})
	}
}

// This is the control for the listings of vfs.OS, which never come from the client's cache.
func TestCachedListingAfterTheFenceHidesASegment(t *testing.T) {
	s, cached := defaultSetup(), false
	s.policy = func() fileserver.Policy { return fileserver.Policy{OldListing: func() bool { return cached }} }
	s.violates = "no valid batch holds offset"
	directed(t, s, func(w *world, a *broker) {
		w.do(a, acked(0))
		w.runUntil(calls(a, vfs.OpWriteVec, "t/1/"), a, produce(1))
		b := w.broker("b")
		fence := w.runUntil(calls(b, vfs.OpRmdir, "/open"), b, required(take(0)))
		w.do(a, slices.Repeat([]step{acked(0)}, 6)...)
		cached = true
		w.resume(fence)
		cached = false
	})
}

func TestJournalIsReadPastTheCache(t *testing.T) {
	for name, stale := range map[string]func(p *fileserver.Policy, from func() bool){
		"old size": func(p *fileserver.Policy, from func() bool) { p.OldSize = from },
		"old page": func(p *fileserver.Policy, from func() bool) { p.OldPage = from },
	} {
		t.Run(name, func(t *testing.T) {
			s, read := largeFiles(), false
			s.policy = func() fileserver.Policy {
				p := fileserver.Policy{Delay: func() bool { return true }}
				stale(&p, func() bool { return read })
				return p
			}
			directed(t, s, func(w *world, a *broker) {
				b := w.broker("b")
				w.do(a, acked(0), acked(0))
				read = true
				w.do(a, acked(0), acked(0))
				a.powerOff(nothing)
				w.do(b, required(take(0)))
			})
		})
	}
}

// Takeovers share a fence, but a listing from before it can lack a segment.
func TestListingOlderThanAnotherTakeoversFence(t *testing.T) {
	directed(t, defaultSetup(), func(w *world, a *broker) {
		w.do(a, acked(0))
		w.runUntil(calls(a, vfs.OpWriteVec, "t/1/"), a, produce(1))
		b := w.broker("b")
		listed := w.runUntil(calls(b, vfs.OpOpen, "t/0/manifest."), b, required(take(0)))
		w.do(a, slices.Repeat([]step{acked(0)}, 6)...)
		w.do(b, required(take(1)))
		w.resume(listed)
	})
}

func TestReplaySkipsWhatTheSegmentsHave(t *testing.T) {
	reached := directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, acked(0), acked(0), acked(0))
		a.powerOff(func(c fileserver.Change) bool { return c.Offset < 100 }) // a batch and a half
	})
	if reached.replays != 1 {
		t.Errorf("%d replays, want 1", reached.replays)
	}
}

// Only damage leaves a gap. The takeover must stop, and the operator must hear of it.
func TestReplayStopsAtAGap(t *testing.T) {
	s := largeFiles()
	s.options.Journal.FileBytes = 1
	directed(t, s, func(w *world, a *broker) {
		w.do(a, acked(0), acked(0), acked(0))
		a.powerOff(nothing)
		j := w.journalOf(a)
		var intact []byte
		w.withDir(path.Join(storage.JournalDir, j.Name), func(dir vfs.Dir) (err error) {
			intact, err = vfs.ReadFile(dir, j.files[1], 1<<20)
			return err
		})
		w.damage(path.Join(storage.JournalDir, j.Name), j.files[1])
		b := w.broker("b")
		w.do(b, step{"take with a gap", func(b *broker) error {
			err := take(0).run(b)
			w.expect(errors.As(err, new(*storage.CorruptionError)), "the takeover gives %v", err)
			return err
		}})
		w.expect(w.reportsDamage, "the gap is not logged")
		w.withDir(path.Join(storage.JournalDir, j.Name), func(dir vfs.Dir) error {
			return vfs.WriteFileAtomic(dir, j.files[1], intact)
		})
		<-time.After(time.Minute) // until the index is read anew
	})
}

// A journal outlives a deleted partition, whose path can be used again at higher epochs.
func TestReplayIgnoresOtherEpochs(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, acked(0), acked(0), required(unbind(0)), abandon(0), required(destroy(0)))
		dir, err := makeDir(w.direct(firstVolume), partitionPath(0, 0))
		if err == nil {
			err = errors.Join(storage.InitPartition(dir, 10), dir.Close())
		}
		w.expect(err == nil, "create the partition again: %v", err)
		w.forgetPromises(0)
		w.do(a, required(take(0)), acked(0))
		w.blackout(nothing)
	})
}

func TestMissingJournalDirectoryStopsTheTakeover(t *testing.T) {
	directed(t, largeFiles(), func(w *world, a *broker) {
		w.do(a, acked(0))
		a.powerOff(nothing)
		rename := func(from, to string) {
			w.withDir(".", func(root vfs.Dir) error { return errors.Join(root.Rename(from, to), root.Sync()) })
		}
		rename(storage.JournalDir, "lost")
		w.do(w.broker("b"), step{"take without the journal", func(b *broker) error {
			err := take(0).run(b)
			damage := (*storage.CorruptionError)(nil)
			w.expect(errors.As(err, &damage) && strings.Contains(err.Error(), storage.JournalDir), "the takeover gives %v", err)
			return err
		}})
		rename("lost", storage.JournalDir)
	})
}

func TestDeletionFencesTheJournal(t *testing.T) {
	for name, prepare := range map[string]func(*world){
		"readable manifest":   func(*world) {},
		"unreadable manifest": func(w *world) { w.damage(partitionPath(0, 0), "manifest.00000001") },
	} {
		t.Run(name, func(t *testing.T) {
			directed(t, largeFiles(), func(w *world, a *broker) {
				w.do(a, acked(0))
				prepare(w)
				w.do(w.broker("b"), required(destroy(0)))
				w.do(a, confirm(0), produce(0))
			})
		})
	}
}

func fence(number int) step {
	return step{fmt.Sprintf("fence %d", number), func(b *broker) error {
		parent, err := b.volumes[firstVolume].OpenDir(path.Join(b.world.root, topic))
		if err != nil {
			return err
		}
		defer parent.Close()
		return b.volumes[firstVolume].FencePartition(parent, path.Base(partitionPath(number, 0)))
	}}
}

func produceInVain(number int) step {
	return step{"produce after the fence", func(b *broker) error {
		err := produce(number).run(b)
		b.world.expect(err != nil, "a fenced leader acknowledges a record")
		return err
	}}
}

// The next takeover audits the log, so it shows that the fence has kept the journal's records.
func TestFenceStopsABoundLeaderAndKeepsItsRecords(t *testing.T) {
	for name, between := range map[string]func(*world){
		"at once":              func(*world) {},
		"after a server crash": func(w *world) { w.crash(nothing) },
	} {
		t.Run(name, func(t *testing.T) {
			directed(t, largeFiles(), func(w *world, a *broker) {
				w.do(a, required(produceLarge(0)), acked(0))
				b := w.broker("b")
				w.do(b, required(fence(0)), required(fence(0)))
				between(w)
				w.do(a, produceInVain(0))
				w.do(b, required(take(0)), acked(0))
			})
		})
	}
}

func TestBoundLeaderIsFencedAfterTheLossOfItsManifest(t *testing.T) {
	for name, stop := range map[string]step{"fence": fence(0), "deletion": destroy(0)} {
		t.Run(name, func(t *testing.T) {
			directed(t, largeFiles(), func(w *world, a *broker) {
				w.do(a, required(produceLarge(0)), acked(0))
				w.damaged = true
				w.withDir(partitionPath(0, 0), func(dir vfs.Dir) error { return dir.Remove("manifest.00000001") })
				b := w.broker("b")
				w.do(b, required(stop))
				w.do(a, produceInVain(0))
				w.do(b, required(destroy(0))) // No takeover could audit this log.
			})
		})
	}
}
