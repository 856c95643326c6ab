// Command logbench compares storage.Log with hashicorp/raft-wal and tidwall/wal, and prints the table
// of kaas-storage/README.md. `make bench-log` runs it.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strconv"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const rounds = 5

func main() {
	dir := flag.String("dir", ".", "a directory on the file system to measure")
	duration := flag.Duration("time", 400*time.Millisecond, "the duration of each measurement")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, *dir, meter{*duration}, os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "logbench:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, parent string, m meter, out io.Writer) error {
	disk, err := vfs.OS(parent)
	if err != nil {
		return err
	}
	defer disk.Close()
	dir, err := os.MkdirTemp(parent, "logbench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	fmt.Fprintln(out, "| workload | kaas-storage | relative to raft-wal | relative to tidwall/wal |\n|---|---|---|---|")
	var syncs []time.Duration
	for _, w := range workloads() {
		plain, err := measureSync(dir, m)
		if err != nil {
			return err
		}
		syncs = append(syncs, plain.elapsed)
		if err := printRow(ctx, w, dir, m, out); err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
	}
	description, _ := vfs.Describe(disk)
	_, err = fmt.Fprintf(out, "\nThis run had %d cores and %s, where a plain write with `fdatasync` took %s.\n",
		runtime.NumCPU(), description.Mount.Name(), formatDuration(median(syncs)))
	return err
}

// printRow takes each ratio within a round, because a disk's speed drifts. The order rotates.
func printRow(ctx context.Context, w workload, dir string, m meter, out io.Writer) (err error) {
	libraries := []opener{openKaas, openRaft, openTidwall}
	var own []time.Duration
	var toRaft, toTidwall []float64
	for round := range rounds {
		took := make([]time.Duration, len(libraries))
		for turn := range libraries {
			i := (round + turn) % len(libraries)
			if took[i], err = w.run(ctx, libraries[i], dir, m); err != nil || ctx.Err() != nil {
				return cmp.Or(err, ctx.Err())
			}
		}
		own = append(own, took[0])
		toRaft, toTidwall = append(toRaft, took[0].Seconds()/took[1].Seconds()), append(toTidwall, took[0].Seconds()/took[2].Seconds())
	}
	_, err = fmt.Fprintf(out, "| %s | %s | %s | %s |\n", w.name, formatDuration(median(own)), twoDigits(median(toRaft)), twoDigits(median(toTidwall)))
	return err
}

func median[T cmp.Ordered](values []T) T {
	slices.Sort(values)
	return values[len(values)/2]
}

func formatDuration(d time.Duration) string {
	if d < time.Millisecond {
		return twoDigits(d.Seconds()*1e6) + " µs"
	}
	return twoDigits(d.Seconds()*1e3) + " ms"
}

func twoDigits(x float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'e', 1, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
