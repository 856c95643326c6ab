package main

import (
	"fmt"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// overlap appends records one after the other, and syncs each in the background, with up to
// o.depth syncs in flight. It prints how long the writes and the syncs took.
func overlap(path string, o options) {
	open := func() *os.File { return must(os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)) }
	writer, free := open(), make(chan *os.File, o.depth)
	for range o.depth {
		if o.again {
			free <- open()
		} else {
			free <- writer
		}
	}
	writes, syncs := make([]time.Duration, o.n), make([]time.Duration, o.n)
	var running sync.WaitGroup
	start := time.Now()
	for i := range o.n {
		f, began := <-free, time.Now()
		must(writer.WriteAt(record(o.tag, i, o.size), int64(i*o.size)))
		writes[i] = time.Since(began)
		running.Go(func() {
			began := time.Now()
			check(syscall.Fdatasync(int(f.Fd())))
			syncs[i] = time.Since(began)
			free <- f
		})
		time.Sleep(o.every)
	}
	running.Wait()
	median := func(d []time.Duration) string { slices.Sort(d); return ms(d[len(d)/2]) }
	fmt.Printf("write p50 %s, sync p50 %s, %.0f/s\n", median(writes), median(syncs), float64(o.n)/time.Since(start).Seconds())
}
