package main

// The benchmark -growth times many operations beside a small and a ten times larger inventory. This
// file measures. The operations are the tables in growthrequests.go, growthgroups.go,
// growthcommands.go and growthstages.go.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	growthFactor = 10
	// growthTopics is the size of the large inventory. With -quick it is a fifth.
	growthTopics = 5000
	// An operation is repeated for growthPeriods of growthPeriod each, or until growthLimit has passed.
	growthPeriods = 5
	growthPeriod  = 50 * time.Millisecond
	growthLimit   = 2500 * time.Millisecond
	// settleTime lets a broker checkpoint and close the new partitions before the first row.
	settleTime = 10 * time.Second
	// A row begins when the brokers take less than quietCores in quietPeriod, or after maxQuietWait.
	quietCores    = 0.25
	quietPeriod   = 100 * time.Millisecond
	maxQuietWait  = time.Minute
	growthTimeout = 10 * time.Minute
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
	stage    *growthStage // nil: one running broker
}

// growthCost is the mean cost of one run of a row.
type growthCost struct {
	CPU     float64 `json:"cpu_ms"` // of the broker and the commands
	Elapsed float64 `json:"elapsed_ms"`
	Error   string  `json:"error,omitempty"`
}

func growthRows(works string) []growthRow {
	rows := slices.Concat(healthRoutes(), readingRequests(), readingCommands(), changingRequests(), groupRequests(), changingCommands(),
		consoleCommands(), snapshotCommands(), libraryCalls(), mirrorCommands(), offlineCommands(), clusterOperations())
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
	period := growthPeriod
	if f.quick {
		report.Topics /= 5
		period /= 2
	}
	var failed error
	for _, c := range r.contestants {
		run := growthRun{benchmark: r, contestant: c, rows: rows, period: period, costs: growthCosts{}}
		report.Costs[c.name] = run.costs
		for _, brokers := range []int{1, clusterSize} {
			if err := run.run(ctx, brokers, report.Topics); err != nil {
				failed = errors.Join(failed, fmt.Errorf("%s: %w", c.name, err))
			}
		}
	}
	text := report.markdown(rows)
	fmt.Fprintln(stdout, text)
	if f.out != "" {
		failed = errors.Join(failed, writeReport(f.out, "growth", report, text))
	}
	return errors.Join(failed, report.failures(rows))
}

// growthRun measures all rows for one contestant, first with the small inventory.
type growthRun struct {
	*benchmark
	contestant contestant
	rows       []growthRow
	period     time.Duration
	costs      growthCosts
}

// run measures the rows that need this number of brokers.
func (g *growthRun) run(ctx context.Context, brokers, topics int) (err error) {
	_, isKaas := g.contestant.launcher.(kaasLauncher)
	rows := slices.DeleteFunc(slices.Clone(g.rows), func(r growthRow) bool {
		return r.onlyKaas && !isKaas || (r.stage == clustered) != (brokers > 1)
	})
	if len(rows) == 0 {
		return nil
	}
	v, err := startInventory(ctx, g.contestant.launcher, brokers, filepath.Join(g.dir, fmt.Sprint(g.contestant.name, "-", brokers)))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, v.stop(ctx)) }()
	for _, size := range []int{topics / growthFactor, topics} {
		g.sayf("%s: create %d topics on %d brokers", g.contestant.name, size, brokers)
		if err := v.grow(ctx, size); err != nil {
			return err
		}
		if err := sleep(ctx, settleTime); err != nil {
			return err
		}
		g.sayf("%s: measure beside %d topics", g.contestant.name, size)
		for _, row := range rows {
			if err := v.enter(ctx, row.stage); err != nil {
				return fmt.Errorf("prepare for %s: %w", row.name, err)
			}
			if err := g.record(ctx, v, row, size == topics); err != nil {
				return err
			}
		}
		if err := v.enter(ctx, nil); err != nil {
			return err
		}
	}
	return nil
}

// record adds the cost or the error of a row to the results. It fails only if ctx has ended.
func (g *growthRun) record(ctx context.Context, v *inventory, r growthRow, large bool) error {
	cost, err := g.measure(ctx, v, r)
	if err == nil && large {
		err = g.profile(ctx, v, r)
	}
	if err != nil {
		cost.Error = err.Error()
	}
	g.costs[r.name] = append(g.costs[r.name], cost)
	return ctx.Err()
}

// awaitQuiet keeps the background work of an earlier row, such as the removal of deleted topics, out of the next.
func awaitQuiet(ctx context.Context, v *inventory) error {
	waiting := growthRow{run: func(ctx context.Context, _ *inventory) error { return sleep(ctx, quietPeriod) }}
	for began := time.Now(); time.Since(began) < maxQuietWait; {
		if cost, err := meanCost(ctx, v, waiting, 0); err != nil || cost.CPU < quietCores*cost.Elapsed {
			return err
		}
	}
	return nil
}

// measure returns the median cost of several periods, because a garbage collection can multiply the cost of one.
func (g *growthRun) measure(ctx context.Context, v *inventory, r growthRow) (growthCost, error) {
	if err := awaitQuiet(ctx, v); err != nil {
		return growthCost{}, err
	}
	first, err := meanCost(ctx, v, r, 0)
	if err != nil || first.CPU > milliseconds(growthLimit) {
		return first, err // warming up would make no difference
	}
	var costs []growthCost
	for began := time.Now(); len(costs) < growthPeriods && time.Since(began) < growthLimit; {
		cost, err := meanCost(ctx, v, r, g.period)
		if err != nil {
			return growthCost{}, err
		}
		costs = append(costs, cost)
	}
	slices.SortFunc(costs, func(a, b growthCost) int { return cmp.Compare(a.CPU, b.CPU) })
	return costs[(len(costs)-1)/2], nil
}

// meanCost runs a row at least once. The brokers' background work counts.
func meanCost(ctx context.Context, v *inventory, r growthRow, length time.Duration) (growthCost, error) {
	ctx, cancel := context.WithTimeout(ctx, growthTimeout)
	defer cancel()
	before, err := v.cpuTime()
	if err != nil {
		return growthCost{}, err
	}
	began := time.Now()
	runs := 0.0
	for ; runs == 0 || time.Since(began) < length; runs++ {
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
	if g.profiles.dir == "" || v.kaas == "" || !v.server.running {
		return nil
	}
	return g.profiles.around(ctx, cmp.Or(v.mirror, v.server), fmt.Sprintf("%.100s", strings.ReplaceAll(r.name, "/", "")), func() error {
		_, err := meanCost(ctx, v, r, g.profiles.length)
		return err
	})
}
