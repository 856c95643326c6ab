package topicrestore_test

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const fromNightly = " --from /data/.kaas-snapshots/nightly"

// site is a cluster in virtual time, and a shell on a machine that mounts its volumes.
type site struct {
	*testcluster.Cluster

	t       *testing.T
	machine testcluster.Machine
	store   remote.Store // may be nil
	dial    func(ctx context.Context, network, address string) (net.Conn, error)
	faults  sync.WaitGroup
}

func play(t *testing.T, o testcluster.Options, test func(s *site)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(start(t, o, nil)) })
}

func start(t *testing.T, o testcluster.Options, store remote.Store) *site {
	s := &site{t: t, store: store}
	if store != nil {
		o.Settings = append(o.Settings, "kaas.remote.storage.url=test://store", "remote.log.manager.task.interval.ms=1000", "log.retention.check.interval.ms=1000")
		o.Adjust = func(_ *testcluster.Process, o *broker.Options) { o.OpenRemoteStore = s.openStore }
	}
	s.Cluster = testcluster.Start(t, o)
	s.machine, s.dial = s.Machine(), s.Client(1)
	t.Cleanup(s.End)
	t.Cleanup(s.faults.Wait)
	time.Sleep(15 * time.Second)
	return s
}

func (s *site) openStore(context.Context, string) (remote.Store, error) { return s.store, nil }

// run executes a line without the leading "kaas".
func (s *site) run(ctx context.Context, line string) clitest.Result {
	var stdout, stderr strings.Builder
	code := cli.Run(strings.Fields(line), cli.Process{
		Environ: []string{"KAAS_BOOTSTRAP_SERVER=" + strings.Join(s.Bootstrap(), ",")},
		Stdin:   strings.NewReader(""), Stdout: &stdout, Stderr: &stderr,
		ActAsBroker: func(*config.Config) (zerolog.Logger, error) { return zerolog.Nop(), nil },
		Context:     ctx, Dial: s.dial, OpenFS: s.machine.OpenFS, OpenRemoteStore: s.openStore,
	})
	return clitest.Result{Code: code, Stdout: stdout.String(), Stderr: stderr.String()}
}

func (s *site) expect(line string, code int, texts ...string) {
	s.t.Helper()
	if r := s.run(s.t.Context(), line); !r.Matches(code, texts) {
		s.t.Fatalf("kaas %s: want exit code %d and %q, got %d and\n%s%s", line, code, texts, r.Code, r.Stdout, r.Stderr)
	}
}

func (s *site) do(lines ...string) {
	s.t.Helper()
	for _, line := range lines {
		s.expect(line, 0)
	}
}

// expectValues compares the committed records of partition 0.
func (s *site) expectValues(topic, want string) {
	s.t.Helper()
	r := s.run(s.t.Context(), "consume -e -p 0 --isolation-level read_committed -t "+topic)
	if got := strings.Join(strings.Fields(r.Stdout), " "); r.Code != 0 || got != want {
		s.t.Fatalf("%s has %q, want %q: %s", topic, got, want, r.Stderr)
	}
}

func (s *site) client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.Bootstrap()...), kgo.Dialer(s.Client(2)), kgo.DisableClientMetrics())...)
	must.Succeed(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

func (s *site) list(volume, path string) (names []string) {
	dir, err := s.Volume(volume).Direct.OpenDir(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	must.Succeed(s.t, err)
	defer dir.Close()
	entries, err := dir.List()
	must.Succeed(s.t, err)
	for _, entry := range entries {
		names = append(names, entry.Name)
	}
	return names
}

// expectStored compares all that is in a volume's directory of snapshots, once the removals have
// ended.
func (s *site) expectStored(volume, want string) {
	s.t.Helper()
	time.Sleep(15 * time.Second)
	if got := strings.Join(s.list(volume, snapshots.DirName), " "); got != want {
		s.t.Fatalf("volume %s stores %q, want %q", volume, got, want)
	}
}

// duringFetch runs do once, while the command waits to write its first segment.
func (s *site) duringFetch(do func()) {
	var once sync.Once
	direct := s.Volume(testcluster.Data).Direct
	s.machine["/data"] = faultfs.NewFault(direct, func(op vfs.Op) error {
		if op.Kind == vfs.OpCreate && strings.HasSuffix(op.Name, ".log") {
			first := false
			if once.Do(func() { first = true }); first {
				do()
			}
		}
		return nil
	})
}

// killControllerAt kills the active controller at its first matching file call, and starts it again
// later.
func (s *site) killControllerAt(match func(vfs.Op) bool) (killed func() bool) {
	p, done := s.Process(s.Controller()), make(chan struct{})
	var once sync.Once
	s.Inject(p.Mount(testcluster.Data).Intercept(func(op vfs.Op) error {
		if match(op) {
			once.Do(func() {
				p.Kill()
				close(done)
				s.faults.Go(func() {
					time.Sleep(20 * time.Second)
					s.Revive()
				})
			})
		}
		return nil
	}))
	return func() bool {
		select {
		case <-done:
			return true
		default:
			return false
		}
	}
}
