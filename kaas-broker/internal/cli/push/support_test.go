package push_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/push"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const password = "secret"

// compacted are the settings of a topic that is compacted within seconds.
const compacted = " -c cleanup.policy=compact -c segment.ms=1000 -c min.cleanable.dirty.ratio=0.01"

var settings = []string{
	"auto.create.topics.enable=false", "group.initial.rebalance.delay.ms=0", "kaas.mirror.allowed.networks=10.0.0.0/8",
	"kaas.topic.soft.delete.ms=3600000", "log.cleaner.backoff.ms=1000", "log.retention.check.interval.ms=1000", "transaction.max.timeout.ms=3600000",
}

var security = []string{
	"authorizer.class.name=" + config.StandardAuthorizer, "super.users=User:admin",
	"sasl.enabled.mechanisms=PLAIN", "kaas.sasl.plaintext.mechanisms=PLAIN",
	`listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required ` +
		`user_admin="` + password + `" user_ada="` + password + `";`,
}

// world is kaas and a target in virtual time. Another kaas stands in for Kafka.
type world struct {
	t           *testing.T
	kaas, kafka *site
}

type setup struct {
	targetBrokers  int
	secured        bool
	tiered         bool
	targetSettings []string
}

// interceptor wraps the handling of a request.
type interceptor func(ctx context.Context, r *protocol.Request, start protocol.StartFunc) protocol.FinishFunc

type site struct {
	*testcluster.Cluster

	t       *testing.T
	secured bool
	user    string // of the push
	client  *kgo.Client
	admin   *kadm.Client

	mu           sync.Mutex
	interceptors map[kmsg.Key]interceptor
}

func play(t *testing.T, s setup, test func(w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t}
		w.kaas = startSite(t, s, testcluster.Options{Seed: 1, Brokers: 1})
		s.tiered = false
		w.kafka = startSite(t, s, testcluster.Options{Seed: 2, Brokers: max(s.targetBrokers, 1), Beside: w.kaas.Cluster, Settings: s.targetSettings})
		time.Sleep(15 * time.Second)
		for _, site := range []*site{w.kaas, w.kafka} {
			site.client = site.newClient()
			site.admin = kadm.NewClient(site.client)
		}
		test(w)
	})
}

func startSite(t *testing.T, setup setup, o testcluster.Options) *site {
	s := &site{t: t, secured: setup.secured, user: "admin", interceptors: map[kmsg.Key]interceptor{}}
	if o.Settings, o.SASL = slices.Concat(settings, o.Settings), setup.secured; setup.secured {
		o.Settings = append(o.Settings, security...)
	}
	if setup.tiered {
		o.Settings = append(o.Settings, "kaas.remote.storage.url=test://store", "remote.log.manager.task.interval.ms=1000")
	}
	store := remote.NewFS(vfs.NewMem(0))
	o.Adjust = func(_ *testcluster.Process, o *broker.Options) {
		o.OpenRemoteStore = func(context.Context, string) (remote.Store, error) { return store, nil }
		o.WrapAPI = func(api protocol.API) protocol.API {
			start := api.Start
			api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
				s.mu.Lock()
				intercept := s.interceptors[kmsg.Key(api.Key)]
				s.mu.Unlock()
				if intercept != nil {
					return intercept(ctx, r, start)
				}
				return start(ctx, r)
			}
			return api
		}
	}
	s.Cluster = testcluster.Start(t, o)
	t.Cleanup(s.End)
	return s
}

func (s *site) intercept(key kmsg.Key, i interceptor) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.interceptors[key] = i
}

func (s *site) addresses() (addresses []string) {
	for _, p := range s.Processes() {
		addresses = append(addresses, p.Address())
	}
	return addresses
}

// properties writes a user's client properties, and returns their path.
func (s *site) properties(user, password string) string {
	text := "bootstrap.servers=" + strings.Join(s.addresses(), ",") + "\n"
	if s.secured {
		text += "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n" +
			fmt.Sprintf("sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=%q password=%q;\n", user, password)
	}
	path := filepath.Join(s.t.TempDir(), "client.properties")
	must.Succeed(s.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (s *site) newClient(options ...kgo.Opt) *kgo.Client {
	options = append([]kgo.Opt{
		kgo.SeedBrokers(s.addresses()...), kgo.Dialer(s.Client(2)), kgo.DisableClientMetrics(), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MetadataMinAge(10 * time.Millisecond), kgo.ProducerBatchMaxBytes(50 << 20),
	}, options...)
	if s.secured {
		options = append(options, kgo.SASL(plain.Auth{User: "admin", Pass: password}.AsMechanism()))
	}
	client, err := kgo.NewClient(options...)
	must.Succeed(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

// run executes a line without the leading "kaas". A tilde stands for a space within an argument.
func (s *site) run(ctx context.Context, user, line string) clitest.Result {
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "~", " ")
	}
	var stdout, stderr strings.Builder
	code := cli.Run(args, cli.Process{
		Environ: []string{"KAAS_BOOTSTRAP_SERVER=" + strings.Join(s.addresses(), ","), "KAAS_COMMAND_CONFIG=" + s.properties(user, password)},
		Stdin:   strings.NewReader(""), Stdout: &stdout, Stderr: &stderr, Context: ctx, Dial: s.Client(1),
	})
	return clitest.Result{Code: code, Stdout: stdout.String(), Stderr: stderr.String()}
}

func (s *site) expect(line string, code int, texts ...string) {
	s.t.Helper()
	expect(s.t, s.run(s.t.Context(), "admin", line), code, texts...)
}

func (s *site) do(lines ...string) {
	s.t.Helper()
	for _, line := range lines {
		s.expect(line, 0)
	}
}

func expect(t *testing.T, r clitest.Result, code int, texts ...string) {
	t.Helper()
	if !r.Matches(code, texts) {
		t.Fatalf("want exit code %d and %q, got %d and\n%s%s", code, texts, r.Code, r.Stdout, r.Stderr)
	}
}

func (w *world) both(lines ...string) {
	w.t.Helper()
	w.kaas.do(lines...)
	w.kafka.do(lines...)
}

// pushFor interrupts the command after a time.
func (w *world) pushFor(d time.Duration, flags string) clitest.Result {
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel()
	defer time.AfterFunc(d, cancel).Stop()
	return w.kaas.run(ctx, w.kaas.user, "mirror push --target-config "+w.kafka.properties(w.kafka.user, password)+" "+flags)
}

func (w *world) push(flags string, code int, texts ...string) {
	w.t.Helper()
	expect(w.t, w.pushFor(5*time.Minute, flags), code, texts...)
}

// pushBeside runs the command in the background for at most a time.
func (w *world) pushBeside(d time.Duration, flags string) <-chan clitest.Result {
	result := make(chan clitest.Result, 1)
	go func() { result <- w.pushFor(d, flags) }()
	return result
}

func (w *world) report(flags string) (r push.Report) {
	w.t.Helper()
	result := w.pushFor(5*time.Minute, flags+" -o json")
	if err := json.Unmarshal([]byte(result.Stdout), &r); err != nil {
		w.t.Fatalf("%v: %s", err, result.Stderr)
	}
	return r
}

// refused expects an error, and that the target has not changed.
func (w *world) refused(flags string, texts ...string) {
	w.t.Helper()
	before := w.kafka.state()
	w.push(flags, 1, texts...)
	if after := w.kafka.state(); after != before {
		w.t.Fatalf("the target had\n%s\nand has\n%s", before, after)
	}
}

// state has all that the command can change.
func (s *site) state() string {
	ctx := s.t.Context()
	ends, err := s.admin.ListEndOffsets(ctx)
	must.Succeed(s.t, err)
	var lines []string
	for topic, partitions := range ends {
		lines = append(lines, s.run(ctx, "admin", "config -t "+topic).Stdout)
		for index, end := range partitions {
			lines = append(lines, fmt.Sprint(topic, index, end.Offset))
		}
	}
	groups, err := s.admin.ListGroups(ctx)
	must.Succeed(s.t, err)
	for group, f := range s.admin.FetchManyOffsets(ctx, groups.Groups()...) {
		lines = append(lines, fmt.Sprint(group, f.Fetched.Sorted()))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n") + s.run(ctx, "admin", "transactions list").Stdout
}

// records makes records for partition 0 of KEY=VALUE. A text without = is its own key, and KEY= is
// a tombstone.
func records(topic string, texts ...string) (all []*kgo.Record) {
	for _, text := range texts {
		r := &kgo.Record{Topic: topic, Key: []byte(text), Value: []byte(text), Timestamp: time.Now()}
		if key, value, is := strings.Cut(text, "="); is {
			if r.Key, r.Value = []byte(key), []byte(value); value == "" {
				r.Value = nil
			}
		}
		all = append(all, r)
	}
	return all
}

func numbered(prefix string, n int) (texts []string) {
	for i := range n {
		texts = append(texts, fmt.Sprint(prefix, i))
	}
	return texts
}

func (s *site) send(all ...*kgo.Record) {
	s.t.Helper()
	must.Succeed(s.t, s.client.ProduceSync(s.t.Context(), all...).FirstErr())
}

func (s *site) write(topic string, texts ...string) {
	s.t.Helper()
	s.send(records(topic, texts...)...)
}

// write gives both clusters the same records, as a mirror has.
func (w *world) write(topic string, texts ...string) {
	w.t.Helper()
	forKaas, forKafka := records(topic, texts...), records(topic, texts...)
	w.kaas.send(forKaas...)
	w.kafka.send(forKafka...)
}

// begin opens a transaction with records.
func (s *site) begin(topic string, texts ...string) (end func(kgo.TransactionEndTry)) {
	s.t.Helper()
	client := s.newClient(kgo.TransactionalID("app-"+topic), kgo.TransactionTimeout(time.Hour))
	must.Succeed(s.t, client.BeginTransaction())
	must.Succeed(s.t, client.ProduceSync(s.t.Context(), records(topic, texts...)...).FirstErr())
	return func(how kgo.TransactionEndTry) {
		s.t.Helper()
		must.Succeed(s.t, client.EndTransaction(s.t.Context(), how))
		client.Close()
		time.Sleep(100 * time.Millisecond) // the markers follow
	}
}

// compact rolls a segment with one more record, and waits for the cleaner.
func (s *site) compact(topic, text string) {
	time.Sleep(2 * time.Second)
	s.write(topic, text)
	time.Sleep(5 * time.Second)
}

func (s *site) ends(topic string) map[int32]kadm.ListedOffset {
	s.t.Helper()
	ends, err := s.admin.ListEndOffsets(s.t.Context(), topic)
	must.Succeed(s.t, err)
	must.Succeed(s.t, ends.Error())
	return ends[topic]
}

// read returns the committed records of a topic, by partition and offset.
func (s *site) read(topic string) (all []*kgo.Record) {
	s.t.Helper()
	client := s.newClient(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	for {
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
		fetched := client.PollFetches(ctx).Records()
		if cancel(); len(fetched) == 0 {
			slices.SortStableFunc(all, func(a, b *kgo.Record) int { return int(a.Partition - b.Partition) })
			return all
		}
		all = append(all, fetched...)
	}
}

func contents(all []*kgo.Record, offsets bool) (lines []string) {
	for _, r := range all {
		line := fmt.Sprintf("%d %d %#v=%#v %#v", r.Partition, r.Timestamp.UnixMilli(), r.Key, r.Value, r.Headers)
		if len(r.Value) > 1000 {
			line = fmt.Sprintf("%d %d %q %d %x", r.Partition, r.Timestamp.UnixMilli(), r.Key, len(r.Value), r.Value[len(r.Value)-16:])
		}
		if offsets {
			line += fmt.Sprint(" at ", r.Offset)
		}
		lines = append(lines, line)
	}
	return lines
}

func (w *world) compare(topic string, offsets bool) {
	w.t.Helper()
	got, want := contents(w.kafka.read(topic), offsets), contents(w.kaas.read(topic), offsets)
	if len(want) == 0 {
		w.t.Fatalf("kaas has no record of %s", topic)
	}
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || got[i] != want[i] {
			w.t.Fatalf("%s has %d records, want %d; from record %d on it has %q, want %q", topic, len(got), len(want), i, got[i:min(i+3, len(got))], want[i:min(i+3, len(want))])
		}
	}
}

// wantSame also compares the offsets, and the ends of the logs.
func (w *world) wantSame(topic string) {
	w.t.Helper()
	w.compare(topic, true)
	got := w.kafka.ends(topic)
	for index, want := range w.kaas.ends(topic) {
		if got[index].Offset != want.Offset {
			w.t.Fatalf("%s-%d ends at %d, want %d", topic, index, got[index].Offset, want.Offset)
		}
	}
}

// wantLog compares records as OFFSET:KEY=VALUE, without a key that equals its value.
func (s *site) wantLog(topic, want string) {
	s.t.Helper()
	var got []string
	for _, r := range s.read(topic) {
		if text := string(r.Value); text == string(r.Key) {
			got = append(got, fmt.Sprintf("%d:%s", r.Offset, text))
		} else {
			got = append(got, fmt.Sprintf("%d:%s=%s", r.Offset, r.Key, text))
		}
	}
	if strings.Join(got, " ") != want {
		s.t.Fatalf("%s has %v, want %s", topic, got, want)
	}
}

func (s *site) commit(group, topic string, offset int64) {
	s.t.Helper()
	offsets := kadm.Offsets{topic: {0: {Topic: topic, At: offset, LeaderEpoch: 1, Metadata: "of " + group}}}
	must.Succeed(s.t, s.admin.CommitAllOffsets(s.t.Context(), group, offsets))
}

func (s *site) committed(group, topic string) kadm.Offset {
	s.t.Helper()
	offsets, err := s.admin.FetchOffsets(s.t.Context(), group)
	must.Succeed(s.t, err)
	if o, found := offsets.Lookup(topic, 0); found {
		return o.Offset
	}
	return kadm.Offset{At: -1}
}

func (s *site) wantCommitted(group, topic string, want int64) {
	s.t.Helper()
	if got := s.committed(group, topic).At; got != want {
		s.t.Fatalf("%s is at offset %d of %s, want %d", group, got, topic, want)
	}
}

func (s *site) trim(topic string, before int64) {
	s.t.Helper()
	deleted, err := s.admin.DeleteRecords(s.t.Context(), kadm.Offsets{topic: {0: {Topic: topic, At: before}}})
	must.Succeed(s.t, err)
	must.Succeed(s.t, deleted.Error())
}
