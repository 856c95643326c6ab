package operations

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Sessions and transactions outlast a script, and whatever expires is noticed within model.Grace.
var commonSettings = []string{
	"log.retention.hours=-1", "group.initial.rebalance.delay.ms=0",
	"log.retention.check.interval.ms=5000", "log.cleaner.backoff.ms=5000", "offsets.retention.check.interval.ms=5000",
	"transaction.abort.timed.out.transaction.cleanup.interval.ms=5000", "transaction.max.timeout.ms=2000000000",
	"group.max.session.timeout.ms=2000000000", "kaas.mirror.allowed.networks=10.0.0.0/8",
	"group.consumer.max.session.timeout.ms=2000000000", "group.consumer.session.timeout.ms=2000000000",
	"group.streams.max.session.timeout.ms=2000000000", "group.streams.session.timeout.ms=2000000000",
	"group.share.max.session.timeout.ms=2000000000", "group.share.session.timeout.ms=2000000000", "errors.deadletterqueue.topic.name.prefix=",
}

var securitySettings = []string{
	"authorizer.class.name=" + config.StandardAuthorizer, "super.users=User:admin",
	"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256", "kaas.sasl.plaintext.mechanisms=PLAIN",
	`listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required ` +
		`user_admin="` + password + `" user_ada="` + password + `" user_bob="` + password + `";`,
}

const (
	password  = "secret"
	remoteURL = "s3://memory"
	day       = 24 * time.Hour
)

// world is what a script plays with.
type world struct {
	t      *testing.T
	model  *model.Model
	here   *site
	source *site // nil without a mirror
	// machine has the volumes, and the backups below /backup.
	machine    testcluster.Machine
	objects    vfs.FS // of the remote store
	repository repository
	markers    markerGate
	// empty is what the volumes held before the first line.
	empty      map[string]bool
	sourceFile string // with the client properties of the source
	calm       bool   // no fault comes during the present line

	mu   sync.Mutex
	used map[string]bool // what has succeeded, for the report of coverage
}

// site is a cluster and its clients.
type site struct {
	*testcluster.Cluster
	volumes   []string // with the cluster directory, if that is separate
	sasl      bool
	remote    bool
	clients   map[string]*client // by user
	producers map[string]*producer
	ids       map[string][16]byte // of the topics at the last observation
	app       application

	echoes         bool // it has the offsets topic
	offsetsTopicID string
}

// newWorld reads the first line of a script, such as: cluster: seed=1 brokers=3 soft-deletion=3s
func newWorld(t *testing.T, header string) *world {
	options := map[string]string{}
	for _, option := range strings.Fields(header)[1:] {
		key, value, _ := strings.Cut(option, "=")
		options[key] = cmp.Or(value, "true")
	}
	number := func(key, fallback string) int { n, _ := strconv.Atoi(cmp.Or(options[key], fallback)); return n }
	setup := model.Setup{
		Brokers: number("brokers", "1"), Volumes: []string{testcluster.Data}, AutoCreate: options["auto-create"] != "",
		Authorizer: options["authorizer"] != "", Remote: options["remote"] != "", RemoteDelay: model.Duration(options["remote-delay"]),
		SoftDeletion: model.Duration(options["soft-deletion"]), OffsetsRetention: model.Duration(cmp.Or(options["offsets-retention"], "7d")),
	}
	w := &world{t: t, objects: vfs.NewMem(0), used: map[string]bool{}}
	o := testcluster.Options{
		Seed: uint64(number("seed", "1")), Brokers: setup.Brokers, Single: options["single"] != "", SASL: setup.Authorizer,
		SeparateClusterDir: options["cluster-dir"] != "", Adjust: w.adjust, Settings: settingsOf(setup),
	}
	if options["volumes"] != "" {
		o.Volumes = []string{"bulk", "fast"}
		setup.Volumes = append(setup.Volumes, o.Volumes...)
	}
	o.Settings = append(o.Settings, "kaas.offsets.topic.enable="+cmp.Or(options["offsets-topic"], "false"))
	o.Settings = append(o.Settings, testcluster.JournalBuffer(o.Seed))
	if o.Seed%2 == 0 { // a script's commits seldom overlap, so few would be journaled
		o.Settings = append(o.Settings, "kaas.commit.interval.ms=1")
	}
	w.here = newSite(t, o)
	w.here.echoes = options["offsets-topic"] != ""
	w.here.remote = setup.Remote
	w.machine = w.here.Machine()
	w.machine["/backup"] = vfs.NewMem(0)
	w.model = model.New(setup, time.Now())
	if options["source"] != "" {
		open := w.model.Source.Setup
		open.Authorizer = false // it enforces ACLs, but has no passwords
		settings := append(settingsOf(open), "authorizer.class.name="+config.StandardAuthorizer, "super.users=User:ANONYMOUS")
		w.source = newSite(t, testcluster.Options{Seed: o.Seed, Brokers: 1, Beside: w.here.Cluster, Settings: settings})
		w.source.Revive()
		w.sourceFile = filepath.Join(t.TempDir(), "source.properties")
		must.Succeed(t, os.WriteFile(w.sourceFile, []byte("bootstrap.servers="+w.source.Process(1).Address()), 0o600))
	}
	w.start()
	return w
}

func settingsOf(setup model.Setup) []string {
	settings := append([]string{
		fmt.Sprint("kaas.topic.soft.delete.ms=", setup.SoftDeletion.Milliseconds()),
		fmt.Sprint("auto.create.topics.enable=", setup.AutoCreate),
		fmt.Sprint("offsets.retention.minutes=", int(setup.OffsetsRetention.Minutes())),
	}, commonSettings...)
	if setup.Authorizer { // hashing passwords takes a quarter of a script's time
		settings = append(settings, securitySettings...)
	}
	if setup.Remote {
		settings = append(settings, "kaas.remote.storage.url="+remoteURL, "remote.log.manager.task.interval.ms=2000", "kaas.remote.copy.max.age.ms=3000")
	}
	if setup.RemoteDelay > 0 {
		settings = append(settings, fmt.Sprint("kaas.remote.delete.delay.ms=", setup.RemoteDelay.Milliseconds()))
	}
	return settings
}

func newSite(t *testing.T, o testcluster.Options) *site {
	s := &site{
		Cluster: testcluster.New(t, o), volumes: append([]string{testcluster.Data}, o.Volumes...), sasl: o.SASL,
		clients: map[string]*client{}, producers: map[string]*producer{}, app: application{},
	}
	if o.SeparateClusterDir {
		s.volumes = append(s.volumes, testcluster.ClusterDir)
	}
	return s
}

func (w *world) adjust(_ *testcluster.Process, o *broker.Options) {
	o.OpenRemoteStore = w.openRemoteStore
	o.WrapDelivery = w.markers.wrap
	o.WrapAPI = func(api protocol.API) protocol.API {
		start, name := api.Start, "request "+kmsg.NameForKey(api.Key)
		api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			w.use(name)
			return start(ctx, r)
		}
		return api
	}
}

func (w *world) openRemoteStore(context.Context, string) (remote.Store, error) {
	return remote.NewFS(w.objects), nil
}

func (w *world) use(names ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, name := range names {
		w.used[name] = true
	}
}

func (w *world) sites() []*site {
	if w.source == nil {
		return []*site{w.here}
	}
	return []*site{w.here, w.source}
}

// start starts the brokers that do not run, and waits until they listen.
func (w *world) start() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for _, s := range w.sites() {
		s.Revive()
	}
	for _, s := range w.sites() {
		for _, p := range s.Processes() {
			must.Succeed(w.t, p.AwaitOpen(ctx))
		}
	}
	w.model.Restarted(time.Now())
}

// whileStopped stops all brokers for some work.
func (w *world) whileStopped(work func()) {
	w.stop()
	work()
	w.resume()
}

func (w *world) resume() {
	w.model.Stopped(time.Now())
	w.start()
}

func (w *world) stop() {
	var stopping sync.WaitGroup
	for _, s := range w.sites() {
		s.hangUp()
		for _, p := range s.Processes() {
			stopping.Go(func() { _ = p.Stop() }) // the cluster reports an error
		}
	}
	stopping.Wait()
	w.model.Tick(time.Now())
}

// wait lets the model notice each deadline soon after it has passed.
func (w *world) wait(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); w.model.Tick(time.Now()) {
		time.Sleep(min(time.Until(end), 2*time.Second))
	}
}

// passDays stops the brokers, because an idle day would cost minutes. They start once in 23 hours, so
// that they keep trusting their clocks.
func (w *world) passDays(days int) {
	for range days {
		w.whileStopped(func() { time.Sleep(23 * time.Hour) })
		w.wait(6 * time.Second)
	}
}

func (w *world) end() {
	for _, s := range w.sites() {
		s.hangUp()
		s.End()
	}
}
