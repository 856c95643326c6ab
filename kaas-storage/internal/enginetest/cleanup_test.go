package enginetest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clock"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// deletionLog collects the lines of a log that name a rule.
type deletionLog struct {
	mu    sync.Mutex
	lines []string
}

func (l *deletionLog) Write(p []byte) (int, error) {
	var line map[string]any
	if err := json.Unmarshal(p, &line); err != nil {
		return 0, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if line["rule"] != nil {
		l.lines = append(l.lines, fmt.Sprintf("%v %v-%v %v", line["partition"], line["first_offset"], line["last_offset"], line["rule"]))
	}
	return len(p), nil
}

func (l *deletionLog) expect(t *testing.T, want ...string) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Equal(l.lines, want) {
		t.Errorf("logged %q, want %q", l.lines, want)
	}
	l.lines = nil
}

// cleanup is a way in which settings delete the offsets 0 and 1 of the log of newCleaned.
type cleanup struct {
	tiered bool
	enable func(*storage.Config)
	rule   string // empty if the log start stays
}

var cleanups = map[string]cleanup{
	"by age":         {false, retainForAnHour, "retention.ms"},
	"by size":        {false, retainOneByte, "retention.bytes"},
	"remote by age":  {true, retainForAnHour, "retention.ms"},
	"remote by size": {true, retainOneByte, "retention.bytes"},
	"compaction":     {false, func(c *storage.Config) { c.Compact = true }, ""},
	"disabling": {true, func(c *storage.Config) {
		c.Remote.Enabled = false
		c.Remote.DeleteOnDisable = true
	}, "remote.log.delete.on.disable"},
}

func retainForAnHour(c *storage.Config) {
	c.Delete = true
	c.RetentionAge = time.Hour
}

func retainOneByte(c *storage.Config) {
	c.Delete = true
	c.RetentionBytes = 1
}

// newCleaned has two old records without keys and a recent one, each in its own segment.
func newCleaned(t *testing.T, c cleanup, log *deletionLog, confirm func(context.Context) (storage.Config, error)) *tiered {
	t.Helper()
	f := newTiered(t)
	must.Succeed(t, f.Handover(t.Context()))
	f.logger = zerolog.New(log)
	f.restart()
	f.options.Label = "orders-0"
	f.options.Config.Remote.Enabled = c.tiered
	f.options.ConfirmConfig = confirm
	f.take()
	f.upload(1, 2, time.Now().Add(day).UnixMilli())
	return f
}

// cleans gives every cleanup time to run, and reports whether the old records are gone.
func (f *tiered) cleans() bool {
	f.t.Helper()
	time.Sleep(6 * time.Minute)
	f.tier()
	return firstRecord(f.t, f.Partition) > 0
}

func TestCleanupNeedsConfirmedSettings(t *testing.T) {
	for name, c := range cleanups {
		inBubble(t, name, func(t *testing.T) {
			var answer atomic.Pointer[storage.Config]
			f := newCleaned(t, c, &deletionLog{}, func(context.Context) (storage.Config, error) {
				if config := answer.Load(); config != nil {
					return *config, nil
				}
				return storage.Config{}, errors.New("no answer")
			})
			keeping := f.Config()
			f.set(c.enable)
			if f.cleans() {
				t.Fatal("records are deleted without an answer")
			}
			answer.Store(&keeping)
			if f.cleans() {
				t.Fatal("records are deleted by outdated settings")
			}
			answer.Store(new(f.Config()))
			if !f.cleans() {
				t.Error("confirmed settings delete nothing")
			}
		})
	}
}

func TestCleanupStopsWhenTheSettingsChangeMeanwhile(t *testing.T) {
	for name, c := range cleanups {
		inBubble(t, name, func(t *testing.T) {
			var f *tiered
			var keeping storage.Config
			var asked atomic.Bool
			f = newCleaned(t, c, &deletionLog{}, func(context.Context) (storage.Config, error) {
				confirmed := f.Config()
				f.SetConfig(keeping)
				asked.Store(true)
				return confirmed, nil
			})
			keeping = f.Config()
			f.set(c.enable)
			if deleted := f.cleans(); deleted || !asked.Load() {
				t.Errorf("deleted %v, asked %v", deleted, asked.Load())
			}
		})
	}
}

func TestDeletionIsLoggedWithItsRule(t *testing.T) {
	for name, c := range cleanups {
		if c.rule == "" {
			continue
		}
		inBubble(t, name, func(t *testing.T) {
			var log deletionLog
			f := newCleaned(t, c, &log, nil)
			if c.tiered {
				log.expect(t, "orders-0 0-0 local.retention.bytes", "orders-0 1-1 local.retention.bytes")
			}
			f.set(c.enable)
			f.cleans()
			log.expect(t, "orders-0 0-1 "+c.rule)
			for range 2 { // the second request deletes nothing
				_, err := f.DeleteRecords(t.Context(), -1)
				must.Succeed(t, err)
			}
			log.expect(t, "orders-0 2-2 DeleteRecords")
		})
	}
}

// A leader whose clock is behind must not write a delete horizon that has passed for its successor.
func TestTombstoneOutlivesAClockThatIsBehind(t *testing.T) {
	inBubble(t, "a week", func(t *testing.T) {
		disk := vfs.NewMem(16 << 20)
		for _, behind := range []time.Duration{7 * day, 0} {
			b := newBench(t, disk, storage.Options{Clock: clock.New(func() time.Time { return time.Now().Add(-behind) })})
			b.config.Delete = false
			b.config.SegmentBytes = 14
			volume, err := storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: "c", ID: "v"})
			must.Succeed(t, err)
			p, err := b.engine.Take(t.Context(), b.dir(), storage.TakeOptions{Label: "p", Config: b.config, Volume: volume})
			must.Succeed(t, err)
			if behind > 0 {
				appendDurable(t, p, keyed(t, "a="))
			}
			appendDurable(t, p, keyed(t, "b=1"))
			must.Succeed(t, p.Compact(t.Context()))
			if got := readKeyed(t, p, 0); got[0] != "0:a=" {
				t.Errorf("the log has %q", got)
			}
			must.Succeed(t, p.Handover(t.Context()))
		}
	})
}
