package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"
)

const recordSize = 200

// workload is a row of the table.
type workload struct {
	name           string
	cpu            bool // it is compared by CPU time, not by elapsed time
	batches, batch int  // the appends that fill the log beforehand, and the records of each
	runs           int  // how often the log is opened again for an append beforehand
	callers        int
	cancelable     bool
	operation      func(*trial, context.Context) error
}

func workloads() []workload {
	return []workload{
		{name: "append, 64 writers", callers: 64, operation: (*trial).addOne},
		{name: "append, one writer", operation: (*trial).addOne},
		{name: "append of 1,000 records, CPU", cpu: true, operation: (*trial).addMany},
		{name: "read 100,000 records in order, CPU", cpu: true, batches: 100, batch: 1000, operation: (*trial).scan},
		{name: "point read, CPU", cpu: true, batches: 1000, batch: 1, operation: (*trial).get},
		{name: "point read with a context that can end, CPU", cpu: true, batches: 1000, batch: 1, cancelable: true, operation: (*trial).get},
		{name: "point read in an append of 100 records, CPU", cpu: true, batches: 100, batch: 100, operation: (*trial).get},
		{name: "point read in an append of 1,000 records, CPU", cpu: true, batches: 100, batch: 1000, operation: (*trial).get},
		{name: "open 100,000 records, append and close", batches: 100, batch: 1000, operation: (*trial).reopen},
		{name: "open after 300 such runs, append and close", runs: 300, operation: (*trial).reopen},
		{name: "trim one of 100,000 records, CPU", cpu: true, batches: 100, batch: 1000, operation: (*trial).trimOne},
	}
}

// trial is one workload on a new log of one library.
type trial struct {
	open    opener
	dir     string
	log     appendLog
	records int
	start   int64
	value   []byte
	random  *rand.Rand
}

func (w workload) run(ctx context.Context, open opener, parent string, m meter) (_ time.Duration, err error) {
	t := &trial{open: open, records: w.batches * w.batch, value: make([]byte, recordSize), random: rand.New(rand.NewPCG(1, 1))}
	if t.dir, err = os.MkdirTemp(parent, ""); err != nil {
		return 0, err
	}
	defer os.RemoveAll(t.dir)
	if !w.cancelable {
		ctx = context.WithoutCancel(ctx)
	}
	if t.log, err = open(ctx, t.dir); err != nil {
		return 0, err
	}
	for range w.batches {
		if err := t.log.add(ctx, t.value, w.batch); err != nil {
			return 0, err
		}
	}
	for range w.runs {
		if err := t.reopen(ctx); err != nil {
			return 0, err
		}
	}
	c, err := m.measure(max(w.callers, 1), func() error { return w.operation(t, ctx) })
	if err != nil {
		return 0, err
	}
	if w.cpu {
		return c.cpu, t.log.close(ctx)
	}
	return c.elapsed, t.log.close(ctx)
}

func (t *trial) addOne(ctx context.Context) error  { return t.log.add(ctx, t.value, 1) }
func (t *trial) addMany(ctx context.Context) error { return t.log.add(ctx, t.value, 1000) }

func (t *trial) scan(ctx context.Context) error {
	bytes, err := t.log.scan(ctx)
	return expectBytes(bytes, t.records*recordSize, err)
}

func (t *trial) get(ctx context.Context) error {
	value, err := t.log.get(ctx, t.random.Int64N(int64(t.records)))
	return expectBytes(len(value), recordSize, err)
}

func (t *trial) trimOne(ctx context.Context) error {
	t.start++
	return t.log.trim(ctx, t.start)
}

func (t *trial) reopen(ctx context.Context) (err error) {
	if err := t.log.close(ctx); err != nil {
		return err
	}
	if t.log, err = t.open(ctx, t.dir); err != nil {
		return err
	}
	return t.addOne(ctx)
}

func expectBytes(got, want int, err error) error {
	if err == nil && got != want {
		return fmt.Errorf("read %d bytes instead of %d", got, want)
	}
	return err
}

// cost is that of one operation. With several callers, elapsed is the inverse of their total rate.
type cost struct{ elapsed, cpu time.Duration }

type meter struct{ duration time.Duration }

// measure repeats an operation on each of several goroutines.
func (m meter) measure(callers int, operation func() error) (cost, error) {
	runtime.GC()
	counts, errs := make([]int, callers), make([]error, callers)
	var running sync.WaitGroup
	began, used := time.Now(), cpuTime()
	for i := range callers {
		running.Go(func() {
			for errs[i] == nil && (counts[i] == 0 || time.Since(began) < m.duration) {
				for range 1 + counts[i]/100 { // reading the clock costs as much as the fastest operation
					if counts[i]++; errs[i] == nil {
						errs[i] = operation()
					}
				}
			}
		})
	}
	running.Wait()
	total := 0
	for _, count := range counts {
		total += count
	}
	return cost{time.Since(began) / time.Duration(total), (cpuTime() - used) / time.Duration(total)}, errors.Join(errs...)
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
