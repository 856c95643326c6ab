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
		kgo.ProduceRequestTimeout(2 * time.Second), kgo.RequestTimeoutOverhead(2 * time.Second),
		kgo.DialTimeout(2 * time.Second), kgo.MetadataMinAge(time.Second),
	}
}

// Start runs an application for each library until stop is called.
func Start(ctx context.Context, o Options) (applications []*Application, stop func()) {
	sources := filepath.Join(o.Root, "kaas-broker", "tests", "internal", "canary", "testdata")
	commands := map[string][]string{
		Java: {
			"java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j2.level=off",
			"-cp", filepath.Join(o.KafkaHome, "libs", "*"), filepath.Join(sources, "Canary.java"),
		},
		Librdkafka: {filepath.Join(o.Root, ".cache", "clients", "python", "bin", "python"), filepath.Join(sources, "canary.py")},
	}
	if o.Libraries == nil {
		o.Libraries = Libraries()
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, library := range o.Libraries {
		a := newApplication(library, cmp.Or(o.Partitions, Partitions), cmp.Or(o.Interval, Interval))
		a.starts = o.Starts[library]
		applications = append(applications, a)
		running.Go(func() {
			if library == Franz {
				a.fail(a.runFranz(ctx, o))
			} else {
				a.fail(a.runProcess(ctx, commands[library], o))
			}
		})
	}
	return applications, func() {
		cancel()
		running.Wait()
	}
}

func (a *Application) fail(err error) { a.record(fmt.Sprint("failed ", err)) }

func (a *Application) runProcess(ctx context.Context, command []string, o Options) error {
	command = append(command, o.Bootstrap, a.Library, strconv.Itoa(a.partitions), strconv.FormatInt(a.interval.Milliseconds(), 10))
	command = append(command, o.producerProperties(a.Library)...)
	process := exec.CommandContext(ctx, command[0], command[1:]...)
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

// runFranz uses two clients. In a single one, the consumer's metadata refreshes would help the
// producer.
func (a *Application) runFranz(ctx context.Context, o Options) error {
	seeds := kgo.SeedBrokers(strings.Split(o.Bootstrap, ",")...)
	producer, err := kgo.NewClient(append(o.producerOptions(), seeds, kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	if err != nil {
		return err
	}
	defer producer.Close()
	consumer, err := kgo.NewClient(seeds, kgo.WithContext(ctx), kgo.ConsumerGroup(Franz), kgo.ConsumeTopics(Franz),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { a.record("assigned") }))
	if err != nil {
		return err
	}
	defer consumer.Close()
	var consuming sync.WaitGroup
	defer consuming.Wait()
	consuming.Go(func() {
		for ctx.Err() == nil {
			fetches := consumer.PollFetches(ctx)
			fetches.EachError(func(_ string, _ int32, err error) { a.fail(err) })
			fetches.EachRecord(func(r *kgo.Record) { a.report("read", r, nil) })
		}
	})
	tick := time.NewTicker(a.interval)
	defer tick.Stop()
	for number := 0; ctx.Err() == nil; number++ {
		value := fmt.Append(nil, number, time.Now().UnixMilli())
		for partition := range int32(a.partitions) {
			producer.Produce(ctx, &kgo.Record{Topic: Franz, Partition: partition, Value: value},
				func(r *kgo.Record, err error) { a.report("acked", r, err) })
		}
		<-tick.C
	}
	return ctx.Err()
}

func (a *Application) report(event string, r *kgo.Record, err error) {
	if err != nil {
		a.fail(err)
		return
	}
	a.record(fmt.Sprintf("%s %d %d %s %d", event, r.Partition, r.Offset, r.Value, time.Now().UnixMilli()))
}
