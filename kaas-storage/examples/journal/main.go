// Command journal appends each line of its input to the logs that its arguments name, and then
// prints them. The logs share a journal, so that one sync can commit a line to all of them.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"sync"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func main() {
	dir := flag.String("dir", "", "directory of the logs; empty keeps them in memory")
	flag.Parse()
	names := flag.Args()
	if len(names) == 0 {
		names = []string{"journal"}
	}
	if err := run(context.Background(), *dir, names, os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "journal:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, dir string, names []string, in io.Reader, out io.Writer) (err error) {
	var disk vfs.FS = vfs.NewMem(64 << 20)
	if dir != "" {
		if disk, err = vfs.OS(dir); err != nil {
			return err
		}
	}
	defer disk.Close()
	volume, err := storage.OpenVolume(disk, storage.VolumeOptions{})
	if err != nil {
		return err
	}
	// By default, a commit that has no other to share the write with bypasses the journal.
	engine, err := storage.NewEngine(storage.Options{Journal: storage.JournalOptions{Always: true}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()

	logs := make([]*storage.Log, len(names))
	for i, name := range names {
		if logs[i], err = engine.OpenLog(ctx, volume, name, storage.WithJournal()); err != nil {
			return err
		}
		// Closing spares the next start the replay; what was acknowledged is safe without it.
		defer func() { err = errors.Join(err, logs[i].Close(context.WithoutCancel(ctx))) }()
	}
	if err := appendLines(ctx, logs, in); err != nil {
		return err
	}
	return printLogs(logs, out)
}

func appendLines(ctx context.Context, logs []*storage.Log, in io.Reader) error {
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		var appends sync.WaitGroup
		errs := make([]error, len(logs))
		for i, log := range logs {
			appends.Go(func() { _, errs[i] = log.Append(ctx, storage.Record{Value: lines.Bytes()}) })
		}
		appends.Wait()
		if err := errors.Join(errs...); err != nil {
			return err // else the line is on the disk
		}
	}
	return lines.Err()
}

func printLogs(logs []*storage.Log, out io.Writer) error {
	for _, log := range logs {
		start, _ := log.Bounds()
		for r, err := range log.Read(start) {
			if err != nil {
				return err
			}
			fmt.Fprintf(out, "%6d  %s  %s\n", r.Offset, r.Timestamp.Format("15:04:05.000"), r.Value)
		}
	}
	return nil
}
