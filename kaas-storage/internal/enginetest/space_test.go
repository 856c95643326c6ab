package enginetest_test

import (
	"bytes"
	"compress/flate"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

func inBubble(t *testing.T, name string, test func(t *testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func usedBytes(t *testing.T, fs vfs.FS) int64 {
	t.Helper()
	usage, err := fs.Usage()
	must.Succeed(t, err)
	return usage.Total - usage.Free
}

// takeEverything is another program that takes every byte, those of the reserve too.
func takeEverything(t *testing.T, fs vfs.FS) {
	t.Helper()
	root, err := fs.OpenDir(".")
	must.Succeed(t, err)
	defer root.Close()
	_ = root.Remove(".kaas-reserve")
	for _, size := range []int{1 << 20, 64 << 10, 4 << 10, 1} {
		for err = nil; err == nil; {
			var file vfs.File
			if file, err = root.Create("other-" + uuid.NewString()); err == nil {
				_, err = file.WriteAt(make([]byte, size), 0)
				err = errors.Join(err, file.Sync(), file.Close())
			}
		}
	}
}

func TestFillLevels(t *testing.T) {
	const size = 24 << 20
	for _, level := range []int64{50, 62, 75, 88, 100} {
		for _, stop := range []string{"clean stop", "kill", "one killed", "power cut"} {
			t.Run(fmt.Sprint(level, "/", stop), func(t *testing.T) {
				if level < 100 {
					testtier.Change(t)
				}
				synctest.Test(t, func(t *testing.T) {
					disk := faultfs.NewCrash(size)
					fillAndStop(t, disk, size, level, stop, func(kill func()) vfs.FS {
						defer kill()
						return disk.PowerCut(faultfs.SurviveSeeded(uint64(level)))
					})
				})
			})
		}
	}
}

// longTails leaves partitions as a broker does that was killed while it had plenty of space.
func longTails(t *testing.T, fs vfs.FS) *fleet {
	t.Helper()
	f := newFleet(t, fs, storage.VolumeOptions{}, 1, 7)
	f.fill(1, 100<<10)
	f.each(func(_ int, l *fleetLog) error { return l.Handover(t.Context()) })
	f.recover()
	f.fill(2, 100<<10)
	f.each(func(_ int, l *fleetLog) error {
		_, err := l.DeleteRecords(t.Context(), min(1, l.Offsets().LogEnd))
		return err
	})
	f.fill(3, 6*900<<10) // after a recovery point in the middle of a segment
	f.kill()
	return f
}

func TestTakeoversShareSpaceForOneTail(t *testing.T) {
	for name, limit := range map[string]func(int64) vfs.Limits{
		"size":  func(n int64) vfs.Limits { return vfs.Limits{Bytes: n} },
		"quota": func(n int64) vfs.Limits { return vfs.Limits{Quota: n} },
	} {
		inBubble(t, name, func(t *testing.T) {
			disk := vfs.NewMem(0)
			f := longTails(t, disk)
			disk.SetLimits(limit(usedBytes(t, disk) + 3<<20))
			f.start(1)
			f.recover()
			f.expectServed()
		})
	}
}

// Earlier releases left the copies of failed takeovers, until the volume had no byte free.
func TestVolumeWithOrphanedFilesNeedsSpaceForOneTail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		f := longTails(t, disk)
		clean := usedBytes(t, disk)
		for i, l := range f.logs {
			dir, err := topicdir.OpenPartition(f.volumes[0], f.topic, int32(i), 0)
			must.Succeed(t, err)
			must.Succeed(t, vfs.WriteFileAtomic(dir, fmt.Sprintf("%020d.%08x.log", 2, l.Epoch()+1), make([]byte, 1<<20)))
			must.Succeed(t, dir.Close())
		}
		disk.SetLimits(vfs.Limits{Bytes: usedBytes(t, disk) + 2<<20})
		f.start(1)
		f.recover()
		f.expectServed()
		synctest.Wait()
		if used := usedBytes(t, disk); used > clean+2<<20 {
			t.Errorf("%d bytes are used, and %d were before the failed takeovers", used, clean)
		}
	})
}

func TestSlowCheckpointLeavesSpaceForTheCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, slow := faultfs.NewCrash(8<<20), make(chan struct{})
		f := newFleet(t, faultfs.NewFault(disk, func(op vfs.Op) error {
			if strings.HasSuffix(op.Name, "index") {
				<-slow
			}
			return nil
		}), storage.VolumeOptions{}, 1, 2)
		f.fill(1, 8<<20)
		f.fs = disk.PowerCut(faultfs.SurviveAll)
		close(slow)
		f.kill()
		f.start(1)
		f.recover()
		f.expectServed()
	})
}

func TestFailedTakeoverRemovesItsCopyUnlessItsManifestMayHaveLanded(t *testing.T) {
	for name, c := range map[string]struct {
		kind        vfs.OpKind
		file        string
		after, kept bool
	}{
		"copy":                {vfs.OpWriteAt, ".log", true, false},
		"sync of the copy":    {vfs.OpSync, ".log", false, false},
		"temporary manifest":  {vfs.OpWriteAt, ".tmp", false, false},
		"rename":              {vfs.OpRename, ".tmp", false, true},
		"reply of the rename": {vfs.OpRename, ".tmp", true, true},
	} {
		inBubble(t, name, func(t *testing.T) {
			disk := newFaulty(64 << 20)
			f := newFleet(t, disk, storage.VolumeOptions{}, 1, 2)
			f.fill(1, 100<<10)
			f.kill()
			f.start(1)
			disk.set(func(op vfs.Op) error {
				if op.Kind == c.kind && op.After == c.after && strings.HasSuffix(op.Name, c.file) {
					return syscall.EIO
				}
				return nil
			})
			if err := f.take(1); !errors.Is(err, syscall.EIO) {
				t.Fatalf("takeover: %v", err)
			}
			disk.set(func(vfs.Op) error { return nil })
			dir, err := topicdir.OpenPartition(f.volumes[0], f.topic, 1, 0)
			must.Succeed(t, err)
			defer dir.Close()
			if _, err := dir.Stat(fmt.Sprintf("%020d.%08x.log", 0, f.logs[1].Epoch()+1)); (err == nil) != c.kept {
				t.Errorf("the copy: %v", err)
			}
			f.recover()
			f.expectServed()
		})
	}
}

func TestQuotaIsAFullVolume(t *testing.T) {
	testtier.Change(t)
	const quota = 16 << 20
	expectFull := func(f *fleet) {
		f.t.Helper()
		for seed := range uint64(3) { // trimmed journals free some of it
			f.fill(seed, 4*quota)
			advance(15 * time.Second)
			f.recover()
		}
		for _, v := range f.volumes {
			if err := v.FullError(); !errors.Is(err, storage.ErrStorageFull) || !strings.Contains(err.Error(), "quota") {
				f.t.Fatalf("the volume says: %v", err)
			}
		}
		f.expectServed()
	}
	inBubble(t, "at a write", func(t *testing.T) {
		disk := faultfs.NewCrash(0)
		disk.SetLimits(vfs.Limits{Quota: quota})
		f := newFleet(t, disk, storage.VolumeOptions{Reserve: 4 << 20}, 2, 5)
		expectFull(f)
		f.expectWayOut()
	})
	inBubble(t, "at a sync", func(t *testing.T) {
		disk := vfs.NewMem(0)
		f := newFleet(t, faultfs.NewFault(disk, func(op vfs.Op) error {
			if op.Kind == vfs.OpSync && !op.After && usedBytes(t, disk) > quota {
				return syscall.EDQUOT
			}
			return nil
		}), storage.VolumeOptions{Reserve: 8 << 20}, 1, 4)
		expectFull(f)
		f.expectWayOut()
	})
}

func TestReadsGoOnWithoutAnySpace(t *testing.T) {
	for name, limits := range map[string]vfs.Limits{"bytes": {Bytes: 1}, "inodes": {Inodes: 1}, "quota": {Quota: 1}} {
		for _, then := range []string{"space returns", "deletion"} {
			inBubble(t, name+"/"+then, func(t *testing.T) {
				server := fileserver.New(fileserver.Policy{})
				f := newFleet(t, server.Client("a").Process("a"), storage.VolumeOptions{Reserve: 64 << 10}, 1, 4)
				f.fill(1, 300<<10)
				f.config.SegmentBytes = 1
				for _, l := range f.logs {
					l.SetConfig(f.config)
				}
				server.SetLimits(limits)
				f.fill(2, 1<<20)
				advance(time.Minute)
				f.expectServed()
				if err := f.append(f.logs[1], 1); !errors.Is(err, storage.ErrStorageFull) {
					t.Fatalf("append: %v", err)
				}
				if then == "deletion" {
					f.kill()
					f.start(1)
					must.Succeed(t, topicdir.DropRecords(t.Context(), f.volumes[0], f.topic))
					if epoch, err := topicdir.HighestEpoch(t.Context(), f.volumes[0], f.topic); epoch != f.logs[0].Epoch() {
						t.Errorf("highest epoch %d without the records: %v", epoch, err)
					}
					must.Succeed(t, topicdir.Delete(t.Context(), f.volumes[0], f.topic, func(storage.Epoch) error { return nil }))
					return
				}
				server.SetLimits(vfs.Limits{})
				f.expectWayOut()
			})
		}
	}
}

// A write that is repeated must still sync the name of the file that its first attempt has made.
func TestRefusedWriteIsRepeatedDurably(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := faultfs.NewCrash(0)
		firstWrite := func(op vfs.Op) bool { return op.Kind == vfs.OpWriteVec && !op.After }
		f := newFleet(t, faultfs.NewFault(disk, faultfs.FailNth(1, firstWrite, vfs.ErrShortWrite{N: 70, Err: syscall.EDQUOT})), storage.VolumeOptions{}, 1, 2)
		must.Succeed(t, f.append(f.logs[1], 1000))
		f.fs = disk.PowerCut(faultfs.SurviveNone)
		f.kill()
		f.start(1)
		f.recover()
		f.expectServed()
	})
}

func TestEssentialWritesGoBelowTheFloor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, vfs.NewMem(8<<20), storage.VolumeOptions{MinFree: 1 << 30}, 1, 2)
		if err := f.append(f.logs[1], 1); !errors.Is(err, storage.ErrStorageFull) || !strings.Contains(err.Error(), "volume v") {
			t.Fatalf("append below the floor: %v", err)
		}
		marker, err := f.logs[1].AppendMarker(storage.MarkerAppend{ProducerID: 1})
		must.Succeed(t, err)
		must.Succeed(t, marker.WaitDurable(t.Context()))
		essential := f.logs[0]
		for range 16 { // twice the volume's size, trimmed as a coordinator does
			end := essential.Offsets().LogEnd
			for range 64 {
				must.Succeed(t, f.append(essential, 16<<10))
			}
			_, err := essential.DeleteRecords(t.Context(), end)
			must.Succeed(t, err)
			advance(time.Second)
		}
		for err == nil {
			err = f.append(essential, 16<<10)
		}
		if !errors.Is(err, storage.ErrStorageFull) || essential.Err() != nil {
			t.Errorf("at the hard margin: %v; the leadership: %v", err, essential.Err())
		}
	})
}

func TestPreallocationTakesNoSpaceFromASmallVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := faultfs.NewCrash(40 << 20)
		f := newFleet(t, disk, storage.VolumeOptions{}, 1, 3)
		f.fill(1, 18<<20)
		if used := usedBytes(t, disk); used > 24<<20 {
			t.Errorf("%d bytes are used for 18 MiB", used)
		}
	})
}

func TestPreallocatedBlocksAreFreed(t *testing.T) {
	for name, leave := range map[string]func(f *fleet){
		"roll": func(f *fleet) {
			must.Succeed(f.t, f.append(f.logs[1], 300<<10)) // past the zeros, which are cut off anyway
			f.config.SegmentBytes = 1
			f.logs[1].SetConfig(f.config)
			must.Succeed(f.t, f.append(f.logs[1], 1))
		},
		"handover": func(f *fleet) {
			must.Succeed(f.t, f.logs[1].Handover(f.t.Context()))
			f.recover()
		},
	} {
		inBubble(t, name, func(t *testing.T) {
			disk := faultfs.NewCrash(0)
			f := newFleet(t, disk, storage.VolumeOptions{}, 1, 2)
			f.fill(1, 9<<20)
			before := usedBytes(t, disk)
			leave(f)
			synctest.Wait()
			if after := usedBytes(t, disk); before < 16<<20 || after > 11<<20 {
				t.Errorf("9 MiB took %d bytes, and then %d", before, after)
			}
			f.expectServed()
		})
	}
}

// Only a manifest fits: the tail cannot be copied, and the old records are what can be freed.
func TestSuspendedPartitionDeletesUpToItsRecoveryPoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := newFaulty(64 << 20)
		f := newFleet(t, disk, storage.VolumeOptions{}, 1, 2)
		l := f.logs[1]
		f.fill(1, 100<<10)
		must.Succeed(t, l.Handover(t.Context()))
		f.recover()
		recovered := l.Offsets().LogEnd
		f.fill(2, 100<<10)
		disk.set(func(op vfs.Op) error {
			if op.Kind == vfs.OpSync && !strings.Contains(op.Name, "manifest") {
				return syscall.EDQUOT
			}
			return nil
		})
		f.fill(3, 100<<10)
		if _, err := l.DeleteRecords(t.Context(), -1); !errors.Is(err, storage.ErrStorageFull) || l.Offsets().LogStart != recovered {
			t.Fatalf("log start %d, want %d: %v", l.Offsets().LogStart, recovered, err)
		}
		advance(time.Minute)
		f.expectServed()
		disk.set(func(vfs.Op) error { return nil })
		advance(2 * time.Second)
		if err := l.Err(); !errors.Is(err, storage.ErrStorageFull) {
			t.Fatalf("the leadership, with space for a takeover: %v", err)
		}
		f.recover()
		if start := l.Offsets().LogStart; start != recovered {
			t.Errorf("log start %d after the takeover, want %d", start, recovered)
		}
		f.expectServed()
	})
}

func TestTopicThatDoesNotFitIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		disk.SetLimits(vfs.Limits{Inodes: 200})
		f := newFleet(t, disk, storage.VolumeOptions{}, 1, 30)
		err := topicdir.Create(t.Context(), f.volumes[0], topicdir.Topic{Name: "more", ID: uuid.UUID{2}, Partitions: 40}, 0, 0)
		if usage, _ := disk.Usage(); !errors.Is(err, storage.ErrStorageFull) || usage.FreeInodes < 50 {
			t.Errorf("%d inodes are free after: %v", usage.FreeInodes, err)
		}
		must.Succeed(t, topicdir.Create(t.Context(), f.volumes[0], f.topic, 0, 0))
	})
}

func TestReserveCannotBeCompressed(t *testing.T) {
	disk := vfs.NewMem(0)
	_, err := storage.OpenVolume(disk, storage.VolumeOptions{Reserve: 64 << 10})
	must.Succeed(t, err)
	root, err := disk.OpenDir(".")
	must.Succeed(t, err)
	reserve, err := vfs.ReadFile(root, ".kaas-reserve", 1<<20)
	must.Succeed(t, err)
	var packed bytes.Buffer
	packer, _ := flate.NewWriter(&packed, flate.BestSpeed)
	_, err = packer.Write(reserve)
	must.Succeed(t, errors.Join(err, packer.Close()))
	if packed.Len() < 64<<10 {
		t.Errorf("the reserve takes %d bytes when compressed", packed.Len())
	}
}

func TestUnfinishedReserveIsLeftToItsWriterForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		root, err := disk.OpenDir(".")
		must.Succeed(t, err)
		must.Succeed(t, vfs.WriteFileAtomic(root, ".kaas-reserve", []byte("xx")))
		v, err := storage.OpenVolume(disk, storage.VolumeOptions{Reserve: 64 << 10})
		must.Succeed(t, err)
		for _, want := range []int64{2, 64 << 10} {
			must.Succeed(t, v.Refresh())
			if entry, _ := root.Stat(".kaas-reserve"); entry.Size != want || v.Full() {
				t.Errorf("the reserve has %d bytes, want %d; full: %t", entry.Size, want, v.Full())
			}
			advance(time.Minute)
		}
	})
}

func TestEarlyCheckpointsKeepTheirBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newJournalBroker(t, newJournalServer(), "a", storage.Options{CheckpointEarly: true})
		partitions := b.takeMany(40)
		checkpoints := 0
		after := func(d time.Duration) int {
			checkpoints += b.count(vfs.OpRename, "manifest", func() { advance(d) })
			return checkpoints
		}
		appendDurable(t, partitions[0], records(t, "x", 1, 1))
		if early, due := after(4*time.Second), after(2*time.Second); early != 0 || due != 1 {
			t.Errorf("%d checkpoints after 4 idle seconds, %d after 6", early, due)
		}
		for _, p := range partitions {
			appendDurable(t, p, records(t, "x", 1, 1))
		}
		if n := after(time.Minute); n < 6 || n > 9 {
			t.Errorf("%d checkpoints in a minute, want a burst of 4 and one every 15 seconds", n)
		}
	})
}
