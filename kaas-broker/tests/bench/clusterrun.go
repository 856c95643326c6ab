package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// What a cluster holds and does.
const (
	wideTopics     = 10
	widePerTopic   = 100
	loadTopic      = "load"
	loadPartitions = 9 // and as many producers
)

// Measurements of clusters.
const (
	clusterProduce     metric = "cluster_produce_mb_per_s"
	clusterProduceCPU  metric = "cluster_produce_cpu_s_per_gb"
	clusterFetch       metric = "cluster_fetch_mb_per_s"
	clusterFetchCPU    metric = "cluster_fetch_cpu_s_per_gb"
	followerP50        metric = "killed_broker_p50_s"
	followerP99        metric = "killed_broker_p99_s"
	controllerP50      metric = "killed_controller_p50_s"
	controllerP99      metric = "killed_controller_p99_s"
	frozenP50          metric = "frozen_broker_p50_s"
	frozenP99          metric = "frozen_broker_p99_s"
	plannedWait        metric = "planned_restart_longest_wait_ms"
	visibleP99         metric = "transaction_visible_p99_ms"
	rollingTime        metric = "rolling_restart_s"
	applicationFailure metric = "records_that_failed"
)

// clusterRun is everything that is measured of one cluster.
type clusterRun struct {
	*benchmark
	cluster     *cluster
	name        string
	topics      []string
	application *application
}

func (r *benchmark) runCluster(ctx context.Context, f *flags, name string) (err error) {
	c, err := f.clusterOf(name, filepath.Join(r.dir, name))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.end(ctx, syscall.SIGKILL)) }()
	l := &clusterRun{benchmark: r, cluster: c, name: name, topics: append(numbered("wide", wideTopics), steadyTopic)}
	r.sayf("%s: three brokers", name)
	if err := l.prepare(ctx); err != nil {
		return err
	}
	if err := l.throughput(ctx); err != nil {
		return err
	}
	if err := l.transactions(ctx); err != nil {
		return err
	}
	if l.application, err = startApplication(ctx, c.addresses(), r.values); err != nil {
		return err
	}
	for _, work := range []func(context.Context) error{l.killFollowers, l.killControllers, l.freeze, l.roll} {
		if err := work(ctx); err != nil {
			return err
		}
	}
	failed, err := l.application.end(ctx)
	l.note(applicationFailure, float64(failed))
	return err
}

func (l *clusterRun) note(m metric, value float64) {
	l.results.add(l.name, m, value)
	l.sayf("    %-46s %.4g", m, value)
}

func (l *clusterRun) prepare(ctx context.Context) error {
	if err := l.cluster.start(ctx); err != nil {
		return err
	}
	for _, made := range []struct {
		topics     []string
		partitions int
	}{{[]string{steadyTopic}, steadyPartitions}, {[]string{loadTopic}, loadPartitions}, {numbered("wide", wideTopics), widePerTopic}} {
		if err := l.cluster.brokers[0].try(func(w *wire) error { return w.createTopics(made.topics, made.partitions) }); err != nil {
			return err
		}
	}
	return l.cluster.whole(ctx, append(l.topics, loadTopic))
}

// throughput writes and reads with real clients.
func (l *clusterRun) throughput(ctx context.Context) error {
	l.sayf("  produce and fetch")
	address := l.cluster.brokers[0].address
	warm := bulk{topic: loadTopic, producers: loadPartitions, bytes: l.settings.WarmBytes, idempotent: true}
	if _, err := warm.produce(ctx, address, l.values); err != nil {
		return err
	}
	b := bulk{topic: loadTopic, producers: loadPartitions, bytes: l.settings.EightBytes, idempotent: true}
	err := l.measured(clusterProduce, clusterProduceCPU, func() (int64, error) {
		_, err := b.produce(ctx, address, l.values)
		return b.bytes, err
	})
	if err != nil {
		return err
	}
	from := map[int32]kgo.Offset{}
	for p := range int32(loadPartitions) {
		from[p] = kgo.NewOffset().At(0)
	}
	return l.measured(clusterFetch, clusterFetchCPU, func() (int64, error) {
		consumer, err := kgo.NewClient(consumerOptions(address, map[string]map[int32]kgo.Offset{loadTopic: from})...)
		if err != nil {
			return 0, err
		}
		defer consumer.Close()
		return consume(ctx, consumer, b.bytes/recordSize)
	})
}

// measured notes the rate of a work, and what all brokers together used for it.
func (l *clusterRun) measured(rate, cpu metric, work func() (int64, error)) error {
	before, err := l.cluster.cpuTime()
	if err != nil {
		return err
	}
	began := time.Now()
	bytes, err := work()
	if err != nil {
		return err
	}
	took := time.Since(began)
	after, err := l.cluster.cpuTime()
	if err != nil {
		return err
	}
	l.note(rate, megabytesPerSecond(bytes, took))
	l.note(cpu, perGigabyte(after-before, bytes))
	return nil
}

func (l *clusterRun) killFollowers(ctx context.Context) error {
	l.sayf("  kill -9 of a broker that is not the controller")
	return l.repeat(ctx, false, syscall.SIGKILL, followerP50, followerP99)
}

func (l *clusterRun) killControllers(ctx context.Context) error {
	l.sayf("  kill -9 of the controller")
	return l.repeat(ctx, true, syscall.SIGKILL, controllerP50, controllerP99)
}

func (l *clusterRun) freeze(ctx context.Context) error {
	l.sayf("  a broker that is frozen, not the controller")
	return l.repeat(ctx, false, syscall.SIGSTOP, frozenP50, frozenP99)
}

// repeat strikes brokers down with a signal, one after the other, and notes how long partitions
// took no writes.
func (l *clusterRun) repeat(ctx context.Context, controller bool, signal syscall.Signal, p50, p99 metric) error {
	var took []time.Duration
	for range l.settings.Strikes {
		if err := l.settled(ctx); err != nil { // a partition whose only replica in sync is struck down stays without a leader
			return err
		}
		victim, err := l.victim(controller)
		if err != nil {
			return err
		}
		o := &outage{cluster: l.cluster, topics: l.topics, victim: victim, batch: preparedBatch(l.values, 2*recordSize)}
		s := l.cluster.brokers[victim-1]
		if err := o.strike(ctx, func() error { return syscall.Kill(s.number, signal) }); err != nil {
			return err
		}
		l.sayf("    broker %d: %d partitions, the last after %v", victim, len(o.took), percentile(o.took, 1).Round(time.Millisecond))
		took = append(took, o.took...)
		if err := l.revive(ctx, s, signal); err != nil {
			return err
		}
	}
	l.note(p50, percentile(took, 0.50).Seconds())
	l.note(p99, percentile(took, 0.99).Seconds())
	return nil
}

// victim is the controller, or that of the other brokers which leads most.
func (l *clusterRun) victim(controller bool) (int, error) {
	asked, activeNode := l.cluster.brokers[0], 0
	err := asked.try(func(w *wire) (err error) {
		activeNode, err = l.cluster.controller(w)
		return err
	})
	if err != nil || controller {
		return activeNode, err
	}
	leaders, err := l.cluster.leaders(asked, l.topics)
	led := map[int]int{}
	for _, leader := range leaders {
		led[leader]++
	}
	victim := 0
	for node := 1; node <= clusterSize; node++ {
		if node != activeNode && (victim == 0 || led[node] > led[victim]) {
			victim = node
		}
	}
	return victim, err
}

// revive brings a broker back that was struck down.
func (l *clusterRun) revive(ctx context.Context, s *server, signal syscall.Signal) error {
	if signal == syscall.SIGSTOP {
		return syscall.Kill(s.number, syscall.SIGCONT)
	}
	return errors.Join(s.kill(ctx), s.launch())
}

// settled waits until the cluster is whole, and a little longer.
func (l *clusterRun) settled(ctx context.Context) error {
	if err := l.cluster.whole(ctx, append(l.topics, loadTopic)); err != nil {
		return err
	}
	return sleep(ctx, l.settings.Rest)
}

// roll restarts one broker after the other, as for an upgrade, and notes how long a record of the
// application waited at most.
func (l *clusterRun) roll(ctx context.Context) error {
	l.sayf("  rolling restart")
	if err := l.settled(ctx); err != nil {
		return err
	}
	if _, err := l.application.look(ctx); err != nil {
		return err
	}
	var rolling time.Duration
	for i, s := range l.cluster.brokers {
		began := time.Now()
		if err := s.end(ctx, syscall.SIGTERM); err != nil {
			return fmt.Errorf("stop broker %d: %w", i+1, err)
		}
		if err := s.launch(); err != nil {
			return err
		}
		if err := l.cluster.whole(ctx, append(l.topics, loadTopic)); err != nil {
			return err
		}
		rolling += time.Since(began)
		longest, err := l.application.look(ctx)
		if err != nil {
			return err
		}
		l.note(plannedWait, milliseconds(longest))
	}
	l.note(rollingTime, rolling.Seconds())
	return nil
}
