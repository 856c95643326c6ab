package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The workloads of -filer, as -works and the JSON file name them.
const (
	workOne          = "one"
	workMany         = "many"
	workCreate       = "create"
	workIdle         = "idle"
	workSparse       = "sparse"
	workBusy         = "busy"
	workFailoverBusy = "failover-busy"
	workFailover     = "failover"
	workLocal        = "local"
	workJava         = "java"
	workJavaTuned    = "java-tuned"
	workTail         = "tail"
	workSaturate     = "saturate"
	workSaturateSlow = "saturate-slow"
)

const thousand = 1000

type workload struct {
	name, title string
	run         func(context.Context, *testbed, *measurement) error
	// kaasOnly is for the cost of a site, and for failovers: Apache Kafka with one replica has none.
	kaasOnly bool
}

// stage is workloads that run in order on one testbed.
type stage struct {
	brokers   int
	filer     []string // its options; nil for the folder of -dir
	workloads []workload
}

func stages() []stage {
	cloud := []string{"-profile", "cloud", "-passthrough"}
	// Without -passthrough, so that bytes which are overwritten count too.
	slowWrites := []string{"-profile", "cloud", "-write", "16ms"}
	return append([]stage{
		{clusterSize, cloud, []workload{
			{workOne, "1 partition, 2,000 records/s", steady{partitions: 1, rate: 2000, floor: true}.run, false},
			{workMany, "300 partitions, 2,000 records/s", steady{partitions: 300, rate: 2000, floor: true, trim: true}.run, false},
		}},
		{clusterSize, cloud, []workload{
			{workCreate, "a new topic of 1,000 partitions, until each has a record", runCreate, false},
			{workIdle, "1,000 idle partitions, a consumer waiting", steady{partitions: thousand}.run, false},
			{workSparse, "1,000 partitions, 100 records/s", steady{partitions: thousand, rate: 100}.run, false},
			{workBusy, "1,000 partitions, 10,000 records/s", steady{partitions: thousand, rate: 10000, trim: true}.run, false},
			{workFailoverBusy, "a broker killed right after `busy`", runFailoverBusy, true},
		}},
		{clusterSize, cloud, []workload{{workFailover, "one of three brokers killed, 1,000 partitions with a few records each", runFailover, true}}},
		{1, append(cloud, "-write", "16ms"), []workload{
			{workJava, "one broker, kafka-producer-perf-test with its defaults, 1 partition, writes of 16 ms", perfTest(nil).run, false},
		}},
		{1, append(cloud, "-write", "16ms"), []workload{
			{workJavaTuned, "the same with " + tunedBatchSize, perfTest{"--command-property", tunedBatchSize}.run, false},
		}},
		{1, nil, []workload{{workTail, "one broker in the folder of -dir, 100 partitions, 2,000 records/s", steady{partitions: 100, rate: 2000}.run, false}}},
		{1, nil, []workload{{workLocal, "local disk, one broker, 1,000 partitions, 10,000 records/s", steady{partitions: thousand, rate: 10000}.run, false}}},
		replicatedStage(),
		siteStage(),
		{clusterSize, slowWrites, []workload{
			{workSaturate, "5 producers at full speed, 1,000-byte records, 16 partitions, writes of 16 ms", runSaturate, false},
		}},
		{clusterSize, []string{"-profile", "slow"}, []workload{
			{workSaturateSlow, "`saturate` with writes of 100 ms", runSaturate, true},
		}},
	}, slices.Concat(crashStages(cloud), overloadStages(cloud))...)
}

func workloads() []workload {
	var all []workload
	for _, s := range stages() {
		all = append(all, s.workloads...)
	}
	return all
}

func runCreate(ctx context.Context, b *testbed, m *measurement) error {
	m.Partitions = thousand
	return b.measure(ctx, m, func() error { return b.newTraffic(ctx, thousand) })
}

// lineup is one stage, reduced to the workloads that one server runs.
type lineup struct {
	stage
	kind serverKind
}

// plan returns what -works and -contestants select. The servers take turns in each stage, so that
// figures which are compared are close in time.
func (f *flags) plan() ([]lineup, error) {
	works, err := selected("-works", f.works, append(workloads(), workload{name: workOverload}), func(w workload) string { return w.name })
	if err != nil {
		return nil, err
	}
	wanted := func(name string) bool {
		if overloadNamed(name) != nil {
			return f.works != "" && (slices.Contains(works, name) || slices.Contains(works, workOverload))
		}
		if name == workSaturateSlow && f.works == "" {
			return false
		}
		return slices.Contains(works, name)
	}
	servers, err := selected("-contestants", f.contestants, serverKinds(), func(k serverKind) string { return k.name })
	if err != nil {
		return nil, err
	}
	var plan []lineup
	for _, s := range stages() {
		for _, kind := range serverKinds() {
			left := slices.DeleteFunc(slices.Clone(s.workloads), func(w workload) bool {
				return !wanted(w.name) || w.kaasOnly && kind.kafka || kind.only != nil && !slices.Contains(kind.only, w.name)
			})
			if len(left) > 0 && slices.Contains(servers, kind.name) {
				l := lineup{stage{s.brokers, s.filer, left}, kind}
				if kind.kafka && stopsBrokers(left[0].name) {
					l.filer = nil
				}
				plan = append(plan, l)
			}
		}
	}
	if len(plan) == 0 {
		return nil, errors.New("none of these -contestants runs any of these -works")
	}
	return plan, nil
}

// selected returns the names of a list with commas, and all names for an empty one.
func selected[T any](flag, list string, all []T, nameOf func(T) string) ([]string, error) {
	var known []string
	for _, item := range all {
		known = append(known, nameOf(item))
	}
	if list == "" {
		return known, nil
	}
	names := strings.Split(list, ",")
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("%s %s: choose from %s", flag, name, strings.Join(known, ", "))
		}
	}
	return names, nil
}

// runFiler measures the cost of many partitions, and writes the report after each testbed.
func runFiler(ctx context.Context, f *flags, r *benchmark, stdout io.Writer) error {
	plan, err := f.plan()
	if err != nil {
		return err
	}
	r.profiles.length = f.duration
	var earlier filerReport
	if err := f.resumed(filerReportName, &earlier); err != nil {
		return err
	}
	written := &filerReport{Command: f.command(), Machine: describeMachine(ctx, r.dir), Duration: f.duration, Measurements: earlier.Measurements}
	for _, l := range earlier.lacking(plan, max(f.rounds, 1)) {
		if err := l.run(ctx, f, r, written); err != nil {
			r.sayf("  failed: %v", err)
			written.Failures = append(written.Failures, fmt.Sprintf("%s: %v", l.kind.name, err))
		}
		if f.out != "" {
			if err := written.write(f.out); err != nil {
				return err
			}
		}
		if ctx.Err() != nil {
			break
		}
	}
	fmt.Fprintln(stdout, written.markdown())
	if len(written.Failures) > 0 {
		return fmt.Errorf("%d workloads failed", len(written.Failures))
	}
	return ctx.Err()
}

// lacking is the rounds of a plan, without the lineups that the report has measured to their end.
func (r *filerReport) lacking(plan []lineup, rounds int) (left []lineup) {
	for round := range rounds {
		for _, l := range plan {
			if len(r.values(l.workloads[len(l.workloads)-1].name, l.kind.name, seconds)) <= round {
				left = append(left, l)
			}
		}
	}
	return left
}

func (l lineup) run(ctx context.Context, f *flags, r *benchmark, written *filerReport) (err error) {
	name := l.kind.name + "-" + l.workloads[0].name
	if !f.quick { // the previous brokers' memory was just freed
		if err := r.awaitQuietHost(ctx); err != nil {
			return err
		}
	}
	r.sayf("start %s", l.kind.name)
	b := &testbed{benchmark: r, flags: f, kind: l.kind, old: stopsBrokers(l.workloads[0].name), overload: overloadNamed(l.workloads[0].name)}
	b.busy = f.busy && (b.old || b.overload != nil)
	dir := filepath.Join(r.dir, name)
	defer func() { err = errors.Join(err, b.stop(ctx), keepLogs(dir, f.logs), os.RemoveAll(dir)) }()
	if err := b.start(ctx, dir, l.brokers, l.filer); err != nil {
		return fmt.Errorf("start for %s: %w", l.workloads[0].name, err)
	}
	for _, w := range l.workloads {
		m := &measurement{Workload: w.name, Server: l.kind.name}
		if err := w.run(ctx, b, m); err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		b.noteRefreshes(m)
		written.Measurements = append(written.Measurements, m)
		r.sayf("  %s", m.summary())
	}
	return nil
}

// keepLogs copies the logs of a testbed's brokers into a folder, if one is given.
func keepLogs(dir, folder string) error {
	if folder == "" {
		return nil
	}
	logs, _ := filepath.Glob(filepath.Join(dir, "[0-9]", "server.log"))
	err := os.MkdirAll(folder, 0o750)
	for _, log := range logs {
		text, readErr := os.ReadFile(log)
		kept := filepath.Join(folder, fmt.Sprintf("%s.broker%s.log", filepath.Base(dir), filepath.Base(filepath.Dir(log))))
		err = errors.Join(err, readErr, os.WriteFile(kept, text, 0o600))
	}
	return err
}
