package canary

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Options say where the cluster and the clients are.
type Options struct {
	Bootstrap string // addresses, separated by commas
	Root      string // of the repository, after make client-suites
	KafkaHome string // has the Java client in libs
	// The rest is optional. The defaults are Libraries, Partitions and Interval.
	Libraries  []string
	Partitions int
	Interval   time.Duration
	// Starts are the end offsets of topics that have records. Their groups must have committed
	// them.
	Starts map[string]map[int32]int64
	// ShortProducerTimeouts gives the producers the manual's settings for a lost machine.
	ShortProducerTimeouts bool
	Workload              Workload
	Prefix                string // of the topics and groups
	TrustedPEM            string // a file of certificates; with it, clients use TLS
}

func (o Options) producerProperties(library string) []string {
	switch {
	case !o.ShortProducerTimeouts:
		return nil
	case library == Java:
		return []string{"request.timeout.ms=4000", "socket.connection.setup.timeout.ms=2000"}
	default:
		return []string{"socket.timeout.ms=4000", "socket.connection.setup.timeout.ms=2000"}
	}
}

func (o Options) producerOptions() []kgo.Opt {
	if !o.ShortProducerTimeouts {
		return nil
	}
	return []kgo.Opt{
		kgo.ProduceRequestTimeout(3 * time.Second), kgo.RequestTimeoutOverhead(time.Second),
		kgo.DialTimeout(time.Second), kgo.MetadataMinAge(time.Second),
	}
}

// Start runs an application for each library until stop is called.
func Start(ctx context.Context, o Options) (applications []*Application, stop func()) {
	if o.Libraries == nil {
		o.Libraries = Libraries()
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, client := range o.Libraries {
		a := newApplication(libraryOf(client), cmp.Or(o.Partitions, Partitions), cmp.Or(o.Interval, Interval))
		a.Topic, a.workload, a.starts = o.Prefix+client, o.Workload, o.Starts[client]
		if a.topics = []string{a.Topic}; strings.HasSuffix(client, wide) {
			a.topics = append(a.topics, IdleTopic)
		}
		own := o
		own.ShortProducerTimeouts = o.ShortProducerTimeouts || strings.HasSuffix(client, short)
		applications = append(applications, a)
		running.Go(func() { a.fail(a.run(ctx, own)) })
	}
	return applications, func() {
		cancel()
		running.Wait()
	}
}

func (a *Application) run(ctx context.Context, o Options) error {
	source := func(name string) string {
		return filepath.Join(o.Root, "kaas-broker", "tests", "internal", "canary", "testdata", name)
	}
	installed := func(path string) string { return filepath.Join(o.Root, ".cache", "clients", path) }
	switch a.Library {
	case Franz:
		return a.runFranz(ctx, o)
	case saramaGo:
		return a.runSarama(ctx, strings.Split(o.Bootstrap, ","))
	case kafkaGo:
		return a.runKafkaGo(ctx, strings.Split(o.Bootstrap, ","))
	case Java:
		return a.runProcess(ctx, o, "java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j2.level=off",
			"-cp", filepath.Join(o.KafkaHome, "libs", "*"), source("Canary.java"))
	case Librdkafka:
		return a.runProcess(ctx, o, installed("python/bin/python"), source("canary.py"))
	case aiokafka, kafkaPython:
		return a.runProcess(ctx, o, installed("canary-python/bin/python"), source("pure_python.py"), a.Library)
	case kafkaJS, platformatic:
		return a.runProcess(ctx, o, "node", source("canary.js"), installed("canary-node"), a.Library)
	default:
		return fmt.Errorf("unknown library %q", a.Library)
	}
}

func (a *Application) fail(err error) { a.record(fmt.Sprint("failed ", err)) }

func (a *Application) runProcess(ctx context.Context, o Options, command ...string) error {
	command = append(command, o.Bootstrap, a.Topic, strconv.Itoa(a.partitions), strconv.FormatInt(a.interval.Milliseconds(), 10))
	command = append(command, o.producerProperties(a.Library)...)
	process := exec.CommandContext(ctx, command[0], command[1:]...)
	process.Env = append(process.Environ(), "CANARY_WORKLOAD="+string(o.Workload), "CANARY_TRUSTED_PEM="+o.TrustedPEM,
		"CANARY_TOPICS="+strings.Join(a.topics, ","))
	var stderr strings.Builder
	process.Stderr = &stderr
	stdout, err := process.StdoutPipe()
	if err != nil {
		return err
	}
	if err := process.Start(); err != nil {
		return err
	}
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		a.record(lines.Text())
	}
	return errors.Join(process.Wait(), errors.New("exited: "+stderr.String()))
}

func (a *Application) runFranz(ctx context.Context, o Options) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	producer, consumer, err := a.franzClients(ctx, o)
	if err != nil {
		return err
	}
	if consumer != producer {
		defer producer.Close()
	}
	defer consumer.Close()
	var consuming sync.WaitGroup
	defer consuming.Wait()
	consuming.Go(func() {
		for ctx.Err() == nil {
			fetches := consumer.PollFetches(ctx)
			fetches.EachError(func(_ string, _ int32, err error) { a.fail(err) })
			fetches.EachRecord(func(r *kgo.Record) { a.report("read", r, nil) })
			if a.workload == Transactions {
				if err := consumer.CommitUncommittedOffsets(ctx); err != nil {
					a.fail(err)
				}
			}
		}
	})
	tick := time.NewTicker(a.interval)
	defer tick.Stop()
	for number := 0; ctx.Err() == nil; number++ {
		value := fmt.Append(nil, number, time.Now().UnixMilli())
		err := a.inTransaction(ctx, producer, func() {
			for partition := range int32(a.partitions) {
				producer.Produce(ctx, &kgo.Record{Topic: a.Topic, Partition: partition, Value: value},
					func(r *kgo.Record, err error) { a.report("acked", r, err) })
			}
		})
		if err != nil {
			cancel()
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (a *Application) report(event string, r *kgo.Record, err error) {
	if err != nil {
		a.record(fmt.Sprint("unsent ", err))
	} else if r.Topic == a.Topic {
		a.record(fmt.Sprintf("%s %d %d %s %d", event, r.Partition, r.Offset, r.Value, time.Now().UnixMilli()))
	}
}
