package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
)

// workOverload selects all workloads on a saturated file server. They run only on request.
const workOverload = "overload"

// overload is a workload of a busyCluster.
type overload struct {
	name, title string
	run         func(*overloadRun, context.Context) error
	speed       float64 // MB/s; 0 is usualSpeed
	// bulkSeconds is the size of bulkTopic, as the time that the bandwidth needs for it.
	bulkSeconds float64
	// settings may name {mount}, the broker's mount, and {remote}, the remoteStore.
	settings []string
	busy     bool // has the background load without -busy
}

func overloads() []overload {
	type run = overloadRun
	follower, controller := (*run).follower, (*run).controller
	cleaner := []string{"log.cleaner.backoff.ms=1000"}
	limited := append([]string{"log.cleaner.io.max.bytes.per.second=2097152"}, cleaner...)
	uneven := []string{"kaas.balance.min.bytes.per.second=-1"}
	tiered := []string{"kaas.remote.storage.url=file://{remote}", "remote.log.manager.task.interval.ms=1000", "kaas.remote.copy.max.age.ms=1000"}
	return []overload{
		{name: "busy-cluster", title: "20 minutes of the busy cluster, one at a tenth of the bandwidth", run: (*run).slowMinute, busy: true},
		{name: "compaction-100", title: "compaction of 1 GB", run: (*run).compact, speed: 100, bulkSeconds: 10, settings: cleaner},
		{name: "compaction", title: "compaction of 3 GB", run: (*run).compact, bulkSeconds: 150, settings: cleaner},
		{name: "compaction-5", title: "compaction of 750 MB", run: (*run).compact, speed: 5, bulkSeconds: 150, settings: cleaner},
		{name: "cleaner-limit", title: "compaction of 40 MB, limited to 2 MiB/s", run: (*run).compact, bulkSeconds: 2, settings: limited},
		{name: "cleaner-drain", title: "its broker stops meanwhile", run: (*run).drainCleaner, bulkSeconds: 2, settings: limited},
		{name: "move", title: "move of 3 GB to another volume", run: (*run).move, bulkSeconds: 150, settings: []string{"kaas.log.dirs=second={mount}/second:reserved"}},
		{name: "upload", title: "upload of 6 GB", run: (*run).upload, bulkSeconds: 300, settings: tiered},
		{name: "kill-short", title: "kill at 20 MB/s in 100 partitions, short tails", run: killAt(follower, 0.2, largeBatch, 0), speed: 100, settings: uneven},
		{name: "kill-long", title: "the same after 7 MiB for each partition", run: killAt(follower, 0.2, largeBatch, fullTail), speed: 100, settings: uneven},
		{name: "kill-controller", title: "the same for the active controller", run: killAt(controller, 0.2, largeBatch, fullTail), speed: 100, settings: uneven},
		{name: "kill-large", title: "kill at 7 MB/s in 100 partitions, large batches", run: killAt(follower, 0.35, largeBatch, fullTail), settings: uneven},
		{name: "kill-small", title: "the same with small batches", run: killAt(follower, 0.35, smallBatch, fillBytes/killedPartitions), settings: uneven},
		{name: "flood", title: "flood of large batches", run: (*run).flood},
		{name: "flood-5", title: "flood of large batches", run: (*run).flood, speed: 5},
		{name: "flood-java", title: "flood of default Java producers with keys", run: (*run).floodFromJava},
		{name: workFloodMixed, title: "batches of 900 KiB beside a flood of 16 KiB in 600 partitions", run: (*run).floodMixed, speed: 10},
		{name: "flood-hang", title: "a mount hangs in a flood", run: (*run).floodAndHang},
		{name: "flood-controller", title: "the controller is killed in a flood", run: (*run).floodAndKillController},
		{name: "flood-controller-5", title: "the controller is killed in a flood", run: (*run).floodAndKillController, speed: 5},
		{name: workHandshakes, title: "2,000 TLS clients and 1,000 stalled ones connect to a broker with 250 millicores", run: (*run).handshakes},
	}
}

// overloadNamed returns nil for other workloads.
func overloadNamed(name string) *overload {
	all := overloads()
	if i := slices.IndexFunc(all, func(o overload) bool { return o.name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

func overloadStages(filer []string) (stages []stage) {
	for _, o := range overloads() {
		run := func(ctx context.Context, b *testbed, m *measurement) error {
			m.Overload = &overloadFigures{Speed: b.clients.bandwidth / 1e6}
			return o.run(&overloadRun{busyCluster: b.clients, m: m}, ctx)
		}
		stages = append(stages, stage{clusterSize, filer, []workload{{name: o.name, title: o.title, run: run, kaasOnly: true}}})
	}
	return stages
}

// overloadFigures complete a measurement, whose P50 and P99 are those of the small producer.
type overloadFigures struct {
	incidents
	Speed     float64 `json:"speed_mb_per_s"`
	BulkBytes int64   `json:"bulk_bytes,omitempty"`
	// Unfinished means that the benchmark gave up after measurement.Seconds.
	Unfinished bool `json:"unfinished,omitempty"`
	// LeftSeconds is how long a struck broker stayed the leader of its partitions.
	LeftSeconds        float64 `json:"left_s,omitempty"`
	CallsBefore        float64 `json:"calls_per_s_before,omitempty"`
	LongestWait        float64 `json:"small_producer_longest_s"`
	LongestTransaction float64 `json:"transaction_longest_s"` // until its records were consumed
	ClientErrors       int     `json:"client_errors"`
	// In flood-mixed, these are the seconds of the flood's median request and of the slowest huge batch.
	FloodRequest float64 `json:"flood_request_p50_s,omitempty"`
	LongestHuge  float64 `json:"huge_batch_longest_s,omitempty"`
}

type overloadRun struct {
	*busyCluster
	m     *measurement
	logs  logWatch
	began time.Time
}

// observe limits the bandwidth and runs steps. It notes what brokers and clients went through, and
// fails unless the consumers get every acknowledged record.
func (r *overloadRun) observe(ctx context.Context, filled bool, steps ...func(context.Context) error) error {
	if _, err := r.observeTransactions(ctx); err != nil {
		return err
	}
	if err := errors.Join(r.throttle(ctx, filled), r.logs.look(r.cluster)); err != nil {
		return err
	}
	if r.logs.Elections == 0 {
		return errors.New("the logs do not show the first election, so they would show no incident")
	}
	if _, err := r.observeTransactions(ctx); err != nil { // the setup does not count
		return err
	}
	r.sayf("  %s begins", r.m.Workload)
	r.logs.incidents, r.began = incidents{}, time.Now()
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return r.finish(ctx)
}

func (r *overloadRun) finish(ctx context.Context) error {
	ended := time.Now()
	for _, f := range r.feeds {
		f.stopped.Store(true)
	}
	err := errors.Join(r.logs.look(r.cluster), r.filer.limit(0))
	for _, f := range r.feeds {
		if f.receipts != nil {
			err = errors.Join(err, f.verify(ctx))
		}
	}
	observed, stuck := r.observeTransactions(ctx)
	if stuck != nil || len(observed.Errors) > 0 {
		r.sayf("  transactions: %.500s", fmt.Sprint(observed.Errors, stuck))
		r.m.Overload.ClientErrors = max(1, len(observed.Errors))
	}
	waits, o := r.small.latencies(r.began, ended), r.m.Overload
	r.m.P50, r.m.P99 = p50AndP99(waits)
	o.incidents, o.LongestWait, o.LongestTransaction = r.logs.incidents, percentile(waits, 1).Seconds(), observed.Read.Seconds()
	o.ClientErrors += int(r.produced.failedRecords.Load())
	return err
}

func (r *overloadRun) observeTransactions(ctx context.Context) (canary.Observation, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return r.transactions.Observe(ctx)
}

// timed returns the step whose time and bytes are reported. After the limit it is unfinished.
func (r *overloadRun) timed(limit time.Duration, work func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		before := r.produced.bytes.Load()
		return r.measure(ctx, r.m, func() error {
			limited, cancel := context.WithTimeout(ctx, limit)
			defer cancel()
			err := work(limited)
			r.m.RecordBytes = r.produced.bytes.Load() - before
			if r.m.Overload.Unfinished = err != nil && limited.Err() != nil; r.m.Overload.Unfinished {
				return ctx.Err()
			}
			return err
		})
	}
}

// minute lasts a minute with the default of -duration.
func (r *overloadRun) minute() time.Duration { return 6 * r.flags.duration }

func (r *overloadRun) slowMinute(ctx context.Context) error {
	minute := r.minute()
	return r.observe(ctx, true, r.timed(21*minute, func(ctx context.Context) error {
		return errors.Join(sleep(ctx, 10*minute), r.filer.limit(r.bandwidth/10), sleep(ctx, minute), r.filer.limit(r.bandwidth), sleep(ctx, 9*minute))
	}))
}
