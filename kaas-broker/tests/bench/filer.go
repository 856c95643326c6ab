package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"time"
)

// filerReportEvery is how often rigs/filer writes its totals.
const filerReportEvery = 100 * time.Millisecond

// filer is a running rigs/filer with one mount for each broker.
type filer struct {
	command *exec.Cmd
	ended   chan struct{}
	// store holds the files. It is in memory, so that the disk adds no latency of its own.
	store  string
	mounts []string
	counts string
}

// startFiler mounts a new store below dir.
func startFiler(ctx context.Context, binary, dir string, options []string) (*filer, error) {
	f := &filer{ended: make(chan struct{}), counts: filepath.Join(dir, "counts.json")}
	for node := 1; node <= clusterSize; node++ {
		mount := filepath.Join(dir, "mount"+strconv.Itoa(node))
		if err := os.MkdirAll(mount, 0o750); err != nil {
			return nil, err
		}
		f.mounts = append(f.mounts, mount)
	}
	logged := filepath.Join(dir, "filer.log")
	log, err := os.Create(logged)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	if f.store, err = os.MkdirTemp("/dev/shm", "bench-"); err != nil {
		return nil, err
	}
	f.command = exec.Command(binary, options...) //nolint:noctx // outlives the function; stop ends it
	f.command.Args = append(append(f.command.Args, "-counts", f.counts, f.store), f.mounts...)
	f.command.Stdout, f.command.Stderr = log, log
	if err := f.command.Start(); err != nil {
		return nil, errors.Join(fmt.Errorf("start the filer (make bench-filer builds it): %w", err), os.RemoveAll(f.store))
	}
	go func() {
		defer close(f.ended)
		_ = f.command.Wait()
	}()
	for { // it reports once everything is mounted
		if _, err := f.totals(); err == nil {
			return f, nil
		}
		select {
		case <-f.ended:
			return nil, errors.Join(fmt.Errorf("the filer, which needs root and /dev/fuse, ended: %s", tail(logged)), f.stop())
		case <-ctx.Done():
			return nil, errors.Join(ctx.Err(), f.stop())
		case <-time.After(filerReportEvery):
		}
	}
}

// totals are the calls so far by kind, with "all" and the "bytes" that were written.
func (f *filer) totals() (map[string]int64, error) {
	text, err := os.ReadFile(f.counts)
	if err != nil {
		return nil, err
	}
	var totals map[string]int64
	return totals, json.Unmarshal(text, &totals)
}

// stop unmounts and removes the store.
func (f *filer) stop() error {
	_ = f.command.Process.Signal(syscall.SIGTERM) // it may have ended already
	<-f.ended
	return os.RemoveAll(f.store)
}
