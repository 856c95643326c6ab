package damage

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func inBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

// stride thins out the places that a test tries.
func stride() int {
	if testtier.Short() {
		return 13
	}
	return 1
}

func onlyLog(t *testing.T, fs vfs.FS) string { return find(t, fs, "p", ".log")[0] }

// spoil overwrites the middle of a batch, which no correction of one bit undoes.
func spoil(t *testing.T, fs vfs.FS, offset int64) {
	rewrite(t, fs, onlyLog(t, fs), func(data []byte) []byte {
		_, to := place(t, data, offset)
		copy(data[to-12:], "spoiled")
		return data
	})
}

func TestEveryWrongBitInATailStopsTheTakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		p := b.create("p")
		for range 12 {
			b.produce(p, -1, 30)
		}
		image := b.stop(faultfs.SurviveAll)
		name := onlyLog(t, image)
		for _, offset := range []int64{0, 5, 11} {
			from, to := place(t, read(t, image, name), offset)
			for bit := 8 * from; bit < 8*to; bit += stride() {
				disk := image.PowerCut(faultfs.SurviveAll)
				flip := func(data []byte) []byte { data[bit/8] ^= 1 << (bit % 8); return data }
				rewrite(t, disk, name, flip)
				b = newBroker(t, disk, false)
				_, err := b.take("p")
				if report := b.plan("p"); !isDamage(err) || len(report.Findings) == 0 || len(report.Lost) > 1 ||
					len(report.Lost) == 1 && report.Lost[0] != (storage.OffsetRange{First: offset, Last: offset}) {
					t.Fatalf("bit %d of the batch at offset %d: the takeover gives %v, a repair %+v", bit-8*from, offset, err, report)
				}
				if rewrite(t, disk, name, flip); b.mustTake("p").Offsets().LogEnd != 12 {
					t.Fatal("the failed takeover has changed the log")
				}
				must.Succeed(t, b.engine.Close())
			}
		}
	})
}

func TestLostSectorsAreACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		p := b.create("p")
		for size := range 300 { // batches begin and end at every distance from a sector's boundary
			b.produce(p, -1, 200+size*7%513)
		}
		image := b.stop(faultfs.SurviveAll)
		name := onlyLog(t, image)
		whole := bytes.TrimRight(read(t, image, name), "\x00")
		for from := 0; from < len(whole)-512; from += 512 * stride() {
			disk := image.PowerCut(faultfs.SurviveAll)
			rewrite(t, disk, name, func(data []byte) []byte { clear(data[from : from+512]); return data })
			after := newBroker(t, disk, false)
			if _, err := after.take("p"); err != nil {
				t.Fatalf("zeros at byte %d: %v", from, err)
			}
			saved := find(t, disk, "p", ".saved")
			if len(saved) != 1 || !after.logged(path.Base(saved[0])) || !bytes.HasSuffix(read(t, disk, saved[0]), whole[from+512:]) {
				t.Fatalf("zeros at byte %d: saved %q, and logged %s", from, saved, after.log.String())
			}
			must.Succeed(t, after.engine.Close())
		}
	})
}

// These batches were acknowledged, but a torn write that was not leaves the same bytes.
func TestRepairKeepsTheBatchesAfterZerosInATail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const spoiled, zeroed = 1, 4
		b := newBroker(t, newDisk(), false)
		p := b.create("p")
		for range 6 {
			b.produce(p, -1, 30)
		}
		want, disk := mustConsume(t, p).values, b.stop(faultfs.SurviveAll)
		spoil(t, disk, spoiled)
		rewrite(t, disk, onlyLog(t, disk), func(data []byte) []byte {
			from, to := place(t, data, zeroed)
			clear(data[from:to])
			return data
		})
		delete(want, spoiled)
		delete(want, zeroed)
		p = newBroker(t, disk, false).repair("p")
		if got := mustConsume(t, p).values; !reflect.DeepEqual(got, want) || len(p.Repaired().Lost) != 2 {
			t.Errorf("the repair leaves %v, want %v: %+v", got, want, p.Repaired())
		}
	})
}

func TestSegmentsContinueAfterTheJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), true)
		p := b.create("p")
		for i := range 120 {
			synctest.Wait() // the journal is opened and trimmed in the background
			b.produce(p, -1, 10+i/100*3000)
		}
		want, disk := mustConsume(t, p), b.stop(faultfs.SurviveAll)
		spoil(t, disk, 10)
		if after := newBroker(t, disk, true); !mustConsume(t, after.mustTake("p")).equals(want) || after.logged("dropped") {
			t.Errorf("the log is not whole: %s", after.log.String())
		}
	})
}

func TestTheCopyOfATakeoverIsKnownToBeSynced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		b.produce(b.create("p"), -1, 10)
		b = newBroker(t, b.stop(faultfs.SurviveAll), false)
		b.mustTake("p")
		disk := b.stop(faultfs.SurviveAll)
		remove(t, disk, onlyLog(t, disk))
		if _, err := newBroker(t, disk, false).take("p"); !isDamage(err) {
			t.Errorf("the takeover gives %v", err)
		}
	})
}

func TestAnOlderManifestDoesNotReplaceALostOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		b.produce(b.create("p"), -1, 10)
		older := find(t, b.stop(faultfs.SurviveAll), "p", "manifest.00000001")[0]
		data := read(t, b.fs, older)
		p := b.mustTake("p")
		b.produce(p, -1, 10)
		want, disk := mustConsume(t, p), b.stop(faultfs.SurviveAll)
		remove(t, disk, "p/manifest.00000002")
		must.Succeed(t, vfs.WriteFileAtomic(open(t, disk, "p"), path.Base(older), data))
		b = newBroker(t, disk, false)
		if _, err := b.take("p"); !isDamage(err) || len(b.verify("p")) == 0 {
			t.Fatalf("the takeover gives %v", err)
		}
		if got := mustConsume(t, b.repair("p")); !reflect.DeepEqual(got.values, want.values) {
			t.Errorf("the repair leaves %v", got.values)
		}
	})
}

func TestRepairWithoutAManifestReportsADamagedJournal(t *testing.T) {
	for _, records := range []int{1, 5} { // with one, no intact entry names the partition
		inBubble(t, fmt.Sprint(records), func(t *testing.T) {
			b := newBroker(t, newDisk(), true)
			p, other := b.create("p"), b.create("other")
			for range records {
				b.produce(other, -1, 20)
				b.produce(p, -1, 20)
			}
			b.produce(other, -1, 20)
			disk := b.stop(faultfs.SurviveNone)
			rewrite(t, disk, find(t, disk, storage.JournalDir, ".journal")[0], func(data []byte) []byte {
				end := bytes.LastIndex(data, []byte("other")) - 27 // of the last entry of p
				copy(data[end-110:end], bytes.Repeat([]byte{0xAB}, 110))
				return data
			})
			remove(t, disk, find(t, disk, "p", "manifest.00000001")[0])
			report := newBroker(t, disk, true).repair("p").Repaired()
			if !report.EndUnknown || report.NextOffset < int64(records) {
				t.Errorf("the repair of %d acknowledged records gives %+v", records, report)
			}
		})
	}
}

func TestDamagedJournalEntryStopsOnlyItsPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), true)
		p, other := b.create("p"), b.create("other")
		b.create("idle")
		for range 5 {
			b.produce(p, -1, 20)
			b.produce(other, -1, 20)
		}
		image := b.stop(faultfs.SurviveNone)
		name := find(t, image, storage.JournalDir, ".journal")[0]
		data := read(t, image, name)
		to := bytes.LastIndex(data, []byte("other")) - 27 // of the last entry of p
		for bit := 8 * (to - 8 - 19 - 1 - 90); bit < 8*to; bit += 3 * stride() {
			disk := image.PowerCut(faultfs.SurviveAll)
			rewrite(t, disk, name, func(data []byte) []byte { data[bit/8] ^= 1 << (bit % 8); return data })
			after := newBroker(t, disk, true)
			if ends := fmt.Sprint(after.mustTake("other").Offsets().LogEnd, after.mustTake("idle").Offsets().LogEnd); ends != "5 0" {
				t.Fatalf("bit %d: the other logs end at %s", bit, ends)
			}
			if p, err := after.take("p"); err == nil && p.Offsets().LogEnd != 5 || err != nil && !isDamage(err) || !after.logged("journal is damaged") {
				t.Fatalf("bit %d: the takeover gives %v", bit, err)
			}
			must.Succeed(t, after.engine.Close())
		}
	})
}

func TestSweeperKeepsTheEvidenceOfALostJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), true)
		b.produce(b.create("p"), -1, 20)
		disk := b.stop(faultfs.SurviveNone)
		remove(t, disk, path.Dir(find(t, disk, storage.JournalDir, ".journal")[0])+"/")
		b = newBroker(t, disk, false)
		sweep := func() int {
			left, err := b.engine.SweepJournals(t.Context(), b.volume, "", func(string) bool { return true })
			must.Succeed(t, err)
			return left
		}
		left := sweep()
		<-time.After(time.Minute) // until the index is read anew
		if _, err := b.take("p"); left != 1 || !isDamage(err) {
			t.Fatalf("%d journals are left, and the takeover gives %v", left, err)
		}
		if report := b.repair("p").Repaired(); !report.EndUnknown || report.NextOffset < 1e9 || sweep() != 0 {
			t.Errorf("the repair gives %+v, and leaves %q", report, walk(t, disk, storage.JournalDir))
		}
	})
}

// Releases without witnesses sweep by the order of names, and remove only files of a journal's form.
func TestJournalThatAnEarlierReleaseSweeps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), true)
		p := b.create("p")
		b.create("idle")
		b.produce(p, -1, 20)
		must.Succeed(t, p.Unbind(t.Context()))
		disk := b.stop(faultfs.SurviveAll)
		for _, dir := range find(t, disk, storage.JournalDir, "/") {
			if strings.HasSuffix(dir, "/open/") {
				continue
			}
			for _, name := range append(find(t, disk, path.Clean(dir), "/open/"), append(find(t, disk, path.Clean(dir), ".journal"), dir)...) {
				remove(t, disk, name)
				newBroker(t, disk.PowerCut(faultfs.SurviveAll), true).mustTake("idle")
			}
		}
	})
}

func TestReadOfDamage(t *testing.T) {
	zero := func(b *broker) {
		file, err := open(b.t, b.fs, "p").OpenWrite(path.Base(onlyLog(b.t, b.fs)))
		must.Succeed(b.t, err)
		_, err = file.WriteAt(make([]byte, 4096), 4096)
		must.Succeed(b.t, errors.Join(err, file.Close()))
	}
	fill := func(t *testing.T, journaled bool) (*broker, *storage.Partition) {
		b := newBroker(t, newDisk(), journaled)
		p := b.create("p")
		for range 100 {
			b.produce(p, -1, 100)
		}
		zero(b)
		return b, p
	}
	inBubble(t, "that the journal has ends the leadership", func(t *testing.T) {
		b, p := fill(t, true)
		if _, err := p.Read(0, storage.ReadOptions{MaxBytes: 1 << 20}); err == nil || p.Err() == nil || p.Damage() != nil {
			t.Fatalf("the read gives %v, the leadership %v", err, p.Err())
		}
		if got := mustConsume(t, b.mustTake("p")); len(got.values) != 100 {
			t.Errorf("%d records are left", len(got.values))
		}
	})
	inBubble(t, "that is synced fails, and writes continue", func(t *testing.T) {
		b, p := fill(t, false)
		if _, err := consume(p); !isDamage(err) || !isDamage(p.Damage()) || !b.logged("partition is damaged") {
			t.Fatalf("the read gives %v", err)
		}
		section, err := p.Read(b.produce(p, -1, 100), storage.ReadOptions{MaxBytes: 1 << 20})
		must.Succeed(t, err)
		section.Release()
	})
	inBubble(t, "by a fenced leader is no damage", func(t *testing.T) {
		b, p := fill(t, false)
		must.Succeed(t, open(t, b.fs, "p").Rmdir(path.Base(find(t, b.fs, "p", "/")[0])))
		if _, err := consume(p); !errors.Is(err, storage.ErrFenced) || p.Damage() != nil {
			t.Errorf("the read gives %v", err)
		}
	})
	inBubble(t, "in a large batch is found when a client is stuck", func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		p := b.create("p")
		b.produce(p, -1, 20_000)
		zero(b)
		if _, err := consume(p); !isDamage(err) {
			t.Errorf("the read gives %v", err)
		}
	})
}

func TestRepairOfALostMarker(t *testing.T) {
	for name, c := range map[string]struct {
		commit, checkpoint bool
		producers          int64
		aborted            int
		committed          []int64 // of the first producer's two records
	}{
		"abort in the tail":            {producers: 1, aborted: 1, committed: []int64{1}},
		"commit in the tail":           {commit: true, producers: 1, aborted: 1, committed: []int64{1}},
		"one offset for two producers": {producers: 2, aborted: 2, committed: []int64{1}},
		"abort that the index knows":   {checkpoint: true, producers: 2, committed: []int64{1}},
		"commit that the index knows":  {commit: true, checkpoint: true, producers: 2, committed: []int64{0, 1}},
	} {
		inBubble(t, name, func(t *testing.T) {
			b := newBroker(t, newDisk(), false)
			p := b.create("p")
			records := []int64{b.produce(p, 0, 10)}
			for id := int64(1); id < c.producers; id++ {
				b.produce(p, id, 10)
			}
			marker := b.end(p, 0, c.commit)
			records = append(records, b.produce(p, 0, 10))
			for id := range c.producers {
				b.end(p, id, true)
			}
			if c.checkpoint {
				must.Succeed(t, p.Handover(t.Context()))
			}
			disk := b.stop(faultfs.SurviveAll)
			spoil(t, disk, marker)
			b = newBroker(t, disk, false)
			p = b.repair("p")
			got, report := mustConsume(t, p), p.Repaired()
			var committed []int64
			for i, offset := range records {
				if got.committed[offset] {
					committed = append(committed, int64(i))
				}
			}
			if bounds := p.Offsets(); !slices.Equal(committed, c.committed) || len(report.Aborted) != c.aborted || bounds.LastStable != bounds.LogEnd ||
				!reflect.DeepEqual(report.Lost, []storage.OffsetRange{{First: marker, Last: marker}}) {
				t.Errorf("records %v are committed; %+v, %+v", committed, bounds, report)
			}
			if again := b.plan("p"); len(again.Findings) > 0 {
				t.Errorf("a second repair finds %v", again.Findings)
			}
		})
	}
}

func TestRepairKeepsWhatItsPlanHasFoundInTheJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), true)
		p := b.create("p")
		for range 20 {
			b.produce(p, -1, 100)
		}
		want := mustConsume(t, p)
		<-time.After(10 * time.Second) // for a checkpoint
		spoil(t, b.fs, 10)
		o := b.options("p")
		o.Repair, o.Plan = true, b.plan("p")
		must.Succeed(t, p.Handover(t.Context()))
		p, err := b.engine.Take(t.Context(), open(t, b.fs, "p"), o)
		must.Succeed(t, err)
		if got := mustConsume(t, p); len(o.Plan.Findings) == 0 || !reflect.DeepEqual(got.values, want.values) {
			t.Errorf("%d records are left; the plan finds %v", len(got.values), o.Plan.Findings)
		}
	})
}

func TestRepairSurvivesAPowerCutAtEveryCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		p := b.create("p")
		for range 20 {
			b.produce(p, -1, 200)
		}
		want, disk := mustConsume(t, p), b.stop(faultfs.SurviveAll)
		spoil(t, disk, 10)
		var images []*faultfs.Crash
		b = newBroker(t, disk, false)
		o := b.options("p")
		o.Repair = true
		_, err := b.engine.Take(t.Context(), open(t, faultfs.NewFault(disk, func(vfs.Op) error {
			images = append(images, disk.PowerCut(faultfs.SurviveSeeded(uint64(len(images)))))
			return nil
		}), "p"), o)
		must.Succeed(t, err)
		synctest.Wait()
		delete(want.values, 10)
		for i, image := range images {
			if got := mustConsume(t, newBroker(t, image, false).repair("p")); !reflect.DeepEqual(got.values, want.values) || len(find(t, image, "p", ".saved")) != 1 {
				t.Fatalf("after call %d, %d records and the files %q are left", i, len(got.values), walk(t, image, "p"))
			}
		}
	})
}

func TestRetentionDoesNotTrustADamagedTimeIndex(t *testing.T) {
	for name, harm := range map[string]func([]byte) []byte{
		"zeroed":    func(data []byte) []byte { return make([]byte, len(data)) },
		"wrong bit": func(data []byte) []byte { data[len(data)-12+3] &^= 0x80; return data },
	} {
		inBubble(t, name, func(t *testing.T) {
			b := newBroker(t, newDisk(), false)
			p := b.create("p")
			for range 20 {
				b.produce(p, -1, 200)
			}
			must.Succeed(t, p.Handover(t.Context()))
			rewrite(t, b.fs, find(t, b.fs, "p", ".timeindex")[0], harm)
			engine, err := storage.NewEngine(storage.Options{RetentionInterval: time.Minute})
			must.Succeed(t, err)
			defer engine.Close()
			p, err = engine.Take(t.Context(), open(t, b.fs, "p"), storage.TakeOptions{Config: b.config})
			must.Succeed(t, err)
			if <-time.After(time.Hour); p.Offsets().LogStart != 0 {
				t.Error("retention has deleted records that are an hour old")
			}
		})
	}
}

// The file has lost more than its damaged batch, so nothing shows how far the log had come.
func TestRepairReusesNoOffsetOfAFileThatIsCutAfterADamagedBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		p := b.create("p")
		for range 4 {
			b.produce(p, -1, 100)
		}
		b = newBroker(t, b.stop(faultfs.SurviveAll), false)
		p = b.mustTake("p") // Its manifest says that four records are synced.
		var last int64
		for range 4 {
			last = b.produce(p, -1, 100)
		}
		disk := b.stop(faultfs.SurviveAll)
		rewrite(t, disk, onlyLog(t, disk), func(data []byte) []byte {
			_, to := place(t, data, 1)
			data[to-10] ^= 1
			return data[:to]
		})
		if report := newBroker(t, disk, false).repair("p").Repaired(); report.NextOffset <= last {
			t.Errorf("offset %d was acknowledged, and the log continues at %d", last, report.NextOffset)
		}
	})
}

func TestLaterDamageOfTheActiveSegmentCountsForLaterTransactions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const producer = 7
		b := newBroker(t, newDisk(), false)
		p := b.create("p")
		b.produce(p, -1, 100)
		file := path.Base(onlyLog(t, b.fs))
		expectAfterDamageAt := func(position int64, want bool) {
			t.Helper()
			must.Succeed(t, p.ReportDamage(t.Context(), storage.Finding{File: file, Offset: position}, 0))
			if got := p.TransactionDamaged(producer); got != want {
				t.Errorf("after damage at byte %d, the transaction is damaged: %t", position, got)
			}
		}
		expectAfterDamageAt(0, false)
		second := p.Size()
		b.produce(p, producer, 100)
		expectAfterDamageAt(0, false)
		expectAfterDamageAt(second, true)
	})
}
