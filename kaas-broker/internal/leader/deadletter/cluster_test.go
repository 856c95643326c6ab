package deadletter_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster/clustertest"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	enabled  = " --config=errors.deadletterqueue.group.enable=true"
	rejected = "1 Offset rejected by client."
)

// queue is the topic jobs, and a share group that reads it from its first record.
type queue struct {
	*clustertest.Site
	group string
}

func play(t *testing.T, o testcluster.Options, test func(q queue)) {
	t.Helper()
	o.Single = o.Brokers == 1
	clustertest.Play(t, o, func(s *clustertest.Site) {
		s.Kaas("topics create jobs --partitions=3")
		test(queue{s, "workers"})
	})
}

var single = testcluster.Options{Brokers: 1}

func (q queue) useTopic(name string) {
	q.Kaas("config set --group=" + q.group + " share.auto.offset.reset=earliest errors.deadletterqueue.copy.record.enable=true errors.deadletterqueue.topic.name=" + name)
}

func (q queue) produce(partition int32, values ...string) {
	q.T.Helper()
	var records []*kgo.Record
	for _, value := range values {
		records = append(records, &kgo.Record{Topic: "jobs", Partition: partition, Key: []byte("k"), Value: []byte(value)})
	}
	must.Succeed(q.T, q.NewClient(kgo.ProducerBatchMaxBytes(20<<20)).ProduceSync(q.T.Context(), records...).FirstErr())
}

// take returns the next records of the group, and a function that rejects them.
func (q queue) take(count int) (reject func()) {
	q.T.Helper()
	worker := q.NewClient(kgo.ShareGroup(q.group), kgo.ConsumeTopics("jobs"))
	ctx, cancel := context.WithTimeout(q.T.Context(), time.Minute)
	defer cancel()
	fetches := worker.PollFetches(ctx)
	if fetches.NumRecords() != count {
		q.T.Fatalf("got %d records, want %d: %v", fetches.NumRecords(), count, fetches.Err())
	}
	return func() {
		fetches.EachRecord(func(r *kgo.Record) { r.Ack(kgo.AckReject) })
		must.Succeed(q.T, worker.FlushAcks(q.T.Context()))
		worker.Close()
	}
}

func (q queue) reject(values ...string) {
	q.T.Helper()
	q.produce(0, values...)
	q.take(len(values))()
}

func (q queue) expectCounts(written, waiting, dropped int) {
	q.T.Helper()
	q.Expect("groups describe "+q.group, fmt.Sprintf("Dead letters: %d written, %d waiting, %d dropped", written, waiting, dropped))
}

// expectLetters takes each letter as PARTITION VALUE, and the values of its headers after the first four.
func (q queue) expectLetters(topic string, want ...string) {
	q.T.Helper()
	var got []string
	for _, r := range q.Read(topic) {
		text := fmt.Sprintf("%d %.10s", r.Partition, r.Value)
		for _, header := range r.Headers[4:] {
			text += " " + string(header.Value)
		}
		got = append(got, text)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		q.T.Errorf("%s has %q, want %q", topic, got, want)
	}
}

// blockLetters gives the group a dead-letter topic on a volume that has no space until heal.
func (q queue) blockLetters() (heal func()) {
	q.Kaas("topics create dlq.jobs --config=kaas.volumes=bulk" + enabled)
	q.useTopic("dlq.jobs")
	var faults []testcluster.Fault
	for _, p := range q.Processes() {
		faults = append(faults, p.Mount("bulk").FailCalls(syscall.ENOSPC, func(op vfs.Op) bool { return op.Kind == vfs.OpWriteAt || op.Kind == vfs.OpWriteVec }))
	}
	return q.Inject(testcluster.All(faults...))
}

func TestLettersCrossBrokersAndSurviveRestarts(t *testing.T) {
	play(t, testcluster.Options{Brokers: 2}, func(q queue) {
		q.Kaas("topics create dlq.jobs --partitions=2 --config=compression.type=gzip" + enabled)
		q.useTopic("dlq.jobs")
		for partition := range int32(3) {
			q.Lead("jobs", partition, 3-q.Leader("dlq.jobs", partition%2))
			q.produce(partition, fmt.Sprint("job", partition))
			q.take(1)()
		}
		q.expectCounts(3, 0, 0)
		q.expectLetters("dlq.jobs", "0 job0 "+rejected, "0 job2 "+rejected, "1 job1 "+rejected)
		for _, p := range q.Processes() {
			p.Kill()
		}
		q.Revive()
		time.Sleep(20 * time.Second)
		q.reject("later")
		q.expectCounts(4, 0, 0)
		q.Expect("groups describe workers", "Dead-letter topic: dlq.jobs")
	})
}

func TestWrongSettingsDropRecords(t *testing.T) {
	for name, c := range map[string]struct {
		topic, reason string
		commands      []string
	}{
		"missing":      {"dlq.jobs", "does not exist", nil},
		"invalid name": {"dlq.a/b", "invalid topic name", nil},
		"soft-deleted": {"dlq.jobs", "does not exist", []string{"topics create dlq.jobs" + enabled, "topics delete dlq.jobs"}},
		"not enabled":  {"dlq.jobs", "lacks errors.deadletterqueue.group.enable", []string{"topics create dlq.jobs"}},
		"no prefix":    {"letters", `must begin with "dlq."`, []string{"topics create letters" + enabled}},
		"too small":    {"dlq.jobs", "too large", []string{"topics create dlq.jobs --config=max.message.bytes=100" + enabled}},
		"the source":   {"jobs", "from that topic itself", []string{"topics alter jobs" + enabled, "config set errors.deadletterqueue.topic.name.prefix=jo"}},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, testcluster.Options{Brokers: 1, Settings: []string{"kaas.topic.soft.delete.ms=3600000"}}, func(q queue) {
				for _, line := range c.commands {
					q.Kaas(line)
				}
				q.useTopic(c.topic)
				q.reject("a", "b")
				q.expectCounts(0, 0, 2)
				q.Expect("groups describe workers", "Lag: 0")
				q.Expect("status", c.reason)
			})
		})
	}
}

func TestRestoredAndClonedTopicsTakeLetters(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Settings: []string{"kaas.topic.soft.delete.ms=3600000"}}, func(q queue) {
		q.Kaas("topics create dlq.jobs" + enabled)
		q.useTopic("dlq.jobs")
		q.Kaas("topics delete dlq.jobs")
		q.Kaas("topics restore dlq.jobs")
		q.reject("a")
		q.expectCounts(1, 0, 0)
		q.Kaas("topics clone dlq.jobs dlq.copy")
		q.useTopic("dlq.copy")
		q.reject("b")
		q.expectLetters("dlq.jobs", "0 a "+rejected)
		q.expectLetters("dlq.copy", "0 a "+rejected, "0 b "+rejected)
	})
}

func TestRecordsThatCannotBeCopied(t *testing.T) {
	play(t, single, func(q queue) {
		q.Kaas("topics alter jobs --config=max.message.bytes=20000000")
		q.Kaas("topics create dlq.jobs --config=max.message.bytes=1000" + enabled)
		q.useTopic("dlq.jobs")
		// The second exceeds the limit only with its headers, and the third needs a permit to be decompressed.
		q.reject("small", strings.Repeat("x", 900), strings.Repeat("y", 5<<20), "z")
		q.expectCounts(4, 0, 0)
		q.produce(0, "deleted")
		reject := q.take(1)
		q.Kaas("topics delete-records jobs --before=end")
		reject()
		empty := "0  " + rejected
		q.expectLetters("dlq.jobs", empty, empty, empty, "0 small "+rejected, "0 z "+rejected)
	})
}

func TestRecordsWaitForAFullVolume(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Volumes: []string{"bulk"}}, func(q queue) {
		heal := q.blockLetters()
		q.reject("a", "b")
		time.Sleep(2 * time.Minute) // an idle share-partition would be unloaded by now
		q.expectCounts(0, 2, 0)
		q.Expect("status", "cannot write to its dead-letter topic")
		heal()
		q.expectCounts(2, 0, 0)
		q.expectLetters("dlq.jobs", "0 a "+rejected, "0 b "+rejected)
		if problems := q.Problems(); len(problems) > 0 {
			t.Errorf("problems remain: %v", problems)
		}
	})
}

func TestNextLeaderWritesWaitingLetters(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Volumes: []string{"bulk"}}, func(q queue) {
		q.blockLetters()
		q.reject("waiting")
		q.Process(1).Kill()
		q.Revive()
		time.Sleep(10 * time.Second)
		q.reject("next") // and it is the only one that is delivered
		q.expectLetters("dlq.jobs", "0 next "+rejected, "0 waiting")
	})
}

func TestUnsettingTheTopicEndsTheWait(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Volumes: []string{"bulk"}}, func(q queue) {
		q.blockLetters()
		q.Kaas("config set --group=workers share.partition.max.record.locks=100")
		q.reject(slices.Repeat([]string{"bad"}, 100)...)
		q.produce(0, "good")
		worker := q.NewClient(kgo.ShareGroup(q.group), kgo.ConsumeTopics("jobs"))
		ctx, cancel := context.WithTimeout(q.T.Context(), 20*time.Second)
		defer cancel()
		if worker.PollFetches(ctx).NumRecords() > 0 {
			t.Error("waiting records do not count towards the locks")
		}
		worker.Close()
		q.Kaas("config unset --group=workers errors.deadletterqueue.topic.name")
		q.expectCounts(0, 0, 100)
		q.take(1)()
	})
}

func TestTeamsKeepTheirLetters(t *testing.T) {
	var unread atomic.Bool
	o := testcluster.Options{Brokers: 1, Settings: []string{"errors.deadletterqueue.auto.create.topics.enable=true"}}
	o.Adjust = func(_ *testcluster.Process, o *broker.Options) {
		o.TopicLimit = func(name string) declare.TopicLimit {
			if team, _, _ := strings.Cut(name, "."); !unread.Load() && (team == "shop" || team == "bank") {
				return declare.TopicLimit{Prefix: team + ".", MaxPartitions: 1}
			}
			return declare.TopicLimit{Unread: unread.Load()}
		}
	}
	play(t, o, func(q queue) {
		q.Kaas("topics create bank.letters" + enabled)
		q.Kaas("topics create dlq.jobs" + enabled)
		q.produce(0, "a")
		for _, c := range []struct {
			group, topic string
			written      int
		}{
			{"shop.a", "bank.letters", 0},
			{"shop.b", "dlq.jobs", 0},
			{"workers", "bank.letters", 0},
			{"shop.c", "shop.letters", 1},
			{"shop.d", "shop.above-its-partitions", 0},
		} {
			q.group = c.group
			q.useTopic(c.topic)
			q.take(1)()
			q.expectCounts(c.written, 0, 1-c.written)
		}
		q.expectLetters("bank.letters")
		problems, _ := q.Process(1).Broker().ClusterProblems(q.T.Context())
		if len(problems) != 4 || slices.ContainsFunc(problems, func(p declare.Problem) bool { return p.Topic == "bank.letters" }) {
			t.Errorf("want four drops, and none as a problem of the other team's topic: %+v", problems)
		}

		unread.Store(true)
		q.group = "bank.a"
		q.useTopic("bank.letters")
		q.take(1)()
		q.expectCounts(0, 1, 0)
		unread.Store(false)
		q.expectCounts(1, 0, 0)
	})
}

func TestRecordsWaitForATeamAtItsLimit(t *testing.T) {
	for _, brokers := range []int{1, 2} {
		var maxBytes atomic.Int64
		maxBytes.Store(1000)
		o := testcluster.Options{Brokers: brokers, Adjust: func(_ *testcluster.Process, o *broker.Options) {
			o.TopicLimit = func(name string) declare.TopicLimit {
				if !strings.HasPrefix(name, "shop.") {
					return declare.TopicLimit{}
				}
				return declare.TopicLimit{Prefix: "shop.", Team: "shop", MaxPartitions: 10, MaxBytes: maxBytes.Load()}
			}
		}}
		play(t, o, func(q queue) {
			q.group = "shop.workers"
			q.Kaas("topics create shop.letters" + enabled)
			q.useTopic("shop.letters")
			if brokers > 1 {
				q.Lead("jobs", 0, 3-q.Leader("shop.letters", 0))
			}
			q.reject(strings.Repeat("x", 2000)) // its letter fills the team
			q.expectCounts(1, 0, 0)
			time.Sleep(30 * time.Second)
			q.reject("a", "b")
			time.Sleep(2 * time.Minute)
			q.expectCounts(1, 2, 0)
			q.Expect("status", "cannot write to its dead-letter topic")
			maxBytes.Store(1 << 30)
			q.expectCounts(3, 0, 0)
			q.expectLetters("shop.letters", "0 a "+rejected, "0 b "+rejected, "0 xxxxxxxxxx "+rejected)
		})
	}
}

func TestMirrorKeepsTheSettings(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Settings: []string{"kaas.offsets.topic.enable=true"}}, func(source queue) {
		source.Kaas("topics create dlq.jobs" + enabled)
		source.useTopic("dlq.jobs")
		source.reject("there")
		q := queue{clustertest.Start(source.T, testcluster.Options{Brokers: 2, Beside: source.Cluster, Settings: []string{"kaas.mirror.allowed.networks=10.0.0.0/8"}}), "workers"}
		defer q.End()
		properties := filepath.Join(q.T.TempDir(), "source.properties")
		must.Succeed(q.T, os.WriteFile(properties, []byte("bootstrap.servers="+source.Process(1).Address()), 0o600))
		q.Kaas("mirror create old --source-config=" + properties)
		q.Expect("groups describe workers", "Dead-letter topic: dlq.jobs")
		q.Expect("mirror check old", "kaas.offsets.topic.enable=true")
		if topics := q.Kaas("topics list --internal"); strings.Contains(topics, "__consumer_offsets") {
			t.Errorf("the offsets topic was mirrored:\n%s", topics)
		}

		q.Kaas("mirror promote old jobs")
		q.reject("too early")
		q.expectCounts(0, 0, 1)
		q.Expect("status", "read-only mirror")
		q.Kaas("mirror promote old --all")
		q.reject("here")
		q.expectLetters("dlq.jobs", "0 here "+rejected, "0 there "+rejected)
	})
}
