package enginetest_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clock"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// startOn is a start of a process that retains the records of a volume for 7 days. Its machine's
// clock is ahead of the one that the file system has.
func startOn(t *testing.T, filesystem vfs.FS, ahead time.Duration) (p *storage.Partition, stop func()) {
	t.Helper()
	b := newBench(t, filesystem, storage.Options{Clock: clock.New(func() time.Time { return time.Now().Add(ahead) })})
	volume, err := storage.OpenVolume(filesystem, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(t, err)
	p, err = b.engine.Take(context.Background(), b.dir(), storage.TakeOptions{Label: "p", Config: b.config, Volume: volume})
	must.Succeed(t, err)
	return p, func() { must.Succeed(t, b.engine.Close()) }
}

func expectStart(t *testing.T, p *storage.Partition, want int64) {
	t.Helper()
	if start := p.Offsets().LogStart; start != want {
		t.Errorf("the log starts at %d, want %d", start, want)
	}
}

const day = 24 * time.Hour

// A machine with a wrong clock removes what is old by the file server's clock, and nothing else.
func TestRetentionAsksTheFileServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, _ := startOn(t, vfs.NewMem(16<<20), 8*day)
		appendDurable(t, p, stamped(t, time.Now().Add(-7*day+3*time.Hour).UnixMilli()))
		appendDurable(t, p, stamped(t, time.Now().Add(4*time.Hour).UnixMilli()))
		time.Sleep(2 * time.Hour)
		expectStart(t, p, 0)
		time.Sleep(2 * time.Hour)
		expectStart(t, p, 1)
	})
}

// On a local disk there is no clock but the machine's. One that is far ahead of the last time that
// the volume was in use is doubted for an hour, however often the process starts.
func TestRetentionDoubtsAClockFarAheadAtTheStart(t *testing.T) {
	for name, c := range map[string]struct {
		ahead time.Duration
		after time.Duration // of the start
		start int64
	}{
		"within the hour": {8 * day, 50 * time.Minute, 0},
		"after the hour":  {8 * day, 70 * time.Minute, 1},
		"a night":         {10 * time.Hour, 10 * time.Minute, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disk := vfs.NewMem(16 << 20)
				_, stop := startOn(t, disk, 0)
				stop()
				time.Sleep(c.ahead) // no process can tell a clock that is wrong by as much
				_, stop = startOn(t, disk, 0)
				time.Sleep(30 * time.Minute)
				stop()
				p, _ := startOn(t, disk, 0)
				appendDurable(t, p, stamped(t, time.Now().Add(-8*day).UnixMilli()))
				time.Sleep(c.after)
				expectStart(t, p, c.start)
			})
		})
	}
}
