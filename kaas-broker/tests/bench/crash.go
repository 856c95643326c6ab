package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
)

// The workloads in which a broker of an old cluster is drained, killed, frozen or restarted while
// applications run. kaas is on the filer, and Apache Kafka, which needs replicas for a failover, on
// the local disk.
const (
	workCrash               = "crash"
	workCreateIdle          = "crash-create"
	workCrashIdle           = "crash-idle"
	workCrashFrozen         = "crash-frozen"
	workRestart             = "restart"
	workCrashController     = "crash-controller"
	workCrashControllerIdle = "crash-controller-idle"
	workDrain               = "drain"
	workDrainSlow           = "drain-slow"

	busyPartitions = 30
	busyRate       = 300
	crashIdleTopic = canary.IdleTopic
)

// partitionsEach keeps the busy partitions of many clients near those of three.
func partitionsEach(clients int) int {
	return min(busyPartitions, clusterSize*max(2, busyPartitions/max(clients, 1)))
}

func crashStages(filer []string) []stage {
	return []stage{
		{clusterSize, filer, []workload{
			{name: workDrain, title: "one broker's leaderships move away and back, under the load of `crash`", run: runDrain},
			{name: workCrash, title: "one of three brokers killed, up to 30 partitions with 10 records/s each for each client", run: runCrash},
			{name: workCrashController, title: "`crash` of the active controller", run: runCrash},
			{name: workRestart, title: "a rolling restart under the load of `crash`", run: runRestart},
		}},
		{clusterSize, filer, []workload{
			{name: workCreateIdle, title: "a new topic of idle partitions, until each has 1 kB", run: runCreateIdle},
			{name: workCrashIdle, title: "`crash`, 15 s after each of those partitions got a second record", run: runCrashIdle},
			{name: workCrashControllerIdle, title: "`crash-idle` of the active controller", run: runCrashIdle},
		}},
		{clusterSize, filer, []workload{{name: workCrashFrozen, title: "`crash`, but the broker is frozen", run: runCrashFrozen}}},
		{clusterSize, []string{"-profile", "slow", "-passthrough"}, []workload{
			{name: workDrainSlow, title: "`drain` with writes of 100 ms", run: runDrain, kaasOnly: true},
		}},
	}
}

func stopsBrokers(workload string) bool {
	return strings.HasPrefix(workload, workCrash) || isPlanned(workload)
}

func isPlanned(workload string) bool {
	return workload == workRestart || workload == workDrain || workload == workDrainSlow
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

func runRestart(ctx context.Context, b *testbed, m *measurement) error {
	return b.plannedChange(ctx, m, (*restartRun).restartEach)
}

func runDrain(ctx context.Context, b *testbed, m *measurement) error {
	return b.plannedChange(ctx, m, (*restartRun).moveAwayAndBack)
}

func (b *testbed) plannedChange(ctx context.Context, m *measurement, change func(*restartRun, context.Context) error) error {
	run, err := b.useApplications(ctx)
	if err == nil {
		_, err = run.observe(ctx) // only the waits from here on count
	}
	if err != nil {
		return err
	}
	m.Partitions = partitionsEach(len(run.topics)) * len(run.topics)
	if err := b.measure(ctx, m, func() error { return change(run, ctx) }); err != nil {
		return err
	}
	return b.noteWaits(ctx, m, syscall.SIGTERM)
}

// useApplications starts the clients. If an earlier workload has, it starts the broker that was
// killed instead.
func (b *testbed) useApplications(ctx context.Context) (*restartRun, error) {
	if b.applications != nil {
		return b.applications, b.applications.revive(ctx)
	}
	b.applications = &restartRun{clusterRun: clusterRun{cluster: b.cluster, topics: b.flags.clients}}
	interval := time.Second * busyPartitions / busyRate
	if len(b.flags.clients) > len(canary.Libraries()) {
		// kafka-go sends one batch at a time, and falls behind for good where Kafka lacks CPU.
		interval = 250 * time.Millisecond
	}
	err := b.applications.start(ctx, canary.Options{Root: b.flags.root, Partitions: partitionsEach(len(b.flags.clients)), Interval: interval})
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
		client, first := b.flags.clients[i], cmp.Or(observed.Errors...)
		m.Waits[client] = longestWaits{observed.Acknowledged.Seconds(), observed.Read.Seconds(), len(observed.Errors), first}
		b.sayf("    %s: acknowledged %v, read %v, %d errors", client, observed.Acknowledged, observed.Read, len(observed.Errors))
		for _, kind := range []string{"unsent", "failed", "acked", "read"} {
			if at := slices.IndexFunc(observed.Errors, func(line string) bool { return strings.HasPrefix(line, kind) }); at >= 0 {
				b.sayf("      %s", observed.Errors[at])
			}
		}
		// A consumer whose coordinator is frozen may lose its session, and read records again.
		if first != "" && signal != syscall.SIGSTOP && !b.kind.kafka && !slices.Contains(canary.OtherLibraries(), client) {
			err = errors.Join(err, fmt.Errorf("%s: %d errors, the first: %s", client, len(observed.Errors), first))
		}
	}
	return err
}

// failUnderLoad kills or freezes the workload's broker. The file calls of the load,
// which it measures before, do not count for the failover.
func (b *testbed) failUnderLoad(ctx context.Context, run *restartRun, m *measurement, signal syscall.Signal) error {
	var load measurement
	if err := errors.Join(sleep(ctx, b.flags.duration), b.measure(ctx, &load, func() error { return sleep(ctx, b.flags.duration/2) })); err != nil {
		return err
	}
	victim, err := run.victim(strings.HasPrefix(m.Workload, workCrashController))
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

// unserved counts the partitions that have the victim as their leader, or none. Metadata would name
// the next leader too early.
func (s *server) unserved(victim int) (count int, err error) {
	err = s.try(func(w *wire) error {
		request := kmsg.NewPtrDescribeTopicPartitionsRequest()
		for {
			response, err := w.ask(request)
			if err != nil {
				return err
			}
			page := response.(*kmsg.DescribeTopicPartitionsResponse)
			for _, topic := range page.Topics {
				for _, p := range topic.Partitions {
					if p.LeaderID < 0 || int(p.LeaderID) == victim {
						count++
					}
				}
			}
			if page.NextCursor == nil {
				return nil
			}
			request.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: page.NextCursor.Topic, Partition: page.NextCursor.Partition}
		}
	})
	return count, err
}

// longestWaits are those of any record during a failover, in seconds.
type longestWaits struct {
	Acknowledgment float64 `json:"acknowledgment"`
	Consumer       float64 `json:"consumer"`
	Errors         int     `json:"errors,omitempty"` // including records that were read again
	FirstError     string  `json:"first_error,omitempty"`
}

func producerWait(client string) figure {
	return func(m *measurement) float64 { return m.Waits[client].Acknowledgment }
}

func consumerWait(client string) figure {
	return func(m *measurement) float64 { return m.Waits[client].Consumer }
}

func clientErrors(client string) figure {
	return func(m *measurement) float64 { return float64(m.Waits[client].Errors) }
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
	if isPlanned(workload) {
		figures = nil // its time and calls are mostly those of the pauses
	}
	for _, client := range canary.Clients() {
		figures = append(figures,
			titledFigure{client + ", longest wait for an acknowledgment, s", producerWait(client)},
			titledFigure{client + ", longest wait of a consumer, s", consumerWait(client)},
			titledFigure{client + ", errors and repeated records", clientErrors(client)})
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
