package enginetest_test

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestReserveCoversTheBuffersOfKilledBrokers(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		for _, uptime := range []time.Duration{0, 3 * time.Second} {
			t.Run(fmt.Sprint(brokers, " after ", uptime), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { killWithBuffersAndFill(t, vfs.NewMem(64<<20), brokers, uptime) })
			})
		}
	}
}

// killWithBuffersAndFill appends twice the configured reserve. Right after a volume's first start,
// no reserve covers buffers yet.
func killWithBuffersAndFill(t *testing.T, fs vfs.FS, brokers int, uptime time.Duration) {
	var killed atomic.Bool
	var written atomic.Int64
	f := newFleet(t, faultfs.NewFault(unknownMount{fs}, func(op vfs.Op) error {
		if op.Kind == vfs.OpWriteVec && !op.After {
			if written.Add(op.Size); killed.Load() {
				return errors.New("killed")
			}
		}
		return nil
	}), storage.VolumeOptions{Reserve: 4 << 20}, brokers, 33)
	f.kill()
	f.journal = withBuffer(12 << 20 / int64(brokers)).Journal
	f.start(brokers)
	f.recover()
	advance(uptime)
	f.each(func(_ int, l *fleetLog) (err error) {
		err = f.append(l, 33<<10)
		for range 16 {
			err = errors.Join(err, f.append(l, 16<<10))
		}
		return err
	})
	if uptime > 0 && written.Load() > 3<<20 {
		t.Errorf("%d bytes were not buffered", written.Load())
	}
	killed.Store(true)
	f.kill()
	killed.Store(false)

	root, err := fs.OpenDir(".")
	must.Succeed(t, err)
	defer root.Close()
	must.Succeed(t, root.Rename(".kaas-reserve", "kept")) // from takeEverything
	takeEverything(t, fs)
	must.Succeed(t, root.Rename("kept", ".kaas-reserve"))
	f.start(brokers)
	f.recover()
	f.expectServed()
}

func TestBrokersWriteTheBufferReserveOnce(t *testing.T) {
	const name, size = ".kaas-reserve+buffers", 48 << 20
	for title, c := range map[string]struct{ brokers, unfinished int64 }{
		"three start together":           {3, 0},
		"one continues an earlier write": {1, 1 << 20},
	} {
		inBubble(t, title, func(t *testing.T) {
			brokers := int(c.brokers)
			fs := vfs.NewMem(1 << 30)
			root, err := fs.OpenDir(".")
			must.Succeed(t, err)
			defer root.Close()
			if c.unfinished > 0 {
				must.Succeed(t, vfs.WriteFileAtomic(root, name, make([]byte, c.unfinished)))
			}
			var written atomic.Int64
			link := make(chan struct{}, 1)
			f := newFleet(t, faultfs.NewFault(unknownMount{fs}, func(op vfs.Op) error {
				if op.Kind == vfs.OpWriteAt && !op.After && op.Name == name {
					written.Add(op.Size)
					link <- struct{}{}
					time.Sleep(time.Duration(op.Size) * time.Second / 5e6)
					<-link
				}
				return nil
			}), storage.VolumeOptions{Reserve: 4 << 20}, brokers, brokers)
			f.kill()
			f.journal = withBuffer(size / c.brokers).Journal
			f.start(brokers)
			f.recover()
			advance(time.Minute)
			entry, err := root.Stat(name)
			if err != nil || entry.Size != size || written.Load() != size-c.unfinished {
				t.Errorf("%d bytes were written for a reserve of %d: %v", written.Load(), entry.Size, err)
			}
		})
	}
}
