package damage

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestRemovedOpenSegmentIsRestored(t *testing.T) {
	for name, next := range map[string]func(*broker, *storage.Partition){
		"idle":     func(*broker, *storage.Partition) { time.Sleep(time.Minute) },
		"handover": func(b *broker, p *storage.Partition) { _ = p.Handover(b.t.Context()) },
		"never idle": func(b *broker, p *storage.Partition) {
			time.Sleep(time.Second / 2) // between two passes of the engine
			for i := 0; i < 90 && p.Err() == nil; i++ {
				b.produce(p, -1, 10)
				time.Sleep(time.Second)
			}
		},
	} {
		for _, journaled := range []bool{false, true} {
			inBubble(t, fmt.Sprint(name, "/journaled=", journaled), func(t *testing.T) {
				b := newBroker(t, newDisk(), journaled)
				p, other := b.create("p"), b.create("q")
				b.produce(p, -1, 100)
				segment := onlyLog(t, b.fs)
				remove(t, b.fs, segment)
				b.produce(p, -1, 100)
				next(b, p)
				if !b.logged(path.Base(segment)) {
					t.Errorf("the log does not name the file: %s", &b.log)
				}
				b.produce(other, -1, 100)
				after := newBroker(t, b.stop(faultfs.SurviveNone), journaled).mustTake("p")
				if mustConsume(t, after); after.Offsets() != p.Offsets() {
					t.Errorf("got %+v, acknowledged %+v", after.Offsets(), p.Offsets())
				}
			})
		}
	}
}

func TestHandoverOfALongLogRestoresWithoutAListing(t *testing.T) {
	inBubble(t, "handover", func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		b.config.SegmentBytes = 1000
		p := b.create("p")
		for range 200 {
			b.produce(p, -1, 700)
		}
		time.Sleep(5 * time.Minute)
		b.produce(p, -1, 10)
		logs := find(t, b.fs, "p", ".log")
		closed, active := slices.Min(logs), slices.Max(logs)
		remove(t, b.fs, closed)
		remove(t, b.fs, active)
		// A listing would also find the closed segment, which cannot be restored.
		if err := p.Handover(t.Context()); !errors.Is(err, storage.ErrSegmentRestored) {
			t.Errorf("handover: %v", err)
		}
		if !slices.Contains(find(t, b.fs, "p", ".log"), active) {
			t.Errorf("%s is not restored", active)
		}
	})
}

func TestRemovedClosedFileIsDamage(t *testing.T) {
	for _, suffix := range []string{".log", ".txnindex"} {
		inBubble(t, suffix, func(t *testing.T) {
			b := newBroker(t, newDisk(), false)
			b.config.SegmentBytes = 1000
			p := b.create("p")
			b.produce(p, 1, 100)
			b.end(p, 1, false)
			b.produce(p, -1, 900)
			time.Sleep(time.Minute)
			name := find(t, b.fs, "p", suffix)[0]
			remove(t, b.fs, name)
			b.produce(p, -1, 100)
			time.Sleep(time.Minute)
			if err := p.Damage(); err == nil || !strings.Contains(err.Error(), path.Base(name)) {
				t.Errorf("damage: %v", err)
			}
			b.produce(p, -1, 100)
		})
	}
}

// No manifest has the segment yet, so its absence alone would look like a crash.
func TestRemovedTailKeepsItsOffsets(t *testing.T) {
	inBubble(t, "closed", func(t *testing.T) {
		b := newBroker(t, newDisk(), false)
		b.config.SegmentBytes = 1000
		p := b.create("p")
		b.produce(p, -1, 900)
		last := b.produce(p, -1, 900)
		time.Sleep(3 * time.Second)
		remove(t, b.fs, onlyLog(t, b.fs))
		time.Sleep(time.Minute)
		if p.Err() == nil {
			t.Error("the leadership goes on")
		}
		b = newBroker(t, b.stop(faultfs.SurviveNone), false)
		if _, err := b.take("p"); !isDamage(err) {
			t.Errorf("takeover: %v", err)
		}
		if next := b.produce(b.repair("p"), -1, 10); next <= last {
			t.Errorf("offset %d is used again", next)
		}
	})
}
