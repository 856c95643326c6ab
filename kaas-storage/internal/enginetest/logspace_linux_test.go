package enginetest_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/loopfs"
)

// fillLog appends until the disk is full, and returns the bytes that were acknowledged.
func fillLog(t *testing.T, log *storage.Log, size int) (bytes int) {
	t.Helper()
	for ; ; bytes += size {
		if _, err := log.Append(t.Context(), storage.Record{Value: make([]byte, size)}); err != nil {
			expectError(t, err, storage.ErrStorageFull)
			return bytes
		}
	}
}

func TestLogThatHasFilledItsDiskOpensAndTrims(t *testing.T) {
	testtier.Change(t)
	const capacity = 24 << 20
	for _, kind := range []string{"tmpfs", "ext4", "xfs"} {
		for _, size := range []int{10_000, 1 << 20} {
			t.Run(fmt.Sprint(kind, "/", size), func(t *testing.T) {
				ctx, disk := t.Context(), openLoop(t, loopfs.New(t, kind, capacity, 0))
				crashed := openLog(t, disk)
				defer crashed.Close(ctx)
				filled := fillLog(t, crashed, size)
				if filled < capacity*3/4 {
					t.Errorf("the disk is full after %d bytes", filled)
				}
				must.Succeed(t, openLog(t, disk).Close(ctx))

				log := openLog(t, disk)
				_, end := log.Bounds()
				if end != int64(filled/size) {
					t.Errorf("the log ends at %d after %d records", end, filled/size)
				}
				must.Succeed(t, lastError(log.Read(0)))
				crashed.Close(ctx)                                      // its open files hold their space
				if must.Succeed(t, log.Trim(ctx, end)); kind == "xfs" { // it frees removed files in the background
					must.Succeed(t, log.Close(ctx))
					return
				}
				if again := fillLog(t, log, size); again < capacity*3/4 {
					t.Errorf("after Trim, the disk is full after %d bytes", again)
				}
				_, end = log.Bounds()
				must.Succeed(t, errors.Join(log.Trim(ctx, end), errorOf(log.Append(ctx, keyValue("k", 0))), log.Close(ctx)))
			})
		}
	}
}

func TestRunsThatFillTheDiskLoseNothingToAMerge(t *testing.T) {
	testtier.Change(t)
	const capacity, size = 24 << 20, 200 << 10
	for _, kind := range []string{"tmpfs", "ext4"} {
		t.Run(kind, func(t *testing.T) {
			ctx, disk := t.Context(), openLoop(t, loopfs.New(t, kind, capacity, 0))
			var err error
			var end int64
			for err == nil {
				log := openLog(t, disk)
				err = appendOffset(ctx, log, size)
				_, end = log.Bounds()
				must.Succeed(t, log.Close(ctx))
			}
			expectError(t, err, storage.ErrStorageFull)
			if merged := storedManifest(t, disk).Compacted; end*size < capacity*2/3 || len(merged) == 0 {
				t.Errorf("the disk is full after %d bytes and %d merges", end*size, len(merged))
			}
			must.Succeed(t, checkOffsets(ctx, disk, 0, end))
		})
	}
}
