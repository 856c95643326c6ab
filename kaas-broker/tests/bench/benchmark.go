package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// contestant is one broker in one configuration.
type contestant struct {
	name     string
	title    string
	launcher launcher
}

// benchmark runs every contestant in several rounds.
type benchmark struct {
	settings    settings
	contestants []contestant
	values      payloads
	dir         string // where the runs' directories are
	progress    io.Writer
	results     results
	failures    []string
	profiles    profiles
	ballast     *ballast
	// afterRound is called with the number of rounds that are complete.
	afterRound func(complete int) error
}

// run probes the machine, lets every contestant run once in each round that is not complete, and
// probes again after each round.
func (r *benchmark) run(ctx context.Context, complete int) error {
	if complete == 0 {
		if err := r.probe(ctx); err != nil {
			return err
		}
	}
	for round := complete; round < r.settings.Rounds; round++ {
		for i := range r.contestants {
			// Another one begins in each round, so that no contestant always follows the same
			// neighbor.
			c := r.contestants[(round+i)%len(r.contestants)]
			if err := r.runContestant(ctx, c, round); err != nil {
				return fmt.Errorf("round %d of %s: %w", round+1, c.title, err)
			}
		}
		if err := r.probe(ctx); err != nil {
			return err
		}
		if err := r.afterRound(round + 1); err != nil {
			return err
		}
	}
	return nil
}

func (r *benchmark) runContestant(ctx context.Context, c contestant, round int) error {
	dir := filepath.Join(r.dir, fmt.Sprintf("%s-%d", c.name, round+1))
	defer os.RemoveAll(dir)
	r.sayf("round %d of %d: %s", round+1, r.settings.Rounds, c.title)
	l := &benchRun{benchmark: r, contestant: c, dir: dir, short: r.skipsSlowWorks(c, round)}
	return l.run(ctx)
}

// skipsSlowWorks shortens a whole run. Works that were selected by name get all their rounds.
func (r *benchmark) skipsSlowWorks(c contestant, round int) bool {
	return round > 0 && c.name != nameKaas && r.settings.Works == ""
}

func (r *benchmark) probe(ctx context.Context) error {
	r.sayf("probe of disk and loopback")
	return runProbes(ctx, r)
}

// settle lets the kernel write what the last work left dirty, so that the next one does not pay for
// it, and then leaves so much memory for the next. With 0 it frees none, and waits for a quiet host.
func (r *benchmark) settle(ctx context.Context, memory int64) error {
	syscall.Sync()
	if memory == 0 {
		return errors.Join(r.ballast.leave(0), sleep(ctx, r.settings.Rest/2), r.awaitQuietHost(ctx))
	}
	if err := sleep(ctx, r.settings.Rest); err != nil {
		return err
	}
	return r.ballast.leave(memory)
}

func (r *benchmark) sayf(format string, arguments ...any) {
	fmt.Fprintf(r.progress, "%s  %s\n", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, arguments...))
}
