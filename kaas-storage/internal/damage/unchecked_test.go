package damage

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// lastEpochByte is the position of the lowest byte of the leader epoch in a batch.
const lastEpochByte = 15

func TestEarlierLeaderEpochInATailIsDamage(t *testing.T) {
	killed := func(b *broker) *broker { return newBroker(b.t, b.stop(faultfs.SurviveAll), false) }
	// Each history returns the offset at which an epoch begins in the tail.
	for name, history := range map[string]func(*broker, *storage.Partition) (*broker, int64){
		"of the first leader": func(b *broker, p *storage.Partition) (*broker, int64) {
			return b, b.produce(p, -1, 30)
		},
		"after a handover": func(b *broker, p *storage.Partition) (*broker, int64) {
			b.produce(p, -1, 30)
			must.Succeed(b.t, p.Handover(b.t.Context()))
			return b, b.produce(b.mustTake("p"), -1, 30)
		},
		"in the copy of a takeover": func(b *broker, p *storage.Partition) (*broker, int64) {
			b.produce(p, -1, 30)
			b = killed(b)
			b.produce(b.mustTake("p"), -1, 30)
			return b, 0
		},
		"after the copy of a takeover": func(b *broker, p *storage.Partition) (*broker, int64) {
			b.produce(p, -1, 30)
			b = killed(b)
			return b, b.produce(b.mustTake("p"), -1, 30)
		},
		"after a checkpoint": func(b *broker, p *storage.Partition) (*broker, int64) {
			b.produce(p, -1, 30)
			b = killed(b)
			p = b.mustTake("p")
			time.Sleep(5 * time.Minute)
			return b, b.produce(p, -1, 30)
		},
		"after a repair": func(b *broker, p *storage.Partition) (*broker, int64) {
			b.produce(p, -1, 30)
			b.produce(p, -1, 30)
			b = killed(b)
			spoil(b.t, b.fs, 0)
			return b, b.produce(b.repair("p"), -1, 30)
		},
	} {
		inBubble(t, name, func(t *testing.T) {
			b := newBroker(t, newDisk(), false)
			b, offset := history(b, b.create("p"))
			b = killed(b)
			logs := find(t, b.fs, "p", ".log")
			var written storage.Epoch
			rewrite(t, b.fs, logs[len(logs)-1], func(data []byte) []byte {
				from, _ := place(t, data, offset)
				written = storage.Epoch(data[from+lastEpochByte])
				data[from+lastEpochByte]--
				return data
			})
			if _, err := b.take("p"); !isDamage(err) {
				t.Fatalf("the takeover gives %v", err)
			}
			p := b.repair("p")
			if got := p.EpochForOffset(offset); got != written || len(p.Repaired().Lost) > 0 {
				t.Errorf("the epoch is %d, want %d, after the repair %+v", got, written, p.Repaired())
			}
		})
	}
}

func TestRetentionDoesNotTrustADamagedTimestamp(t *testing.T) {
	const maxTimestampAt = 35
	inBubble(t, "with a time index that has lost the same batch", func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		p := b.create("p")
		b.produce(p, -1, 200)
		must.Succeed(t, p.Handover(t.Context()))
		rewrite(t, b.fs, onlyLog(t, b.fs), func(data []byte) []byte {
			data[maxTimestampAt+3] &^= 0x80
			return data
		})
		rewrite(t, b.fs, find(t, b.fs, "p", ".timeindex")[0], func(data []byte) []byte { return make([]byte, len(data)) })
		dropSegmentTable(t, b.fs)
		engine, err := storage.NewEngine(storage.Options{RetentionInterval: time.Minute})
		must.Succeed(t, err)
		defer engine.Close()
		p, err = engine.Take(t.Context(), open(t, b.fs, "p"), storage.TakeOptions{Config: b.config})
		must.Succeed(t, err)
		time.Sleep(time.Hour)
		if p.Offsets().LogStart != 0 {
			t.Error("retention has deleted records that are an hour old")
		}
	})
}

// dropSegmentTable leaves the manifest as a release without that table writes it, so that only the
// files know the timestamps.
func dropSegmentTable(t *testing.T, fs vfs.FS) {
	dir := open(t, fs, "p")
	_, m, err := manifest.ReadHighest(dir)
	must.Succeed(t, err)
	m.Segments = nil
	_, err = m.Write(dir)
	must.Succeed(t, err)
}

func TestRenamedDirectoryKeepsEveryAcknowledgedRecord(t *testing.T) {
	for name, pause := range map[string]time.Duration{"never idle": time.Second, "idle between appends": 20 * time.Second} {
		inBubble(t, name, func(t *testing.T) {
			var stored storedEnd
			b := newBroker(t, newDisk(), false)
			// As on a file server, a short tail gets no checkpoint while appends keep coming.
			engine, err := storage.NewEngine(storage.Options{
				CheckpointAfter: 2 * time.Minute, Journal: storage.JournalOptions{Always: true, BufferBytes: 1 << 20},
			})
			must.Succeed(t, err)
			must.Succeed(t, b.engine.Close())
			b.engine = engine
			b.engine.EnableJournal("broker")
			p := stored.lead(b, 3)
			time.Sleep(time.Second / 2) // between two rounds of housekeeping
			root := open(t, b.fs, ".")
			must.Succeed(t, root.Rename("p", "aside"))
			renamed := time.Now()
			acknowledged := int64(3)
			for p.Err() == nil {
				if late := time.Since(renamed); late > 6*time.Second+pause {
					t.Fatalf("the leader still takes records after %v", late)
				}
				acknowledged = b.produce(p, -1, 100) + 1
				time.Sleep(pause)
			}
			if err := p.Err(); !strings.Contains(err.Error(), "renamed or replaced") {
				t.Errorf("the leadership: %v", err)
			}

			// No manifest at a partition's path names the journal, so nothing keeps it from being swept.
			disk := b.stop(faultfs.SurviveAll)
			if name, err := logtool.BoundJournal(open(t, disk, "aside")); name != "" || err != nil {
				t.Errorf("the renamed directory depends on the journal %q: %v", name, err)
			}
			must.Succeed(t, open(t, disk, ".").Rename("aside", "p"))
			p, err = stored.take(newBroker(t, disk, false))
			must.Succeed(t, err)
			if end := p.Offsets().LogEnd; end != acknowledged {
				t.Errorf("the log ends at %d, want %d", end, acknowledged)
			}
		})
	}
}
