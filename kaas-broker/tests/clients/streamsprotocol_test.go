package clients

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/restic"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/streamsmember"
)

// Kafka Streams counts exactly once with group.protocol=streams, and keeps its tasks when the
// broker is killed.
func TestStreamsProtocol(t *testing.T) {
	broker := harness.Start(t, withStreamsProtocol(java43))
	a := newJoinedCount(t, broker, java43)
	only := a.launch("streams", 1)
	a.count()
	a.keepsTasksWithout(broker, 1)
	only.stop()
}

// The same application lives through all that can happen to its group.
func TestStreamsProtocolThroughOperations(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	for _, version := range []string{java43, harness.Java44} {
		t.Run(version, func(t *testing.T) {
			options := withStreamsProtocol(version)
			options.Dir = t.TempDir()
			cluster := harness.StartCluster(t, 3, options)
			a := newJoinedCount(t, cluster, version)
			a.runAlone("classic")

			t.Log("two processes with standbys")
			harness.Command{Program: harness.Binary(t), Arguments: []string{
				"config", "set", "-b", cluster.Bootstrap(), "--group", a.topic, "streams.num.standby.replicas=1",
			}}.Run(t)
			first, second := a.launch("streams", 1), a.launch("streams", 2)
			a.awaitTasks(2)
			a.count()
			a.query(first, second)

			t.Log("the coordinator is killed")
			coordinator := kadm.NewClient(a.producer).FindGroupCoordinators(t.Context(), a.topic)[a.topic]
			if coordinator.Err != nil {
				t.Fatal(coordinator.Err)
			}
			a.keepsTasksWithout(cluster.Brokers[coordinator.NodeID-1], 2)

			t.Log("a process is killed")
			a.write(200)
			second.process.Kill()
			a.awaitTasks(1)
			a.count()
			a.query(first)

			t.Log("a backup with members is restored")
			a.restore(cluster, options.Dir, first)
			a.runAlone("streams")

			t.Log("a mirror is promoted")
			next := harness.Start(t, withStreamsProtocol(version))
			a.write(50)
			mirrorcli.Create(t, cluster.Bootstrap(), next.Bootstrap()).Run("promote", "--all")
			for _, b := range cluster.Brokers {
				b.Kill(t)
			}
			a.moveTo(next)
			for _, protocol := range []string{"streams", "classic", "streams"} {
				a.runAlone(protocol)
			}

			t.Log("it is pushed to Apache Kafka")
			kafka := harness.StartApache(t, withStreamsProtocol(version))
			a.write(50)
			if pushed := pushCommand(t, next.Bootstrap(), kafka.Bootstrap()).Try(t); pushed.Status != 0 || strings.Contains(pushed.Errors, "group.protocol") {
				t.Fatalf("the push: %+v", pushed)
			}
			a.moveTo(kafka)
			a.runAlone("streams")
		})
	}
}

func withStreamsProtocol(version string) harness.Options {
	settings := map[string]string{
		"group.streams.initial.rebalance.delay.ms": "0",
		"group.streams.min.heartbeat.interval.ms":  "1000", "group.streams.heartbeat.interval.ms": "1000",
		"group.streams.min.session.timeout.ms": "15000", "group.streams.session.timeout.ms": "15000",
	}
	maps.Copy(settings, inTransactions)
	return harness.Options{KafkaVersion: version, Overrides: settings, Decodes: []string{"compaction", "timestamp-lookup"}}
}

// joinedCount is a word count that joins each count with a table of all words. It has two
// subtopologies, and only the second has state.
type joinedCount struct {
	*wordCount
	version string
}

const (
	streamsTimeout = 3 * time.Minute
	streamThreads  = 2
)

func newJoinedCount(t *testing.T, broker mortal, version string) *joinedCount {
	a := &joinedCount{newWordCount(t, broker), version}
	createTopic(t, broker.Bootstrap(), a.topic+"-words", streamsPartitions)
	var words []*kgo.Record
	for i := range distinctWords { // older than all lines, so that they are read first
		words = append(words, &kgo.Record{Topic: a.topic + "-words", Key: fmt.Append(nil, "word", i), Value: []byte("known"), Timestamp: time.Now().Add(-time.Minute)})
	}
	if err := a.producer.ProduceSync(t.Context(), words...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	return a
}

// instance is a process of the application. It only advertises its port.
type instance struct {
	*streams
	port    int
	answers chan string
}

// launch starts a process without local state.
func (a *joinedCount) launch(protocol string, port int) *instance {
	arguments := []string{
		"joined-count", "input=" + a.topic, "output=" + a.output(), "application.id=" + a.topic, "state.dir=" + a.t.TempDir(),
		"bootstrap.servers=" + a.broker.Bootstrap(), "group.protocol=" + protocol, fmt.Sprint("application.server=localhost:", port),
		fmt.Sprint("num.stream.threads=", streamThreads), "processing.guarantee=exactly_once_v2", "producer.transaction.timeout.ms=30000",
		"reconnect.backoff.max.ms=200",
	}
	if protocol == "classic" {
		arguments = append(arguments, "main.consumer.session.timeout.ms=6000", "main.consumer.heartbeat.interval.ms=500")
	}
	i := &instance{&streams{t: a.t}, port, make(chan string, 1)}
	i.process = harness.Launch(a.t, harness.Java(a.t, a.version, "Streams", arguments...), func(line string) {
		if answer, is := strings.CutPrefix(line, "answer "); is {
			i.answers <- answer
		} else {
			i.hears(line)
		}
	})
	testwait.Until(a.t, streamsTimeout, "the application runs", func() bool {
		i.mutex.Lock()
		defer i.mutex.Unlock()
		return i.state == "RUNNING" || a.t.Failed()
	})
	return i
}

// count adds input, and checks all output since the beginning.
func (a *joinedCount) count() {
	a.t.Helper()
	a.write(50)
	if a.judge(); a.t.Failed() {
		a.t.FailNow()
	}
}

// runAlone counts with one process, and leaves an empty group of that protocol.
func (a *joinedCount) runAlone(protocol string) {
	a.t.Helper()
	only := a.launch(protocol, 1)
	a.count()
	only.stop()
	testwait.Until(a.t, streamsTimeout, "an empty "+protocol+" group", func() bool {
		request := kmsg.ListGroupsRequest{StatesFilter: []string{"Empty"}, TypesFilter: []string{protocol}}
		listed, err := request.RequestWith(a.t.Context(), a.producer)
		return err == nil && len(listed.Groups) == 1
	})
}

// awaitTasks waits for a stable group, and returns its members' epochs and tasks.
func (a *joinedCount) awaitTasks(processes int) (tasks string) {
	a.t.Helper()
	harness.Eventually(a.t, streamsTimeout, func() error {
		state, members, err := streamsmember.Describe(streamsmember.Via(a.t.Context(), a.producer, a.topic), a.topic)
		if err := members.Check(); err != nil {
			a.t.Fatal(err)
		}
		active, standby := members.Tasks()
		if state != "Stable" || len(members) != processes*streamThreads || active != 2*streamsPartitions || standby != (processes-1)*streamsPartitions {
			return cmp.Or(err, fmt.Errorf("the group is %s: %v", state, members))
		}
		tasks = members.String()
		return nil
	})
	return tasks
}

// keepsTasksWithout kills the coordinator in the middle of the work. In a cluster, another broker
// takes over before it returns.
func (a *joinedCount) keepsTasksWithout(coordinator *harness.Broker, processes int) {
	a.t.Helper()
	before := a.awaitTasks(processes)
	a.write(200)
	coordinator.Kill(a.t)
	if _, clustered := a.broker.(*harness.Cluster); clustered {
		a.count()
	}
	coordinator.Resume(a.t)
	a.count()
	if after := a.awaitTasks(processes); after != before {
		a.t.Fatalf("before the failover: %s\nafter it: %s", before, after)
	}
}

// query wants all processes to name the one that has a word's count, and the other as its standby.
func (a *joinedCount) query(all ...*instance) {
	a.t.Helper()
	for word, count := range a.counts {
		harness.Eventually(a.t, streamsTimeout, func() error {
			var answers []string
			for _, i := range all {
				i.process.Say(a.t, word)
				select {
				case answer := <-i.answers:
					answers = append(answers, answer)
				case <-time.After(streamsTimeout):
					a.t.Fatalf("process %d does not answer", i.port)
				}
			}
			for at, active := range all {
				var standbys []int
				for _, other := range slices.Concat(all[:at], all[at+1:]) {
					standbys = append(standbys, other.port)
				}
				hosts := fmt.Sprintf("%d %v ", active.port, standbys)
				want := slices.Repeat([]string{hosts + "elsewhere"}, len(all))
				if want[at] = fmt.Sprint(hosts, count); slices.Equal(answers, want) {
					return nil
				}
			}
			return fmt.Errorf("%s has the count %d, and the answers %q", word, count, answers)
		})
	}
}

// restore takes the cluster back to a snapshot of the working application.
func (a *joinedCount) restore(cluster *harness.Cluster, dataDir string, running *instance) {
	a.t.Helper()
	repository := restic.Init(a.t, a.t.TempDir())
	cluster.Settle(a.t)
	a.write(200)
	repository.Snapshot(a.t, cluster.Bootstrap())
	a.write(50)
	repository.Backup(a.t, cluster.Bootstrap())
	running.process.Kill()
	for _, b := range cluster.Brokers {
		b.Kill(a.t)
	}
	repository.Restore(a.t, "--data-dir", dataDir)
	cluster.Resume(a.t)
	cluster.Settle(a.t)
	a.moveTo(cluster)
	a.recount()
}

func (a *joinedCount) moveTo(broker mortal) {
	a.producer.Close()
	a.broker, a.producer = broker, newFranz(a.t, broker.Bootstrap())
}
