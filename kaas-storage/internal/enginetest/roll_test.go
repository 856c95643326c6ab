package enginetest_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// rolled is a log of one batch for each record, and what is left of it. Its segments span 7
// minutes, and it keeps records for as long.
type rolled struct {
	pause    time.Duration   // before each record but the first
	records  []time.Duration // their timestamps, from the beginning on
	segments int
	start    int64 // of the log in the end
}

// untimed stands for the timestamp of a record that has none.
const untimed = -1 << 63

func (r rolled) append(t *testing.T, p *storage.Partition) {
	t.Helper()
	began := time.Now()
	for i, at := range r.records {
		if i > 0 {
			time.Sleep(r.pause)
		}
		timestamp := int64(-1)
		if at != untimed {
			timestamp = began.Add(at).UnixMilli()
		}
		appendDurable(t, p, stamped(t, timestamp))
	}
}

// Segments span a time of records and not of the wall clock, as Kafka's do: what is old when it is
// written does not outlive its retention for the sake of what is new. The same holds for a tail
// that a new leader copies.
func TestSegmentsRollByRecordTime(t *testing.T) {
	const m, ms = time.Minute, time.Millisecond
	for name, c := range map[string]rolled{
		"an old record and a new one":          {records: []time.Duration{-30 * m, 0}, segments: 2, start: 1},
		"a backfill":                           {records: []time.Duration{-30 * m, -25 * m, -20 * m, -15 * m, -m}, segments: 3, start: 4},
		"a new record and an old one":          {records: []time.Duration{0, -30 * m}, segments: 1},
		"just as long":                         {records: []time.Duration{-7 * m, 0}, segments: 1},
		"just longer":                          {records: []time.Duration{-7*m - ms, 0}, segments: 2, start: 1},
		"one of the far future":                {records: []time.Duration{-8 * m, 300 * m, 0}, segments: 2, start: 1},
		"slowly":                               {pause: 5 * m, records: []time.Duration{-m, -m, -m, -m}, segments: 1, start: 4},
		"without timestamps":                   {pause: 3 * m, records: []time.Duration{untimed, untimed, untimed, untimed}, segments: 2},
		"one with a timestamp, others without": {pause: 8 * m, records: []time.Duration{16 * m, untimed, untimed}, segments: 1},
		"one without, then an old one":         {records: []time.Duration{untimed, -30 * m, 0}, segments: 1},
		"one without, later an old one":        {pause: 8 * m, records: []time.Duration{untimed, -30 * m}, segments: 2, start: 2},
	} {
		run := func(killed bool) func(t *testing.T) {
			return func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					b := newBench(t, vfs.NewMem(16<<20), storage.Options{RetentionInterval: time.Second})
					b.config.SegmentAge, b.config.RetentionAge = 7*m, -1
					p := b.take()
					c.append(t, p)
					if logs := b.logs(); len(logs) != c.segments {
						t.Errorf("segments %v, want %d", logs, c.segments)
					}
					if killed {
						p = b.take()
					}
					b.config.RetentionAge = 7 * m
					p.SetConfig(b.config)
					time.Sleep(2 * time.Second)
					if start := p.Offsets().LogStart; start != c.start {
						t.Errorf("the log starts at %d, want %d", start, c.start)
					}
				})
			}
		}
		t.Run(name, run(false))
		t.Run(name+", killed", run(true))
	}
}

// A new leader goes on in its copy of the last segment, and knows when that begins.
func TestSegmentsRollBehindACopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, vfs.NewMem(16<<20), storage.Options{})
		appendDurable(t, b.take(), stamped(t, 1000))
		p := b.take()
		for i, age := range []time.Duration{b.config.SegmentAge, b.config.SegmentAge + time.Millisecond} {
			appendDurable(t, p, stamped(t, 1000+age.Milliseconds()))
			time.Sleep(time.Second) // what the new leader replaced is removed
			if logs := b.logs(); len(logs) != i+1 {
				t.Errorf("%v behind the first record: segments %v", age, logs)
			}
		}
	})
}
