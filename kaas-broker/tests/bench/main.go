package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		stop()
		os.Exit(1) //nolint:gocritic // stop was called
	}
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	f, err := parse(args, stderr)
	if err != nil {
		return err
	}
	f.complete()
	// rigs/kafka would run whatever is there instead of kafkaVersion.
	if err := os.Unsetenv("KAFKA_HOME"); err != nil {
		return err
	}
	// The client's garbage collector takes its time from the broker's cores.
	debug.SetGCPercent(400)
	if f.generate != "" {
		return (&benchmark{progress: stderr}).writeOld(ctx, f.generate, f.oldCluster(nameKaas, f.clients, busyPartitions))
	}
	r, err := newBenchmark(f, stderr)
	if err != nil {
		return err
	}
	defer os.RemoveAll(r.dir)
	if f.filer {
		return runFiler(ctx, &f, r, stdout)
	}
	if f.baseline != "" && !f.cluster {
		return runBaseline(ctx, &f, r, stdout)
	}
	if f.growth {
		return runGrowth(ctx, &f, r, stdout)
	}
	if f.share {
		return runShares(ctx, &f, r, stdout)
	}
	if f.backlog {
		return runBacklogs(ctx, &f, r, stdout)
	}
	if f.mirror {
		return runMirrors(ctx, &f, r, stdout)
	}
	if f.tiering {
		return runTiering(ctx, &f, r, stdout)
	}
	if f.cluster {
		return runClusters(ctx, &f, r, stdout)
	}
	return runBenchmark(ctx, &f, r, stdout)
}

// runBenchmark measures single brokers, and writes the report after each round.
func runBenchmark(ctx context.Context, f *flags, r *benchmark, stdout io.Writer) (err error) {
	var earlier report
	if err := f.resumed(reportName, &earlier); err != nil {
		return err
	}
	maps.Copy(r.results, earlier.Results)
	r.failures = earlier.Failures
	if !f.quick { // the first use of all free memory takes longer than a quick benchmark
		if r.ballast, err = newBallast(); err != nil {
			return err
		}
	}
	defer func() { _ = r.ballast.release() }()
	written := report{Command: f.command(), Machine: describeMachine(ctx, r.dir), Settings: r.settings, Results: r.results}
	// A benchmark that is ended early has written its complete rounds.
	r.afterRound = func(complete int) error {
		written.Settings.Rounds, written.Failures = complete, r.failures
		if f.out == "" {
			return nil
		}
		return written.write(f.out)
	}
	if err := r.run(ctx, earlier.Settings.Rounds); err != nil {
		return err
	}
	fmt.Fprintln(stdout, written.markdown())
	if len(r.failures) > 0 {
		return fmt.Errorf("%d works failed", len(r.failures))
	}
	return nil
}

// newBenchmark resolves the defaults and makes the benchmark's directory.
func newBenchmark(f flags, progress io.Writer) (*benchmark, error) {
	if _, err := os.Stat(f.binary); err != nil {
		return nil, fmt.Errorf("find kaas (make build builds it): %w", err)
	}
	r := &benchmark{settings: f.settings(), values: newPayloads(), progress: progress, results: results{}}
	if f.profiles != "" {
		if err := os.MkdirAll(f.profiles, 0o750); err != nil {
			return nil, err
		}
		r.profiles = profiles{dir: f.profiles, length: profileLength}
	}
	var err error
	if !f.filer { // which has servers of its own
		if r.contestants, err = f.choose(); err != nil {
			return nil, err
		}
	}
	if err := os.MkdirAll(f.dir, 0o750); err != nil {
		return nil, err
	}
	r.dir, err = os.MkdirTemp(f.dir, "bench-")
	return r, err
}
