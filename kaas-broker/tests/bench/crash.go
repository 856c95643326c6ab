package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
)

// The workloads in which a broker of an old cluster is killed, frozen or restarted while
// applications run. kaas is on the filer, and Apache Kafka, which needs replicas for a failover, on
// the local disk.
const (
	workCrash       = "crash"
	workCreateIdle  = "crash-create"
	workCrashIdle   = "crash-idle"
	workCrashFrozen = "crash-frozen"
	workRestart     = "restart"

	busyPartitions = 30
	busyRate       = 300
	crashIdleTopic = "idle"
)

func crashStages(filer []string) []stage {
	return []stage{
		{clusterSize, filer, []workload{
			{name: workCrash, title: "one of three brokers killed, 30 partitions and 300 records/s for each client", run: runCrash},
			{name: workRestart, title: "a rolling restart under the load of `crash`", run: runRestart},
		}},
		{clusterSize, filer, []workload{
			{name: workCreateIdle, title: "a new topic of idle partitions, until each has 1 kB", run: runCreateIdle},
			{name: workCrashIdle, title: "`crash`, 15 s after each of those partitions got a second record", run: runCrashIdle},
		}},
		{clusterSize, filer, []workload{{name: workCrashFrozen, title: "`crash`, but the broker is frozen", run: runCrashFrozen}}},
	}
}

func stopsBrokers(workload string) bool {
	return strings.HasPrefix(workload, workCrash) || workload == workRestart
}

func runCreateIdle(ctx context.Context, b *testbed, m *measurement) error {
	b.idlePartitions, m.Partitions = b.flags.idlePartitions(), b.flags.idlePartitions()
	return b.measure(ctx, m, func() error {
		if err := b.cluster.brokers[0].try(func(w *wire) error { return w.createTopics([]string{crashIdleTopic}, b.idlePartitions) }); err != nil {
			return err
		}
		return b.writeIdle(ctx)
	})
}

// writeIdle writes one record to each idle partition.
func (b *testbed) writeIdle(ctx context.Context) error {
	producer, err := kgo.NewClient(append(producerOptions(b.cluster.brokers[0].address, true, bulkLinger), kgo.UnknownTopicRetries(-1),
		kgo.MetadataMinAge(time.Second), kgo.RetryBackoffFn(func(int) time.Duration { return trafficRetry }))...)
	if err != nil {
		return err
	}
	defer producer.Close()
	var records []*kgo.Record
	for i := range b.idlePartitions {
		records = append(records, &kgo.Record{Topic: crashIdleTopic, Partition: int32(i), Value: b.values[0]})
	}
	ctx, cancel := context.WithTimeout(ctx, 2*drainTimeout)
	defer cancel()
	return producer.ProduceSync(ctx, records...).FirstErr()
}

func runCrash(ctx context.Context, b *testbed, m *measurement) error {
	return b.failOver(ctx, m, syscall.SIGKILL)
}

func runCrashFrozen(ctx context.Context, b *testbed, m *measurement) error {
	return b.failOver(ctx, m, syscall.SIGSTOP)
}

func runCrashIdle(ctx context.Context, b *testbed, m *measurement) error {
	if b.idlePartitions == 0 {
		if err := runCreateIdle(ctx, b, &measurement{}); err != nil {
			return err
		}
	}
	return runCrash(ctx, b, m)
}

// runRestart first starts the broker that a crash has killed.
func runRestart(ctx context.Context, b *testbed, m *measurement) error {
	run, err := b.useApplications(ctx)
	for _, s := range b.cluster.brokers {
		if err == nil && !s.running {
			err = errors.Join(s.launch(), run.rebalanced(ctx))
		}
	}
	if err == nil {
		_, err = run.observe(ctx) // only the waits from here on count
	}
	if err != nil {
		return err
	}
	m.Partitions = busyPartitions * len(run.topics)
	if err := b.measure(ctx, m, func() error { return run.restartEach(ctx) }); err != nil {
		return err
	}
	return b.noteWaits(ctx, m, syscall.SIGTERM)
}

// useApplications starts the clients, unless an earlier workload has.
func (b *testbed) useApplications(ctx context.Context) (*restartRun, error) {
	if b.applications != nil {
		return b.applications, nil
	}
	b.applications = &restartRun{clusterRun: clusterRun{cluster: b.cluster, topics: b.flags.clients}}
	err := b.applications.start(ctx, canary.Options{Root: b.flags.root, Partitions: busyPartitions, Interval: time.Second * busyPartitions / busyRate})
	if err == nil {
		_, err = b.applications.observe(ctx) // the clients' start does not count
	}
	return b.applications, err
}

// failOver measures the longest waits of each client, and the time until all partitions are served.
func (b *testbed) failOver(ctx context.Context, m *measurement, signal syscall.Signal) error {
	run, err := b.useApplications(ctx)
	if err != nil {
		return err
	}
	// A partition's first record is synced with its new segment. The second is only in the journal
	// at the kill, or in a dirty file, which keeps the broker's sockets open.
	if err := b.writeIdle(ctx); err != nil {
		return err
	}
	if err := b.failUnderLoad(ctx, run, m, signal); err != nil {
		return err
	}
	return b.noteWaits(ctx, m, signal)
}

func (b *testbed) noteWaits(ctx context.Context, m *measurement, signal syscall.Signal) error {
	observations, err := b.applications.observe(ctx)
	m.Waits = map[string]longestWaits{}
	for i, observed := range observations {
		m.Waits[b.flags.clients[i]] = longestWaits{observed.Acknowledged.Seconds(), observed.Read.Seconds(), len(observed.Errors)}
		// A consumer whose coordinator is frozen may lose its session, and read records again.
		if len(observed.Errors) > 0 && signal != syscall.SIGSTOP {
			err = errors.Join(err, fmt.Errorf("%s: %d errors, the first: %s", b.flags.clients[i], len(observed.Errors), observed.Errors[0]))
		}
	}
	return err
}

// failUnderLoad kills or freezes a broker that is not the controller. The file calls of the load,
// which it measures before, do not count for the failover.
func (b *testbed) failUnderLoad(ctx context.Context, run *restartRun, m *measurement, signal syscall.Signal) error {
	var load measurement
	if err := errors.Join(sleep(ctx, b.flags.duration), b.measure(ctx, &load, func() error { return sleep(ctx, b.flags.duration/2) })); err != nil {
		return err
	}
	victim, err := run.victim(false)
	if err != nil {
		return err
	}
	survivor := b.cluster.brokers[victim%clusterSize]
	if m.Partitions, err = survivor.unserved(victim); err != nil {
		return err
	}
	if _, err := run.observe(ctx); err != nil { // only the waits from here on count
		return err
	}
	err = b.measure(ctx, m, func() error {
		if signal == syscall.SIGSTOP {
			return errors.Join(b.cluster.brokers[victim-1].process.Signal(signal), survivor.awaitServed(ctx, victim))
		}
		ended := make(chan error, 1) // a killed process may take seconds to close its files
		go func() { ended <- b.cluster.brokers[victim-1].kill(ctx) }()
		return errors.Join(survivor.awaitServed(ctx, victim), <-ended)
	})
	m.LoadCalls = load.callsPerSecond() * m.Seconds
	return errors.Join(err, sleep(ctx, b.flags.duration/2))
}

func (s *server) awaitServed(ctx context.Context, victim int) error {
	ctx, cancel := context.WithTimeout(ctx, outageLimit)
	defer cancel()
	for {
		left, err := s.unserved(victim)
		if err != nil || left == 0 {
			return err
		}
		if err := sleep(ctx, 100*time.Millisecond); err != nil {
			return fmt.Errorf("%d partitions have no leader: %w", left, err)
		}
	}
}

// unserved counts the partitions that have the victim as their leader, or none. It asks for all
// topics, because kaas would take a named one over sooner.
func (s *server) unserved(victim int) (count int, err error) {
	err = s.try(func(w *wire) error {
		request := kmsg.NewPtrMetadataRequest()
		request.Version = metadataVersion
		response, err := w.ask(request)
		if err != nil {
			return err
		}
		for _, topic := range response.(*kmsg.MetadataResponse).Topics {
			for _, p := range topic.Partitions {
				if p.ErrorCode != 0 || int(p.Leader) == victim {
					count++
				}
			}
		}
		return nil
	})
	return count, err
}

// longestWaits are those of any record during a failover, in seconds.
type longestWaits struct {
	Acknowledgment float64 `json:"acknowledgment"`
	Consumer       float64 `json:"consumer"`
	Errors         int     `json:"errors,omitempty"` // including records that were read again
}

func producerWait(client string) figure {
	return func(m *measurement) float64 { return m.Waits[client].Acknowledgment }
}

func consumerWait(client string) figure {
	return func(m *measurement) float64 { return m.Waits[client].Consumer }
}

func callsPerPartition(m *measurement) float64 {
	return (float64(m.Calls["all"]) - m.LoadCalls) / float64(m.Partitions)
}

func crashFigures(workload string) []titledFigure {
	figures := []titledFigure{{"until every partition is served, s", seconds}, {"file calls for each partition", callsPerPartition}}
	if workload == workCreateIdle {
		figures[0].title = "until every partition has its records, s"
		return figures
	}
	if workload == workRestart {
		figures = nil // its time and calls are mostly those of the pauses
	}
	for _, client := range canary.Libraries() {
		figures = append(figures,
			titledFigure{client + ", longest wait for an acknowledgment, s", producerWait(client)},
			titledFigure{client + ", longest wait of a consumer, s", consumerWait(client)})
		if workload == workCrashFrozen {
			failures := func(m *measurement) float64 { return float64(m.Waits[client].Errors) }
			figures = append(figures, titledFigure{client + ", errors and repeated records", failures})
		}
	}
	return figures
}

// crashTargets compare with the baseline, if there is one, where the aim is to halve a time.
func crashTargets() []filerTarget {
	targets := []filerTarget{
		{workload: workCreateIdle, server: nameKaas, what: "s", figure: seconds, limit: 0.5, refWorkload: workCreateIdle, refServer: nameBaseline},
		{workload: workCrashIdle, server: nameKaas, what: "all served, s", figure: seconds, limit: 0.5, refWorkload: workCrashIdle, refServer: nameBaseline},
		{workload: workCrashIdle, server: nameKaas, what: "calls for each partition", figure: callsPerPartition, limit: 20},
	}
	for _, client := range canary.Libraries() {
		lag := func(m *measurement) float64 { return consumerWait(client)(m) - producerWait(client)(m) }
		targets = append(targets,
			filerTarget{workload: workCrashIdle, server: nameKaas, client: client, what: client + ", acknowledgment, s", figure: producerWait(client), limit: 1.5},
			filerTarget{workload: workCrashIdle, server: nameKaas, client: client, what: client + ", consumer after producer, s", figure: lag, limit: 1})
	}
	return append(targets, ageTargets()...)
}
