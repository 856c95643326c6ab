package damage

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// storedEnd stands for a place outside of the partition's directory.
type storedEnd struct{ atomic.Pointer[storage.LogEnd] }

func (s *storedEnd) options(b *broker) storage.TakeOptions {
	o := b.options("p")
	if end := s.Load(); end != nil {
		o.Reached = *end
	}
	o.Durable = func(end storage.LogEnd) { s.Store(&end) }
	return o
}

func (s *storedEnd) take(b *broker) (*storage.Partition, error) {
	return b.engine.Take(b.t.Context(), open(b.t, b.fs, "p"), s.options(b))
}

func (s *storedEnd) lead(b *broker, records int) *storage.Partition {
	b.t.Helper()
	must.Succeed(b.t, b.fs.MkdirAll("p"))
	must.Succeed(b.t, storage.InitPartition(open(b.t, b.fs, "p"), 0))
	p, err := s.take(b)
	must.Succeed(b.t, err)
	for range records {
		b.produce(p, -1, 100)
	}
	return p
}

func TestOlderCopyIsDamage(t *testing.T) {
	for name, journaled := range map[string]bool{"direct": false, "journaled": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var stored storedEnd
				b := newBroker(t, newDisk(), journaled)
				first := stored.lead(b, 3)
				older := b.stop(faultfs.SurviveAll)
				must.Succeed(t, first.Handover(t.Context()))
				last := stored.lead(b, 4)

				b = newBroker(t, older, journaled)
				for range 2 { // a failed takeover must not make the next one accept the copy
					if _, err := stored.take(b); !isDamage(err) || !strings.Contains(err.Error(), "offsets 3 to 6") {
						t.Fatalf("takeover: %v", err)
					}
				}
				o := stored.options(b)
				plan, err := b.engine.PlanRepair(t.Context(), open(t, b.fs, "p"), o)
				must.Succeed(t, err)
				o.Repair = true
				p, err := b.engine.Take(t.Context(), open(t, b.fs, "p"), o)
				must.Succeed(t, err)
				report := p.Repaired()
				lost := []storage.OffsetRange{{First: 3, Last: 6}}
				if !slices.Equal(report.Lost, lost) || report.NextOffset < 7 || report.NextOffset != plan.NextOffset || p.Epoch() <= last.Epoch() {
					t.Errorf("repair at epoch %d: %+v; dry run: %+v", p.Epoch(), report, plan)
				}
				if got := mustConsume(t, p); len(got.values) != 3 {
					t.Errorf("the repair has kept %d records", len(got.values))
				}
			})
		})
	}
}

func TestOlderCopyWithDeletedRecordsIsDamage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stored storedEnd
		b := newBroker(t, newDisk(), false)
		p := stored.lead(b, 3)
		older := b.stop(faultfs.SurviveAll)
		_, err := p.DeleteRecords(t.Context(), 2)
		must.Succeed(t, err)

		b = newBroker(t, older, false)
		if _, err := stored.take(b); !isDamage(err) || !strings.Contains(err.Error(), "offsets 0 to 1 were deleted") {
			t.Fatalf("takeover: %v", err)
		}
		o := stored.options(b)
		o.Repair = true
		p, err = b.engine.Take(t.Context(), open(t, b.fs, "p"), o)
		must.Succeed(t, err)
		must.Succeed(t, p.Handover(t.Context()))
		if got := mustConsume(t, stored.lead(b, 0)); len(got.values) != 3 {
			t.Errorf("the repair has kept %d records", len(got.values))
		}
	})
}

func TestLaterLeaderOverrulesAStoredEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stored storedEnd
		b := newBroker(t, newDisk(), false)
		p := stored.lead(b, 3)
		older := b.stop(faultfs.SurviveAll)
		b.produce(p, -1, 100)

		b = newBroker(t, older, false)
		must.Succeed(t, b.mustTake("p").Handover(t.Context())) // as a restore does
		if end := stored.lead(b, 0).Offsets().LogEnd; end != 3 {
			t.Errorf("the log ends at %d", end)
		}
	})
}

func TestLongerCopyFromBeforeARestoreIsDamage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stored storedEnd
		b := newBroker(t, newDisk(), false)
		p := stored.lead(b, 1)
		backup := b.stop(faultfs.SurviveAll)
		for range 5 {
			b.produce(p, -1, 100)
		}
		must.Succeed(t, p.Handover(t.Context()))
		original := b.stop(faultfs.SurviveAll)
		b = newBroker(t, backup, false)
		must.Succeed(t, b.mustTake("p").Handover(t.Context()))
		stored.lead(b, 2)

		if _, err := stored.take(newBroker(t, original, false)); !isDamage(err) || !strings.Contains(err.Error(), "before a restore") {
			t.Errorf("takeover: %v", err)
		}
	})
}

func TestUnsyncedRecordsAreNotReportedAsDurable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stored storedEnd
		b := newBroker(t, newDisk(), true)
		p := stored.lead(b, 2)
		b.config.FlushMessages = 1000
		p.SetConfig(b.config)
		builder := batch.NewBuilder()
		builder.Add(1, nil, []byte("unsynced"))
		built, err := builder.Build()
		must.Succeed(t, err)
		_, err = p.Append(built, storage.AppendOptions{})
		must.Succeed(t, err)
		cut := b.stop(faultfs.SurviveNone)
		if shown := p.Offsets().HighWatermark; shown != 3 {
			t.Fatalf("the high watermark is %d", shown)
		}
		if end := stored.lead(newBroker(t, cut, true), 0).Offsets().LogEnd; end != 2 {
			t.Errorf("the log ends at %d", end)
		}
	})
}

func TestStoredFindingKeepsTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		p := new(storedEnd).lead(b, 3)
		segment := find(t, b.fs, "p", ".log")[0]
		rewrite(t, b.fs, segment, func(data []byte) []byte {
			from, _ := place(t, data, 2)
			return data[:from]
		})
		must.Succeed(t, p.ReportDamage(t.Context(), storage.Finding{File: strings.TrimPrefix(segment, "p/"), What: "cut"}, 3))

		b = newBroker(t, b.stop(faultfs.SurviveNone), false)
		if _, err := b.take("p"); !isDamage(err) {
			t.Errorf("takeover: %v", err)
		}
		if next := b.repair("p").Repaired().NextOffset; next < 3 {
			t.Errorf("the log continues at %d", next)
		}
	})
}

func TestRepairWithoutAManifestReusesNoOffset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		b.config.SegmentBytes = 400
		new(storedEnd).lead(b, 6)
		b = newBroker(t, b.stop(faultfs.SurviveAll), false)
		for _, name := range walk(t, b.fs, "p") {
			if !strings.HasPrefix(name, "p/00000000000000000000.") {
				remove(t, b.fs, name)
			}
		}
		if report := b.repair("p").Repaired(); !report.EndUnknown || report.NextOffset < 6 {
			t.Errorf("%+v", report)
		}
	})
}

func TestLeaderNoticesThatItsDirectoryWasRenamed(t *testing.T) {
	for name, pause := range map[string]time.Duration{"idle": time.Minute, "never idle": time.Second} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBroker(t, newDisk(), false)
				p := new(storedEnd).lead(b, 1)
				writeFor := func(d time.Duration) {
					for end := time.Now().Add(d); time.Now().Before(end) && p.Err() == nil; time.Sleep(pause) {
						b.produce(p, -1, 100)
					}
				}
				time.Sleep(time.Second / 2) // between two rounds of housekeeping
				writeFor(5 * time.Minute)
				must.Succeed(t, p.Err())
				must.Succeed(t, open(t, b.fs, ".").Rename("p", "aside"))
				writeFor(3 * time.Minute)
				if err := p.Err(); err == nil || !strings.Contains(err.Error(), "renamed or replaced") {
					t.Errorf("the leadership: %v", err)
				}
			})
		})
	}
}
