package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// store is the folder of results and locks. Each run has a folder JOB/TIME in it, with its log and,
// unless it was interrupted, its result.
type store struct{ dir string }

const (
	logFile    = "log"
	resultFile = "result.json"
)

// result is that of a finished run.
type result struct {
	Key     string    `json:"key"`
	Commit  string    `json:"commit"`
	Passed  bool      `json:"passed"`
	Began   time.Time `json:"began"`
	Seconds int       `json:"seconds"`

	dir string
}

func (r result) duration() time.Duration { return time.Duration(r.Seconds) * time.Second }

// openStore defaults to a folder that all worktrees of a clone share.
func openStore(ctx context.Context, root, dir string) (store, error) {
	if dir == "" {
		common, err := git(ctx, root, "rev-parse", "--path-format=absolute", "--git-common-dir")
		if err != nil {
			return store{}, err
		}
		dir = filepath.Join(common, "nightly")
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return store{}, err
	}
	return store{dir}, os.MkdirAll(dir, 0o750)
}

// begin makes the folder of a run. Its name sorts by time.
func (s store) begin(job string, at time.Time) (string, error) {
	dir := filepath.Join(s.dir, job, at.UTC().Format("20060102-150405.000000"))
	return dir, os.MkdirAll(dir, 0o750)
}

// save renames the file into place, so that other runners never read a part of it.
func (r result) save() error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	name := filepath.Join(r.dir, resultFile)
	if err := os.WriteFile(name+".new", text, 0o600); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

// history is what the store knows of a task. Each field is nil if there is no such run.
type history struct {
	last       *result // on any code
	current    *result // the last one on this code
	lastPassed *result
}

func (s store) history(t task) (history, error) {
	runs, err := os.ReadDir(filepath.Join(s.dir, t.name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return history{}, err
	}
	var h history
	for _, entry := range slices.DeleteFunc(runs, func(e fs.DirEntry) bool { return !e.IsDir() }) {
		r := &result{dir: filepath.Join(s.dir, t.name, entry.Name())}
		text, err := os.ReadFile(filepath.Join(r.dir, resultFile))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = json.Unmarshal(text, r)
		}
		if err != nil {
			return history{}, fmt.Errorf("read the result in %s: %w", r.dir, err)
		}
		h.last = r
		if r.Key == t.key {
			h.current = r
		}
		if r.Passed {
			h.lastPassed = r
		}
	}
	return h, nil
}

// expected ignores failed runs, which may have ended early or hung.
func (h history) expected(t task) time.Duration {
	if h.lastPassed == nil {
		return time.Duration(t.minutes) * time.Minute
	}
	return h.lastPassed.duration()
}

// lastRun is the zero time for a job that has never run.
func (h history) lastRun() time.Time {
	if h.last == nil {
		return time.Time{}
	}
	return h.last.Began
}

var errBusy = errors.New("another runner holds the lock")

// take locks the task and a share of the machine, or all of it. The locks end with the process.
func (s store) take(t task) (release func(), err error) {
	share := syscall.LOCK_SH
	if t.alone {
		share = syscall.LOCK_EX
	}
	machine, err := s.lock("machine", share)
	if err != nil {
		return nil, err
	}
	own, err := s.lock("job-"+t.name, syscall.LOCK_EX)
	if err != nil {
		machine.Close()
		return nil, err
	}
	return func() {
		own.Close()
		machine.Close()
	}, nil
}

func (s store) lock(name string, how int) (*os.File, error) {
	file, err := os.OpenFile(filepath.Join(s.dir, "."+name+".lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), how|syscall.LOCK_NB); err != nil {
		file.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, errBusy
		}
		return nil, fmt.Errorf("lock %s: %w", file.Name(), err)
	}
	return file, nil
}
