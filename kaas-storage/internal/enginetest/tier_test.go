package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestTiered(t *testing.T) {
	run := func(name string, test func(*testing.T, *tiered)) {
		inBubble(t, name, func(t *testing.T) { test(t, newTiered(t)) })
	}
	run("reads", func(t *testing.T, f *tiered) {
		f.upload(10, 50, 30, 20)
		f.restart()
		f.requests.Store(0)
		f.take()
		section, err := f.section(1)
		must.Succeed(t, err)
		section.Release()
		f.is("3", f.requests.Load())
		f.has("0 3 4 4")
		f.serves(f.log...)
		since, err := f.OffsetForTimestamp(t.Context(), 11, 4)
		f.is("1 <nil>", since.Offset, err)
		_, err = f.DeleteRecords(t.Context(), 2)
		must.Succeed(t, err)
		newest, err := f.MaxTimestampOffset(t.Context(), 4)
		f.is("2 <nil>", newest.Offset, err)
		f.tier()
		f.has("2 3 4 2")
		inspection, err := logtool.Inspect(f.dir())
		must.Succeed(t, err)
		must.Succeed(t, inspection.Verify(func(found storage.Finding) { t.Error(found) }))
	})
	run("sync", func(t *testing.T, f *tiered) {
		f.upload(1)
		f.set(func(c *storage.Config) { c.FlushMessages = 100 })
		f.add(storagetest.Stamped(t, 2))
		// The store hangs and no time passes, so neither a checkpoint nor the flush timer syncs.
		resumed, done := make(chan struct{}), make(chan error)
		f.store.Set(func(_ context.Context, op remotetest.Op) error {
			if op.Kind == remotetest.Put {
				<-resumed
			}
			return nil
		})
		syncs := f.broker.count(vfs.OpSync, ".log", func() { go func() { done <- f.Tier(t.Context()) }() })
		close(resumed)
		must.Succeed(t, <-done)
		f.is("1", syncs)
	})
	run("transactions", func(t *testing.T, f *tiered) {
		f.add(storagetest.Stamped(t, 1))
		f.add(storagetest.Transactional(t, 7, 0, 0, 1))
		f.upload(1)
		f.has("0 1 1 1")
		_, err := f.AppendMarker(storage.MarkerAppend{ProducerID: 7})
		must.Succeed(t, err)
		f.add(storagetest.Stamped(t, 1))
		for _, want := range []string{"[] true", "[{7 1 3 4}] false"} {
			section, err := f.section(1)
			must.Succeed(t, err)
			f.tier()
			aborted, err := section.Aborted()
			section.Release()
			f.is(want, aborted, errors.Is(err, storage.ErrNotCached))
		}
	})
	run("missing", func(t *testing.T, f *tiered) {
		for _, lose := range []func(key string) error{
			func(key string) error { return f.store.Delete(t.Context(), key) },
			func(key string) error { return f.store.Put(t.Context(), key, remote.Bytes([]byte("cut"))) },
		} {
			f.upload(1, 2)
			must.Succeed(t, lose("p/"+f.objects()[len(f.objects())-1].String()))
			f.add(storagetest.Stamped(t, 3))
			f.is("true", f.Tier(t.Context()) != nil)
			f.tier()
			f.serves(f.log...)
		}
	})
	run("lookup after a repeated upload", func(t *testing.T, f *tiered) {
		f.add(storagetest.Stamped(t, 10))
		f.add(storagetest.Stamped(t, 11))
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = int64(2 * len(f.log[0])) })
		f.upload(12)
		f.serves(f.log...) // caches a block that reaches into the next object
		must.Succeed(t, f.store.Delete(t.Context(), "p/"+f.objects()[0].String()))
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = 0 })
		f.is("true", f.Tier(t.Context()) != nil)
		f.add(storagetest.Stamped(t, 50))
		f.upload(60)
		since, err := f.OffsetForTimestamp(t.Context(), 50, 5)
		f.is("3 <nil>", since.Offset, err)
	})
	run("retention", func(t *testing.T, f *tiered) {
		f.upload(1, time.Now().UnixMilli(), 2, 3, 4)
		f.set(func(c *storage.Config) { c.RetentionAge = time.Hour })
		time.Sleep(6 * time.Minute)
		f.tier()
		f.has("1 4 5 4")
		f.set(func(c *storage.Config) { c.RetentionAge, c.RetentionBytes = -1, int64(2*len(f.log[0])+1) })
		f.tier()
		f.has("2 4 5 3")
	})
	run("restore", func(t *testing.T, f *tiered) {
		later := logtool.RemoteKey{End: 2, Epoch: f.Epoch(), Run: 1}
		must.Succeed(t, f.store.Put(t.Context(), "p/"+later.String(), remote.Bytes([]byte("x"))))
		f.take()
		f.upload(1, 2, 3)
		f.has("0 2 3 4")
	})
	run("disabling", func(t *testing.T, f *tiered) {
		f.upload(1, 2, 3)
		f.set(func(c *storage.Config) { c.Remote.Enabled = false })
		f.upload(4, 5)
		f.has("0 2 3 3")
		f.is("0", f.broker.count(vfs.OpCreate, ".log", func() { must.Succeed(t, f.Compact(t.Context())) }))
		f.set(func(c *storage.Config) { c.Remote.DeleteOnDisable = true })
		f.upload(6, 7)
		f.has("2 2 -1 0")
		f.is("false", f.Tiers().Remote)
	})
	run("faults", func(t *testing.T, f *tiered) {
		f.upload(1, 2)
		for _, hook := range []remotetest.Hook{remotetest.Hang, func(_ context.Context, op remotetest.Op) error {
			if len(op.Data) == len(f.log[0]) {
				op.Data[70]++
			}
			return nil
		}} {
			f.store.Set(hook)
			_, err := f.section(0)
			f.refuses(err, storage.ErrRemote)
			time.Sleep(2 * time.Second)
		}
		f.store.Set(nil)
		f.serves(f.log...)
	})
	run("fillers", func(t *testing.T, f *tiered) {
		f.create("mirror", storage.InitFollowingPartition)
		for offset := int64(5); offset < 40; offset += 10 {
			f.log = append(f.log, sourceBatch(offset, 1))
			must.Succeed(t, f.mirror(sourceBatch(offset, 1)))
			f.tier()
		}
		f.has("0 35 37 4")
		f.serves(f.log...)
	})
	run("once compacted", func(t *testing.T, f *tiered) {
		for _, keys := range []int64{0, 10, 0, 0, 20} {
			f.add(sourceBatch(keys, 0))
		}
		must.Succeed(t, f.Compact(t.Context()))
		before := f.consume(1000)
		f.tier()
		f.has("0 8 10 1")
		f.serves(before)
	})
	run("read-ahead", func(t *testing.T, f *tiered) {
		f.upload(make([]int64, 30)...)
		misses := 0
		for offset := int64(0); offset < 30; synctest.Wait() {
			section, err := f.Read(offset, storage.ReadOptions{AtLeastOneBatch: true})
			if errors.Is(err, storage.ErrNotCached) {
				misses++
				continue
			}
			must.Succeed(t, err)
			section.Release()
			offset++
		}
		f.is("2", misses)
	})
	const manifest, file = "manifest.00000065", "00000000000000000002.00000065.log"
	for name, lost := range map[string][]string{"manifest": {manifest}, "file": {file}, "both": {manifest, file}} {
		run("repair of "+name, func(t *testing.T, f *tiered) {
			f.upload(1, 2, 3)
			must.Succeed(t, f.Handover(t.Context()))
			synctest.Wait()
			for _, name := range lost {
				must.Succeed(t, f.dir().Remove(name))
			}
			f.restart()
			f.options.Repair = true
			f.take()
			for range 2 {
				all := f.consume(1000)
				f.is(fmt.Sprint([]byte(f.log[2])), all[2*len(f.log[0]):][:len(f.log[0])])
				f.upload(4)
				f.options.Repair = false
				f.take()
			}
		})
	}
	run("takeover of 100000 segments", func(t *testing.T, f *tiered) {
		var calls []string
		for i, tiers := range []string{
			`"logStart":100000`, `"remote":{"localStart":100000,"runs":[{"id":"1","end":100000,"bytes":7800000}]}`,
		} {
			body := `{"ownFirst":100000,"recoveryPoint":100000,"recoverySegment":100000,` + tiers + `}`
			sum := crc32.Checksum([]byte(body), crc32.MakeTable(crc32.Castagnoli))
			calls = append(calls, f.broker.tally(func() {
				f.create(fmt.Sprint("q", i), func(dir vfs.Dir, _ storage.Epoch) error {
					return vfs.WriteFileAtomic(dir, "manifest.00000000", fmt.Appendf(nil, `{"version":4,"checksum":"%08x","body":%s}`, sum, body))
				})
			}))
		}
		f.is(calls[0], calls[1])
		f.is("0 100000", f.requests.Load(), f.Tiers().TieredEnd)
	})
	run("more cold partitions than fit", func(t *testing.T, f *tiered) {
		const partitions, segments, size = 60, 4, 16 << 10
		f.cacheBytes = partitions / 4 * size
		f.restart()
		next := map[*storage.Partition]int64{}
		for i := range partitions {
			f.create(fmt.Sprint("q", i), storage.InitPartition)
			for range segments + 1 {
				f.add(sourceBatch(0, 0, func(b *batch.Builder) { b.Add(1, nil, make([]byte, size)) }))
				f.tier()
			}
			next[f.Partition] = 0
		}
		var read int64
		for round := 0; len(next) > 0; round++ {
			// Blocks that are downloaded and not read yet must be in the cache. Indexes take under 3 %.
			if unread := f.downloaded.Load() - read; round > 1000 || unread > f.cacheBytes+partitions*segments*size*3/100 {
				t.Fatalf("round %d: %d bytes are not read", round, unread)
			}
			for p, offset := range next {
				if section, err := p.Read(offset, storage.ReadOptions{AtLeastOneBatch: true}); !errors.Is(err, storage.ErrNotCached) {
					must.Succeed(t, err)
					read += section.Size()
					section.Release()
					if next[p] += 3; next[p] == 3*segments {
						delete(next, p)
					}
				}
			}
			synctest.Wait()
		}
		if ratio := float64(f.downloaded.Load()) / float64(read); ratio > 1.05 {
			t.Fatalf("%.2f bytes were downloaded for each byte read", ratio)
		}
	})
}
