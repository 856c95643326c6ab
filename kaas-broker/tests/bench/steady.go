package main

import (
	"context"
	"errors"
	"time"
)

// A broker trims its journal at about 96 MiB. At 2,000 records a second that takes minutes, so the
// journals are first filled at a higher rate.
const (
	fillBytes   = 80 << 20
	fillRate    = 10000
	fillTimeout = 40 * time.Second
	trimTimeout = 3 * time.Minute
	lookEvery   = 250 * time.Millisecond
)

// steady is a workload of records at a steady rate.
type steady struct {
	partitions, rate int
	// trim prolongs the measurement until each journal was trimmed.
	trim bool
}

func (w steady) run(ctx context.Context, b *testbed, m *measurement) error {
	t, err := b.useTopic(ctx, w.partitions)
	if err != nil {
		return err
	}
	trim := w.trim && !b.flags.quick
	if trim {
		if err := b.fillJournals(ctx, t); err != nil {
			return err
		}
	}
	s := t.startStream(ctx, w.rate)
	defer s.stop()
	if err := pause(ctx, b.warmUp()); err != nil {
		return err
	}
	var from, until time.Time
	err = b.measure(ctx, m, func() error {
		from, m.Records = time.Now(), -t.acknowledged.Load()
		j := watchJournals(b.dataDir)
		for {
			if err := errors.Join(pause(ctx, lookEvery), t.failed()); err != nil {
				return err
			}
			j.look()
			m.Journals, m.Trimmed = j.count()
			until = time.Now()
			if took := until.Sub(from); took >= b.flags.duration && (!trim || m.Trimmed == m.Journals || took >= trimTimeout) {
				m.Records += t.acknowledged.Load()
				return nil
			}
		}
	})
	s.stop()
	if err != nil {
		return err
	}
	if err := t.drain(ctx); err != nil {
		return err
	}
	m.RecordBytes = m.Records * recordSize
	m.setLatencies(s.latencies(from, until))
	return nil
}

// fillJournals returns shortly before the journals are trimmed, and at once if there are none.
func (b *testbed) fillJournals(ctx context.Context, t *traffic) error {
	j := watchJournals(b.dataDir)
	s := t.startStream(ctx, fillRate)
	defer s.stop()
	for deadline := time.Now().Add(fillTimeout); time.Now().Before(deadline); {
		if err := pause(ctx, lookEvery); err != nil {
			return err
		}
		j.look()
		if live, trimmed := j.count(); live == 0 || trimmed > 0 || j.largest >= fillBytes {
			break
		}
	}
	s.stop()
	return t.drain(ctx)
}
