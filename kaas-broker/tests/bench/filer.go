package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// filerReportEvery is how often rigs/filer writes its totals.
const filerReportEvery = 100 * time.Millisecond

// filer is a running rigs/filer with one mount for each broker.
type filer struct {
	arguments []string
	command   *exec.Cmd
	ended     chan struct{}
	// store holds the files. It is in memory, so that the disk adds no latency of its own.
	store  string
	mounts []string
	counts string
	limits string
}

// startFiler mounts a new store below dir.
func startFiler(ctx context.Context, binary, dir string, options []string) (*filer, error) {
	dir, err := filepath.Abs(dir) // as --log-dirs wants it
	if err != nil {
		return nil, err
	}
	f := &filer{counts: filepath.Join(dir, "counts.json"), limits: filepath.Join(dir, "limits.json")}
	for node := 1; node <= clusterSize; node++ {
		mount := filepath.Join(dir, "mount"+strconv.Itoa(node))
		if err := os.MkdirAll(mount, 0o750); err != nil {
			return nil, err
		}
		f.mounts = append(f.mounts, mount)
	}
	if f.store, err = os.MkdirTemp("/dev/shm", "bench-"); err != nil {
		return nil, err
	}
	f.arguments = slices.Concat([]string{binary}, options, []string{"-counts", f.counts, "-limits", f.limits, f.store}, f.mounts)
	if err := f.mount(ctx); err != nil {
		return nil, errors.Join(err, f.stop())
	}
	return f, nil
}

// mount starts the process, whose mounts have nothing cached.
func (f *filer) mount(ctx context.Context) error {
	logged := filepath.Join(filepath.Dir(f.counts), "filer.log")
	log, err := os.Create(logged)
	if err != nil {
		return err
	}
	defer log.Close()
	if err := os.RemoveAll(f.counts); err != nil {
		return err
	}
	command := exec.Command(f.arguments[0], f.arguments[1:]...) //nolint:noctx // outlives the function; stop ends it
	command.Stdout, command.Stderr = log, log
	if err := command.Start(); err != nil {
		return fmt.Errorf("start the filer (make bench-filer builds it): %w", err)
	}
	f.command, f.ended = command, make(chan struct{})
	go func() {
		defer close(f.ended)
		_ = command.Wait()
	}()
	for { // it reports once everything is mounted
		if _, err := f.totals(); err == nil {
			return nil
		}
		select {
		case <-f.ended:
			return fmt.Errorf("the filer, which needs root and /dev/fuse, ended: %s", tail(logged))
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(filerReportEvery):
		}
	}
}

func (f *filer) unmount() {
	if f.command != nil {
		_ = f.command.Process.Signal(syscall.SIGTERM) // it may have ended already
		<-f.ended
	}
}

// totals are the calls so far by kind, with "all", the "bytes" written and the "read_bytes".
func (f *filer) totals() (map[string]int64, error) {
	text, err := os.ReadFile(f.counts)
	if err != nil {
		return nil, err
	}
	var totals map[string]int64
	return totals, json.Unmarshal(text, &totals)
}

// limit sets the bandwidth in bytes a second, or none with 0, and hangs the mounts of some nodes.
func (f *filer) limit(bandwidth float64, hung ...int) error {
	text, err := json.Marshal(map[string]any{"speed": bandwidth / 1e6, "hung": hung})
	if err != nil {
		return err
	}
	return os.WriteFile(f.limits, text, 0o600)
}

// stop unmounts and removes the store.
func (f *filer) stop() error {
	f.unmount()
	return os.RemoveAll(f.store)
}
