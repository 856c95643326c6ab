package leftovers_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/leftovers"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestSweeper(t *testing.T) {
	const soon, retention, never = 4 * time.Minute, time.Hour, 24 * time.Hour
	const starting = ".kaas-latency.9" // of a live broker that has not joined
	random := rand.Text()
	removedAfter := map[string]time.Duration{
		"..kaas-assignment." + random + ".tmp":            retention,
		".kaas-snapshots/..scrub.json." + random + ".tmp": retention,
		".kaas-probe." + strings.ToLower(random) + "/":    retention,
		".notes.tmp":                       never,
		"orders/.a." + random + ".tmp":     never,
		".kaas-locks/fenced." + random:     never,
		"signs/controller.00000001.12.7./": never,
		starting:                           never,
	}
	for _, pattern := range []string{".kaas-latency.%d", ".kaas-shared.%d.1000", ".kaas-space.%d.0/", "signs/broker.%d.7.00000001.alone/", ".kaas-locks/shared.broker_%d@shop.B.1", ".kaas-locks/shared.broker_%d.A.3"} {
		removedAfter[fmt.Sprintf(pattern, 1)], removedAfter[fmt.Sprintf(pattern, 12)] = never, soon
	}
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		volume, err := storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: "c", ID: "v"})
		must.Succeed(t, err)
		parent := func(name string) vfs.Dir {
			dir, err := disk.OpenDir(path.Dir(path.Clean(name)))
			must.Succeed(t, err)
			return dir
		}
		for name := range removedAfter {
			if must.Succeed(t, disk.MkdirAll(path.Dir(name))); !strings.HasSuffix(name, "/") {
				must.Succeed(t, vfs.WriteFileAtomic(parent(name), path.Base(name), nil))
			}
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go leftovers.Sweeper{
			Roots:      func() []leftovers.Root { return []leftovers.Root{{Volume: volume}} },
			Registered: func() []int32 { return []int32{1} }, Retention: retention,
		}.Run(ctx)
		for began := time.Now(); time.Since(began) <= retention; time.Sleep(time.Minute) {
			synctest.Wait()
			for name, after := range removedAfter {
				if _, err := parent(name).Stat(path.Base(name)); (err != nil) != (time.Since(began) >= after) {
					t.Fatalf("%s after %v: %v", name, time.Since(began), err)
				}
			}
			must.Succeed(t, vfs.WriteFileAtomic(parent(starting), starting, nil))
		}
	})
}
