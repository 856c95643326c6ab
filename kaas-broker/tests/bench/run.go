package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// benchRun is all works of one contestant in one round.
type benchRun struct {
	*benchmark
	contestant contestant
	dir        string
	server     *server   // of the works that share one broker
	servers    []*server // all of this run
	memory     int64     // what the work under way needs
	short      bool      // leaves out the slowInKafka works
}

// work is one thing that is measured.
type work struct {
	name string
	run  func(context.Context, *benchRun) error
	// profiled works are worth a profile of the broker.
	profiled bool
	// alone works start brokers of their own, and nothing else may run beside them.
	alone bool
	// ownWarmUp works run alone, and warm up their broker themselves.
	ownWarmUp bool
	// slowInKafka works take Apache Kafka many times as long as kaas, mostly to start and to create
	// partitions. Without -works, it runs them in the first round only.
	slowInKafka bool
	// reads is the work whose records this one reads; empty when it needs none.
	reads string
	// memory is how much the work needs for the files that it writes; nil for littleMemory.
	memory func(settings) int64
	// wanted is nil for a work that is always done.
	wanted func(*benchRun) bool
}

// Names of works that others refer to.
const (
	nameWarmUp       = "warm up"
	nameProduceEight = "produce, 8 producers"
)

// works are in the order in which they are run: later ones read what earlier ones wrote.
func works() []work {
	return []work{
		{name: nameWarmUp, run: warmUp},
		{name: "produce, 1 producer", run: runProduceOne, profiled: true, memory: func(s settings) int64 { return withHeadroom(s.OneBytes) }},
		{name: nameProduceEight, run: runProduceEight, profiled: true, memory: eightMemory},
		{name: "produce, 8 producers, idempotent", run: runProduceIdempotent, memory: eightMemory},
		{name: "produce, bare requests", run: runProduceBare, profiled: true, memory: eightMemory},
		{name: "one record at a time", run: runSingle, profiled: true, memory: noMemory},
		{name: "offered load", run: runOffered, profiled: true, memory: noMemory},
		{name: "end to end", run: runEndToEnd, memory: noMemory},
		{name: "fetch, bare requests", run: runFetchBare, profiled: true, reads: nameProduceEight},
		{name: "fetch, real client", run: runFetchClient, reads: nameProduceEight},
		{name: "commits of groups", run: runCommits, profiled: true, memory: noMemory},
		{name: "transactions", run: runTransactions, profiled: true, memory: noMemory},
		{name: nameWide, run: runWide, alone: true, ownWarmUp: true, memory: wideMemory},
		{name: "idle partitions in a fetch session", run: runFetchSessions, alone: true, ownWarmUp: true, slowInKafka: true},
		{name: nameCompressed, run: runCompressed, alone: true, ownWarmUp: true, memory: eventMemory},
		{name: "memory per partition", run: runPartitions, alone: true, slowInKafka: true},
		{name: "changes of topics", run: runChanges, alone: true, slowInKafka: true},
		{name: "10,000 rules", run: runRules, alone: true, wanted: func(l *benchRun) bool { return l.contestant.name == nameKaas }},
		{name: "recovery", run: runRecovery, alone: true, slowInKafka: true},
		{name: "replay of 10,000 groups", run: runReplay, alone: true, slowInKafka: true},
		{name: "consumer protocol", run: runSettling, alone: true, slowInKafka: true, ownWarmUp: true},
		{name: "streams group", run: runStreams, alone: true, ownWarmUp: true},
		{name: "second transaction protocol", run: runTransactionProtocols, alone: true, ownWarmUp: true},
		{name: "recovery of 2 GB", run: runLargeRecovery, alone: true, wanted: func(l *benchRun) bool { return l.settings.Large && l.contestant.name == nameKaas }},
		{name: "10,000 idle partitions", run: runIdle, alone: true, wanted: func(l *benchRun) bool { return l.settings.Idle && l.contestant.name == nameKaas }},
	}
}

// withHeadroom adds an eighth to the bytes that a work writes to files.
func withHeadroom(bytes int64) int64 { return bytes / 8 * 9 }

func eightMemory(s settings) int64 { return withHeadroom(s.EightBytes) }

// noMemory is for works that measure a p99: memory that is freed for them would stall the disk. See
// awaitReportingEnd.
func noMemory(settings) int64 { return 0 }

// littleMemory is enough for works that write little, and for what clients fill before their
// collector runs.
const littleMemory = 1 << 30

func (l *benchRun) run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, l.close(ctx)) }()
	todo := chosen(works(), l.settings.Works)
	if todo[0].name == nameWarmUp {
		if l.server, err = l.fresh(ctx, "shared"); err != nil {
			return err
		}
	}
	for _, w := range todo {
		if w.wanted != nil && !w.wanted(l) || w.slowInKafka && l.short {
			continue
		}
		if w.alone && l.server != nil {
			if err := l.server.kill(ctx); err != nil {
				return err
			}
		}
		l.memory = littleMemory
		if w.memory != nil {
			l.memory = w.memory(l.settings)
		}
		if err := l.settle(ctx, l.memory); err != nil {
			return err
		}
		l.sayf("  %s", w.name)
		if err := l.runWork(ctx, w); err != nil {
			if ctx.Err() != nil || w.name == nameWarmUp {
				return fmt.Errorf("%s: %w", w.name, err)
			}
			l.failed(w, err)
		}
	}
	return nil
}

// chosen returns the works whose name contains text, or one of its alternatives separated by |. It
// adds the works that they read from, and the warm-up unless all of them have their own.
func chosen(all []work, text string) []work {
	named := func(w work) bool {
		return slices.ContainsFunc(strings.Split(text, "|"), func(part string) bool { return strings.Contains(w.name, part) })
	}
	warm := !slices.ContainsFunc(all, named) || slices.ContainsFunc(all, func(w work) bool { return named(w) && !w.ownWarmUp })
	return slices.DeleteFunc(slices.Clone(all), func(w work) bool {
		needed := w.name == nameWarmUp && warm || slices.ContainsFunc(all, func(other work) bool { return named(other) && other.reads == w.name })
		return !named(w) && !needed
	})
}

func (l *benchRun) runWork(ctx context.Context, w work) error {
	if !w.profiled {
		return w.run(ctx, l)
	}
	return l.profiled(ctx, l.server, w.name, func() error { return w.run(ctx, l) })
}

// profiled calls run, and profiles a broker meanwhile if that is wanted.
func (l *benchRun) profiled(ctx context.Context, s *server, name string, run func() error) error {
	if l.profiles.dir == "" || l.contestant.name != nameKaas {
		return run()
	}
	return l.profiles.around(ctx, s, name, run)
}

// fresh starts a broker in a new directory of this run.
func (l *benchRun) fresh(ctx context.Context, name string) (*server, error) {
	return l.freshBy(ctx, l.contestant.launcher, name)
}

// freshBy is fresh with a launcher of the work's own.
func (l *benchRun) freshBy(ctx context.Context, by launcher, name string) (*server, error) {
	s, err := newServer(by, filepath.Join(l.dir, name))
	if err != nil {
		return nil, err
	}
	l.servers = append(l.servers, s)
	return s, s.start(ctx)
}

// freshWith is fresh with further broker settings. The broker does not count towards the run's peak
// memory. The caller kills it.
func (l *benchRun) freshWith(ctx context.Context, name string, settings ...string) (*server, error) {
	by := l.contestant.launcher
	switch launcher := by.(type) {
	case kaasLauncher:
		launcher.overrides = slices.Concat(launcher.overrides, settings)
		by = launcher
	case apacheLauncher:
		launcher.overrides = slices.Concat(launcher.overrides, settings)
		by = launcher
	}
	s, err := l.freshBy(ctx, by, name)
	if s != nil {
		s.optional = true
	}
	return s, err
}

// close stops every broker of the run and records the peak memory of any of them, except those of
// optional works. It skips that for a short run, whose peak would not be comparable.
func (l *benchRun) close(ctx context.Context) error {
	var errs []error
	var peak int64
	for _, s := range l.servers {
		errs = append(errs, s.kill(ctx))
		if !s.optional {
			peak = max(peak, s.peak)
		}
	}
	if peak > 0 && !l.short {
		l.note(peakMemory, float64(peak)/1e6)
	}
	return errors.Join(errs...)
}

// failed keeps a work's error for the report, so that the other works of a long benchmark still
// run.
func (l *benchRun) failed(w work, err error) {
	l.failures = append(l.failures, fmt.Sprintf("%s, %s: %v", l.contestant.title, w.name, err))
	l.sayf("    failed: %v", err)
}

// note records a measurement of this run's contestant.
func (l *benchRun) note(m metric, value float64) {
	l.results.add(l.contestant.name, m, value)
	l.sayf("    %-46s %.4g", m, value)
}
