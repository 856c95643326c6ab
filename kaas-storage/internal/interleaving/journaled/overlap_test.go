package journaled

import (
	"errors"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// remoteCheck is long enough for commits to overlap.
const remoteCheck = 200 * time.Microsecond

func overlapping() setup {
	s := largeFiles()
	s.checkTakes = remoteCheck
	return s
}

// commitPath is a way on which the commits of partition 0 go, and the partition of the second one.
type commitPath struct {
	prepare []step
	files   string // part of the path of the file that is synced, and of the claim
	second  int
}

var commitPaths = map[string]commitPath{
	"direct":         {prepare: []step{required(unbind(0))}, files: "t/0"},
	"journal":        {files: storage.JournalDir},
	"two partitions": {files: storage.JournalDir, second: 1},
}

// onEachPath plays a scenario in which partitions 0 and 1 begin with one record.
func onEachPath(t *testing.T, scenario func(w *world, a *broker, p commitPath)) {
	t.Helper()
	for name, p := range commitPaths {
		t.Run(name, func(t *testing.T) {
			directed(t, overlapping(), func(w *world, a *broker) {
				w.do(a, slices.Concat(p.prepare, []step{acked(0), acked(1)})...)
				scenario(w, a, p)
			})
		})
	}
}

// published counts the records of partitions 0 and 1 after their first.
func (w *world) published(b *broker) int64 { return w.watermark(b, 0) + w.watermark(b, 1) - 2 }

// onlyFirst matches the first call that matches.
func onlyFirst(matches func(*call) bool) func(*call) bool {
	var first *call
	return func(c *call) bool {
		if first == nil && matches(c) {
			first = c
		}
		return c == first
	}
}

// ran counts the matching calls that the scheduler has run.
func (w *world) ran(matches func(*call) bool) (count int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, line := range w.script {
		if c, is := line.(*call); is && matches(c) {
			count++
		}
	}
	return count
}

func TestChecksFinishOutOfOrder(t *testing.T) {
	onEachPath(t, func(w *world, a *broker, p commitPath) {
		checks := calls(a, vfs.OpCheck, p.files)
		before, first := w.ran(checks), w.runUntil(onlyFirst(checks), a, acked(0))
		w.do(a, acked(p.second))
		w.expect(w.ran(checks) == before+1, "the second commit waits for the check of the first")
		w.expect(w.published(a) == 0, "a commit is published before an earlier one has passed its check")
		w.resume(first)
		w.expect(w.published(a) == 2, "the commits are not published")
		w.blackout(nothing)
	})
}

func TestCheckCoversNoLaterCommit(t *testing.T) {
	onEachPath(t, func(w *world, a *broker, p commitPath) {
		first := w.runUntil(onlyFirst(calls(a, vfs.OpCheck, p.files)), a, acked(0))
		second := w.runUntil(calls(a, vfs.OpSync, p.files), a, produce(p.second))
		w.resume(first)
		w.expect(w.published(a) == 1, "%d records are published, want the one that is synced", w.published(a))
		w.do(w.broker("b"), required(take(0)), required(take(1)))
		w.resume(second)
	})
}

// Linux reports a failed write-back to one sync only, and a crash may tear only the last commit.
func TestNothingIsWrittenDuringASync(t *testing.T) {
	onEachPath(t, func(w *world, a *broker, p commitPath) {
		first := w.runUntil(onlyFirst(calls(a, vfs.OpSync, p.files)), a, produce(0))
		w.do(a, produce(p.second))
		a.failWriteBack(everything)
		w.resume(first)
		w.blackout(nothing)
	})
}

// A failure of the direct path ends the leadership. After one of the journal, the commits in flight
// are repeated directly.
func TestFailureEndsEveryCommitInFlight(t *testing.T) {
	for name, fails := range map[string]struct {
		kind   vfs.OpKind
		second bool
	}{"first check": {vfs.OpCheck, false}, "second sync": {vfs.OpSync, true}, "second check": {vfs.OpCheck, true}} {
		t.Run(name, func(t *testing.T) {
			onEachPath(t, func(w *world, a *broker, p commitPath) {
				first := w.runUntil(onlyFirst(calls(a, vfs.OpCheck, p.files)), a, produce(0))
				repeats := w.hold(func(c *call) bool { return p.files == storage.JournalDir && calls(a, vfs.OpSync, ".log")(c) })
				fail := func() {
					failing := onlyFirst(calls(a, fails.kind, p.files))
					w.inject = func(c *call) error {
						if failing(c) {
							return syscall.EIO
						}
						return nil
					}
				}
				if fails.second {
					fail()
				}
				w.do(a, produce(p.second))
				if !fails.second {
					fail()
				}
				w.resume(first)
				w.expect(w.published(a) == 0, "a commit in flight is published after the failure")
				w.resume(repeats)
				if err := a.lead(0).partition.Err(); p.files == storage.JournalDir {
					w.expect(err == nil && w.published(a) == 2, "the commits are not repeated: %v", err)
				} else {
					w.expect(errors.Is(err, syscall.EIO), "the leadership has not ended with the failure: %v", err)
				}
				w.blackout(nothing)
			})
		})
	}
}

func TestCommitsDrain(t *testing.T) {
	for name, c := range map[string]struct {
		configure     func(*setup)
		before        []step
		first, second step
		kind          vfs.OpKind // of the call that has to wait
		file          string
	}{
		"before a roll": {
			func(s *setup) { s.configs[0].SegmentBytes = 1000 },
			[]step{produceLarge(0)},
			produceLarge(0), produceLarge(0), vfs.OpCreate, ".log",
		},
		"before a new journal file": {
			func(s *setup) { s.options.Journal.FileBytes = 150 },
			[]step{acked(0)},
			acked(0), acked(1), vfs.OpCreate, ".journal",
		},
		"before the journal": { // the first commit rolls, so it is direct
			func(s *setup) { s.configs[0].SegmentBytes = 400 },
			[]step{produceLarge(0)},
			acked(0), acked(0), vfs.OpWriteVec, ".log",
		},
		"before the direct path": {func(*setup) {}, []step{acked(0)}, acked(0), produceLarge(0), vfs.OpWriteVec, ".log"},
		"with a commit interval": {
			func(s *setup) { s.options.CommitInterval = time.Millisecond },
			[]step{acked(0)},
			produceLarge(0), produceLarge(0), vfs.OpWriteVec, ".log",
		},
		"on a local disk": {func(s *setup) { s.checkTakes = 0 }, []step{acked(0)}, produceLarge(0), produceLarge(0), vfs.OpWriteVec, ".log"},
	} {
		t.Run(name, func(t *testing.T) {
			s := overlapping()
			c.configure(&s)
			directed(t, s, func(w *world, a *broker) {
				w.do(a, c.before...)
				first, waiting := w.runUntil(onlyFirst(calls(a, vfs.OpCheck, "")), a, required(c.first)), calls(a, c.kind, c.file)
				before := w.ran(waiting)
				w.do(a, required(c.second))
				w.expect(w.ran(waiting) == before, "the second commit does not wait for the first")
				w.resume(first)
				w.expect(w.ran(waiting) == before+1, "the second commit does not follow")
			})
		})
	}
}

// A takeover takes records that the journal has after a gap for a sign of damage.
func TestJournalGetsNoGroupAfterARefusedOne(t *testing.T) {
	s := overlapping()
	s.options.Journal.FileBytes, s.options.Journal.MaxBytes = 400, 800
	directed(t, s, func(w *world, a *broker) {
		trim := w.hold(calls(a, vfs.OpSync, "t/1"))
		for w.journalOf(a).bytes < 700 && !w.failed() {
			w.do(a, acked(len(w.journalOf(a).files)/2+1)) // partition 1 has the first file
		}
		w.tick(1)
		w.expect(trim.reached, "the journal is not being trimmed")
		first := w.runUntil(onlyFirst(calls(a, vfs.OpCheck, storage.JournalDir)), a, produce(0))
		w.do(a, produce(0))
		w.resume(trim)
		w.do(a, produce(0))
		direct := w.hold(calls(a, vfs.OpSync, "t/0"))
		w.resume(first)
		w.expect(direct.reached, "the journal has not refused a group")
		w.blackout(nothing)
	})
}

func TestFullVolumeFailsNoCommitThatIsStored(t *testing.T) {
	onEachPath(t, func(w *world, a *broker, p commitPath) {
		first := w.runUntil(onlyFirst(calls(a, vfs.OpCheck, p.files)), a, acked(0))
		a.change(func() { a.full = true })
		w.do(a, produce(p.second))
		w.resume(first)
		w.expect(w.published(a) == 1, "%d records are published, want the first", w.published(a))
		w.expect(a.lead(p.second).partition.Err() == nil, "the partition does not serve reads")
	})
}
