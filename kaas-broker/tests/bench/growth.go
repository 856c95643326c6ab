package main

// The benchmark -growth times many operations beside a small and a ten times larger inventory. This
// file measures. The operations are the tables in growthrequests.go and growthcommands.go.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	growthFactor = 10
	// growthTopics is the size of the large inventory. With -quick it is a fifth.
	growthTopics = 5000
	// growthTime is for how long an operation is repeated.
	growthTime = 300 * time.Millisecond
)

// scope says how an operation's input grows. Its value is how much its cost may grow.
type scope float64

const (
	// oneItem has the same input beside any inventory.
	oneItem scope = 3
	// allItems has an input that grows with the inventory.
	allItems scope = 2 * growthFactor
)

// growthRow is one operation. It must leave the inventory at its size.
type growthRow struct {
	name  string
	scope scope
	run   func(context.Context, *inventory) error
	// onlyKaas is set for what Kafka lacks.
	onlyKaas bool
}

// growthCost is the mean cost of one run of a row.
type growthCost struct {
	CPU     float64 `json:"cpu_ms"` // of the broker and the commands
	Elapsed float64 `json:"elapsed_ms"`
	Error   string  `json:"error,omitempty"`
}

func growthRows(works string) []growthRow {
	rows := slices.Concat(readingRequests(), healthRoutes(), readingCommands(), changingRequests(), changingCommands(), consoleCommands())
	return slices.DeleteFunc(rows, func(r growthRow) bool {
		return !slices.ContainsFunc(strings.Split(works, "|"), func(part string) bool { return strings.Contains(r.name, part) })
	})
}

func runGrowth(ctx context.Context, f *flags, r *benchmark, stdout io.Writer) error {
	rows := growthRows(f.works)
	if len(rows) == 0 {
		return fmt.Errorf("-works %s: no operation has such a name", f.works)
	}
	report := growthReport{Command: f.command(), Machine: describeMachine(ctx, r.dir), Topics: growthTopics, Costs: map[string]growthCosts{}}
	repeatFor := growthTime
	if f.quick {
		report.Topics /= 5
		repeatFor /= 3
	}
	var failed error
	for _, c := range r.contestants {
		run := growthRun{benchmark: r, contestant: c, rows: rows, repeatFor: repeatFor, costs: growthCosts{}}
		report.Costs[c.name] = run.costs
		if err := run.run(ctx, report.Topics); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", c.name, err))
		}
	}
	text := report.markdown(rows)
	fmt.Fprintln(stdout, text)
	if f.out != "" {
		failed = errors.Join(failed, writeReport(f.out, "growth", report, text))
	}
	return errors.Join(failed, report.failures(rows))
}

// growthRun measures all rows on one broker, first with the small inventory.
type growthRun struct {
	*benchmark
	contestant contestant
	rows       []growthRow
	repeatFor  time.Duration
	costs      growthCosts
}

func (g *growthRun) run(ctx context.Context, topics int) (err error) {
	dir := filepath.Join(g.dir, g.contestant.name)
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	v, err := startInventory(ctx, g.contestant.launcher, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, v.stop(ctx)) }()
	for _, size := range []int{topics / growthFactor, topics} {
		g.sayf("%s: create %d topics", g.contestant.name, size)
		if err := v.grow(ctx, size); err != nil {
			return err
		}
		g.sayf("%s: measure beside %d topics", g.contestant.name, size)
		for _, r := range g.rows {
			if r.onlyKaas && v.kaas == "" {
				continue
			}
			cost, err := g.measure(ctx, v, r, g.repeatFor)
			if err == nil && size == topics {
				err = g.profile(ctx, v, r)
			}
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if err != nil {
				cost.Error = err.Error()
			}
			g.costs[r.name] = append(g.costs[r.name], cost)
		}
	}
	return nil
}

// measure repeats a row after a run that warms up. The broker's background work in that time counts.
func (g *growthRun) measure(ctx context.Context, v *inventory, r growthRow, length time.Duration) (growthCost, error) {
	ctx, cancel := context.WithTimeout(ctx, wireTimeout)
	defer cancel()
	if err := r.run(ctx, v); err != nil {
		return growthCost{}, err
	}
	before, err := v.cpuTime()
	if err != nil {
		return growthCost{}, err
	}
	began := time.Now()
	runs := 0.0
	for ; time.Since(began) < length; runs++ {
		if err := r.run(ctx, v); err != nil {
			return growthCost{}, err
		}
	}
	elapsed := time.Since(began)
	after, err := v.cpuTime()
	return growthCost{CPU: milliseconds(after-before) / runs, Elapsed: milliseconds(elapsed) / runs}, err
}

// profile repeats a row under the profiler, if that is wanted.
func (g *growthRun) profile(ctx context.Context, v *inventory, r growthRow) error {
	if g.profiles.dir == "" || v.kaas == "" {
		return nil
	}
	return g.profiles.around(ctx, v.server, strings.ReplaceAll(r.name, "/", ""), func() error {
		_, err := g.measure(ctx, v, r, g.profiles.length)
		return err
	})
}
