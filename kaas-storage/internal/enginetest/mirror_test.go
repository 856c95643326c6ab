package enginetest_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestMirrorServesTheSourcesBytes(t *testing.T) {
	const far = 5 << 30 // takes three fillers
	source := []batch.Batch{
		sourceBatch(3, 2), sourceBatch(5, 2), sourceBatch(8, 2), sourceBatch(20, 4), sourceBatch(far, 4), sourceBatch(far+9, 7), sourceBatch(far+20, 7),
	}
	for name, event := range map[string]func(*follower){
		"tail cache":     func(*follower) {},
		"journal replay": (*follower).failOver,
		"handover":       func(f *follower) { must.Succeed(f.t, f.Handover(f.t.Context())); f.failOver() },
		"retention":      func(*follower) { advance(6 * time.Minute) },
		"compaction":     func(f *follower) { must.Succeed(f.t, f.Compact(f.t.Context())) },
		"promotion":      func(f *follower) { must.Succeed(f.t, f.Promote(f.t.Context())); f.failOver() },
		"move": func(f *follower) {
			other, err := storage.OpenVolume(vfs.NewMem(64<<20), storage.VolumeOptions{ClusterID: "c", ID: "other"})
			must.Succeed(f.t, errors.Join(err, f.broker.fs.MkdirAll("copy")))
			must.Succeed(f.t, f.Move(f.t.Context(), storage.MoveOptions{Volume: other, Dir: f.broker.open("copy")}))
			f.options.Path = "copy"
			f.failOver()
		},
	} {
		inBubble(t, name, func(t *testing.T) {
			f := newFollower(t, func(c *storage.Config) { c.AppendTime, c.FlushMessages, c.IndexInterval = true, 1000, 1 })
			f.serves()
			for _, b := range source {
				must.Succeed(t, f.mirror(b))
			}
			event(f)
			f.serves(source...)
			if s := f.Mirror(); s.Following == (name == "promotion") || s.End != far+22 || s.LastEnd != s.End || s.LastEpoch != 7 {
				t.Errorf("state %+v", s)
			}
			if found, err := f.OffsetForTimestamp(t.Context(), 15, far); err != nil || found.Offset != 20 || found.LeaderEpoch != 4 {
				t.Errorf("a time in a gap finds %+v, %v", found, err)
			}
			if epoch, end := f.OffsetForLeaderEpoch(3); epoch != 2 || end != 20 {
				t.Errorf("epoch 3 is answered with epoch %d and offset %d", epoch, end)
			}
			must.Succeed(t, f.Handover(t.Context()))
			inspection, err := logtool.Inspect(f.dir())
			must.Succeed(t, err)
			must.Succeed(t, inspection.Verify(func(found storage.Finding) { t.Error(found) }))
		})
	}
}

func TestMirrorStopsAtABadBatch(t *testing.T) {
	flipped := func(at int) batch.Batch {
		b := sourceBatch(2, 5)
		b[at] ^= 2
		return b
	}
	for name, c := range map[string]struct {
		bad  batch.Batch
		says string
	}{
		"cut short":       {sourceBatch(2, 5)[:70], ""},
		"checksum":        {flipped(70), "wrong checksum"},
		"old format":      {flipped(16), "format v2"},
		"overlap":         {sourceBatch(1, 5), "logs differ"},
		"falling epoch":   {sourceBatch(2, 4), "falls from 5 to 4"},
		"leader's epoch":  {sourceBatch(2, mirrorFloor+1), "limit of 100"},
		"huge gap":        {sourceBatch(1<<41+3, 5), "too far ahead"},
		"offset overflow": {sourceBatch(math.MaxInt64, 5), "too far ahead"},
	} {
		inBubble(t, name, func(t *testing.T) {
			f, good := newFollower(t), sourceBatch(0, 5)
			ticket, n, err := f.AppendMirrored(slices.Concat(good, c.bad))
			refused, _ := errors.AsType[*storage.MirrorError](err)
			if n != len(good) || (refused == nil) != (c.says == "") || refused != nil && (refused.Offset != 2 || !strings.Contains(refused.Cause, c.says)) {
				t.Fatalf("took %d bytes: %v", n, err)
			}
			must.Succeed(t, ticket.WaitDurable(t.Context()))
			must.Succeed(t, f.mirror(sourceBatch(2, -1)))
			f.serves(good, sourceBatch(2, 5))
		})
	}
}

// Whatever a source sends, the next leader finds the same log, and can promote it.
func FuzzAppendMirrored(f *testing.F) {
	marker, _ := batch.NewMarkerBatch(batch.Marker{}, 1, 0, 0)
	f.Add([]byte(slices.Concat(marker, sourceBatch(7, 3))))
	f.Add([]byte(sourceBatch(4, 1, func(b *batch.Builder) { b.ProducerID, b.Transactional = 1, true })))
	f.Fuzz(func(t *testing.T, data []byte) {
		data = slices.Clone(data)
		for b, rest, err := batch.Next(data); err == nil; b, rest, err = batch.Next(rest) {
			b.SetMaxTimestamp(b.MaxTimestamp()) // corrects the checksum
		}
		synctest.Test(t, func(t *testing.T) {
			f := newFollower(t)
			_ = f.mirror(data)
			offsets, log := f.Offsets(), f.consume(1<<20)
			if f.failOver(); f.Offsets() != offsets || !bytes.Equal(f.consume(1<<20), log) {
				t.Fatalf("the log with %+v has changed, and has %+v", offsets, f.Offsets())
			}
			must.Succeed(t, f.Promote(t.Context()))
			f.failOver()
		})
	})
}

func TestMirrorThatMayMissTombstones(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower(t, func(c *storage.Config) { c.Compact, c.DeleteRetention = true, time.Minute })
		advance(2 * time.Minute)
		must.Succeed(t, f.mirror(sourceBatch(5, 0))) // it was empty
		advance(2 * time.Minute)
		f.NoteCaughtUp(time.Now())
		synctest.Wait()
		f.failOver()
		must.Succeed(t, f.mirror(sourceBatch(10, 0)))
		advance(2 * time.Minute)
		f.failOver()
		must.Succeed(t, f.mirror(sourceBatch(12, 0))) // not compacted
		for _, b := range []batch.Batch{sourceBatch(15, 0), sourceBatch(14, 0, func(b *batch.Builder) { b.ExtendTo(2) })} {
			if err := f.mirror(b); !strings.Contains(fmt.Sprint(err), "delete.retention.ms") {
				t.Errorf("offset %d: %v", b.BaseOffset(), err)
			}
		}
	})
}

func TestMirrorOfAnEmptiedSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const start = 3 << 30
		f := newFollower(t)
		must.Succeed(t, f.mirror(sourceBatch(0, 1, func(b *batch.Builder) { b.ProducerID, b.Transactional = 1, true })))
		f.refuses(f.FollowLogStart(t.Context(), start), storage.ErrOffsetOutOfRange)
		for range 2 {
			must.Succeed(t, f.ResetMirror(t.Context(), start))
			if f.failOver(); f.Offsets().LogStart != start || f.Offsets().LogEnd != start || len(f.Producers()) > 0 {
				t.Fatalf("offsets %+v, producers %v", f.Offsets(), f.Producers())
			}
		}
		must.Succeed(t, f.mirror(sourceBatch(start, 2)))
		must.Succeed(t, f.Handover(t.Context()))
		f.failOver()
		f.serves(sourceBatch(start, 2))
	})
}

func TestManifestDecidesWhoWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower(t)
		stored := func(promoted bool) {
			if state, err := logtool.ReadMirrorState(f.dir()); err != nil || state.Promoted != promoted {
				t.Errorf("state %+v, %v", state, err)
			}
		}
		stored(false)
		_, err := f.AppendMarker(storage.MarkerAppend{})
		f.refuses(err, storage.ErrFollowing)
		_, err = f.DeleteRecords(t.Context(), 0)
		f.refuses(err, storage.ErrFollowing)
		must.Succeed(t, f.Promote(t.Context()))
		stored(true)
		f.refuses(f.mirror(sourceBatch(0, 0)), storage.ErrNotFollowing)
		f.refuses(f.ResetMirror(t.Context(), 0), storage.ErrNotFollowing)
		f.refuses(f.FollowLogStart(t.Context(), 0), storage.ErrNotFollowing)
	})
}

func TestPromotionKeepsAProducerInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower(t)
		first, second := storagetest.Sequenced(t, 1, 0, 5, 1), storagetest.Sequenced(t, 1, 0, 6, 1)
		must.Succeed(t, f.mirror(storagetest.Sequenced(t, 1, 0, 4, 1)))
		must.Succeed(t, f.Promote(t.Context()))
		_, err := f.Append(second, storage.AppendOptions{Pipelined: true})
		f.refuses(err, storage.ErrFirstSequence)
		storagetest.Append(t, f.Partition, first)
		storagetest.Append(t, f.Partition, second)
	})
}

func TestPromotedLogDoesNotEndInAFiller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower(t)
		must.Succeed(t, f.mirror(batch.NewFiller(0, 9, 0, 0))) // as if a crash had taken the batch after it
		f.serves()
		must.Succeed(t, f.Promote(t.Context()))
		if b, _, err := batch.Next(f.consume(1)); err != nil || !b.Control() || b.LastOffset()+1 != f.Offsets().LogEnd || f.Mirror().End != 10 {
			t.Errorf("read %x, %v, in state %+v", b, err, f.Mirror())
		}
	})
}

func TestRepairSealsAMirror(t *testing.T) {
	for _, lost := range []string{"segment", "manifest"} {
		inBubble(t, lost, func(t *testing.T) {
			f := newFollower(t, func(c *storage.Config) { c.SegmentBytes = 160 })
			source := []batch.Batch{sourceBatch(1, 1), sourceBatch(5, 2)}
			must.Succeed(t, f.mirror(source...))
			synctest.Wait()
			must.Succeed(t, f.Handover(t.Context()))
			<-f.Closed()
			name := f.manifest()
			if lost == "segment" {
				name, source = fmt.Sprintf("%020d.%08x.log", 0, f.Epoch()), source[1:]
			}
			must.Succeed(t, f.dir().Remove(name))
			f.options.Repair, f.options.Following = true, lost == "manifest"
			f.failOver()
			f.options.Repair = false
			f.failOver()
			if s := f.Mirror(); !s.Sealed || s.End != 7 || !bytes.HasPrefix(f.consume(1000), slices.Concat(source...)) {
				t.Fatalf("state %+v, log %x", s, f.consume(1000))
			}
			f.refuses(f.mirror(sourceBatch(20, -1)), storage.ErrNotFollowing)
			must.Succeed(t, f.Promote(t.Context()))
			storagetest.Append(t, f.Partition, sourceBatch(0, 0))
		})
	}
}

func TestMirrorLeavesSpaceToProducers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(4 << 20)
		volume, err := storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: "c", ID: "v"})
		must.Succeed(t, errors.Join(err, disk.MkdirAll("mirror")))
		dir, err := volume.OpenDir("mirror")
		must.Succeed(t, errors.Join(err, storage.InitFollowingPartition(dir, mirrorFloor)))
		b, f := newBench(t, disk, storage.Options{}), &follower{t: t}
		b.config.SegmentBytes = 64 << 10 // a larger file in memory grows in steps above the margin
		f.Partition, err = b.engine.Take(t.Context(), dir, storage.TakeOptions{Volume: volume, Config: b.config})
		large := func(b *batch.Builder) { b.Add(0, nil, make([]byte, 50<<10)) }
		for err == nil {
			err = f.mirror(sourceBatch(f.Offsets().LogEnd, 0, large))
			advance(time.Second)
		}
		f.refuses(err, storage.ErrStorageFull)
		must.Succeed(t, volume.FullError())
		must.Succeed(t, f.Promote(t.Context()))
		storagetest.Append(t, f.Partition, sourceBatch(0, 0, large))
	})
}
