package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// pollInterval is how often an idle runner tries the locks that other runners hold.
const pollInterval = time.Second

// runner runs tasks one after the other. Several runners may share a store:
//
//   - A runner decides whether a task is due while it holds the task's lock, and saves the result
//     before it releases that. So no task runs twice on the same code, unless it is named.
//   - A result is saved only if the run was not interrupted, and the code is the same after it.
type runner struct {
	root    string
	code    source
	results store
	out     io.Writer
	began   time.Time
	within  time.Duration
}

// runAll returns when no task is left that is due, fits into the time, and can run on this machine.
func (r runner) runAll(ctx context.Context, tasks []task) error {
	waiting, err := r.stalestFirst(tasks)
	if err != nil {
		return err
	}
	announced := 0
	for {
		var busy []task
		for _, t := range waiting {
			err := r.runIfDue(ctx, t)
			if errors.Is(err, errBusy) {
				busy = append(busy, t)
			} else if err != nil {
				return fmt.Errorf("%s: %w", t.name, err)
			}
		}
		if len(busy) == 0 {
			return nil
		}
		if len(busy) != announced {
			announced = len(busy)
			fmt.Fprintf(r.out, "waiting for another runner, with %d jobs left\n", len(busy))
		}
		waiting = busy
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(pollInterval):
		}
	}
}

func (r runner) stalestFirst(tasks []task) ([]task, error) {
	lastRun := map[string]time.Time{}
	for _, t := range tasks {
		h, err := r.results.history(t)
		if err != nil {
			return nil, err
		}
		lastRun[t.name] = h.lastRun()
	}
	return slices.SortedStableFunc(slices.Values(tasks), func(a, b task) int {
		return lastRun[a.name].Compare(lastRun[b.name])
	}), nil
}

// runIfDue returns errBusy if the task must wait for another runner.
func (r runner) runIfDue(ctx context.Context, t task) error {
	release, lockErr := r.results.take(t)
	if lockErr == nil {
		defer release()
	}
	h, err := r.results.history(t)
	if err != nil {
		return err
	}
	due := h.current == nil || t.named
	fits := h.expected(t) < r.within-time.Since(r.began)
	if !due || !fits {
		return nil
	}
	if lockErr != nil {
		return lockErr
	}
	if obstacle(ctx, r.root, t.needs) != "" {
		return context.Cause(ctx)
	}
	fmt.Fprintf(r.out, "%s %s begins, and should take %s\n", time.Now().Format(time.TimeOnly), t.name, short(h.expected(t)))
	return r.runTask(ctx, t)
}

func (r runner) runTask(ctx context.Context, t task) error {
	began := time.Now()
	dir, err := r.results.begin(t.name, began)
	if err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(dir, logFile))
	if err != nil {
		return err
	}
	defer log.Close()
	output := io.Writer(log)
	if t.named {
		output = io.MultiWriter(log, r.out)
	}
	failure := execute(ctx, r.root, t.script, dir, output)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	seconds := int(time.Since(began).Seconds())
	if failure != nil {
		fmt.Fprintln(output, "the job has failed:", failure)
	}
	after, err := readSource(ctx, r.root)
	if err != nil {
		return err
	}
	if after.digest != r.code.digest {
		return fmt.Errorf("the code has changed meanwhile, so the run in %s does not count", dir)
	}
	done := result{Key: t.key, Commit: r.code.commit, Passed: failure == nil, Began: began, Seconds: seconds, dir: dir}
	fmt.Fprintf(r.out, "%s %s %s after %s\n", time.Now().Format(time.TimeOnly), t.name, done.verdict(), short(done.duration()))
	return done.save()
}
