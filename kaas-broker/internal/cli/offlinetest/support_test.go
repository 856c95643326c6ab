package offlinetest

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// site is a cluster in virtual time, and a shell on a machine that mounts its volumes.
type site struct {
	*testcluster.Cluster

	t       *testing.T
	machine testcluster.Machine
}

func newSite(t *testing.T, o testcluster.Options) *site {
	o.Tolerated = append(o.Tolerated, clusterdir.ErrInUse, broker.ErrFenced, assignment.ErrOutdated)
	c := testcluster.New(t, o)
	t.Cleanup(c.End)
	return &site{Cluster: c, t: t, machine: c.Machine()}
}

func (s *site) start() {
	s.Revive()
	time.Sleep(15 * time.Second)
}

func (s *site) stop() {
	s.t.Helper()
	for _, p := range s.Processes() {
		if err := p.Stop(); err != nil {
			s.t.Fatal(err)
		}
	}
}

// run executes a line without the leading "kaas".
func (s *site) run(ctx context.Context, line string) clitest.Result {
	var stdout, stderr strings.Builder
	code := cli.Run(strings.Fields(line), cli.Process{
		Environ: []string{"KAAS_BOOTSTRAP_SERVER=" + s.Bootstrap()[0], "KAAS_STORAGE_RESERVE_BYTES=0"},
		Stdin:   strings.NewReader(""), Stdout: &stdout, Stderr: &stderr,
		ActAsBroker: func(*config.Config) (zerolog.Logger, error) { return zerolog.Nop(), nil },
		Context:     ctx, Dial: s.Client(1), OpenFS: s.machine.OpenFS,
	})
	return clitest.Result{Code: code, Stdout: stdout.String(), Stderr: stderr.String()}
}

func (s *site) expect(line string, code int, texts ...string) {
	s.t.Helper()
	if r := s.run(s.t.Context(), line); !r.Matches(code, texts) {
		s.t.Fatalf("kaas %s: want exit code %d and %q, got %d and\n%s%s", line, code, texts, r.Code, r.Stdout, r.Stderr)
	}
}

// withHook returns another machine, whose file calls pass a hook.
func (s *site) withHook(hook vfs.Hook) *site {
	other := *s
	other.machine = maps.Clone(s.machine)
	for point, mounted := range s.machine {
		other.machine[point] = faultfs.NewFault(mounted, hook)
	}
	return &other
}

// inBackground starts a command. The result arrives when it has ended.
func (s *site) inBackground(line string) <-chan clitest.Result {
	result := make(chan clitest.Result, 1)
	go func() { result <- s.run(s.t.Context(), line) }()
	return result
}

func (s *site) producer(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.Bootstrap()...), kgo.Dialer(s.Client(2)), kgo.DefaultProduceTopic("orders"))...)
	must.Succeed(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

// empty removes the entries of a directory.
func (s *site) empty(path string, except ...string) {
	s.t.Helper()
	disk, err := s.machine.OpenFS(path)
	must.Succeed(s.t, err)
	dir, err := disk.OpenDir(".")
	must.Succeed(s.t, err)
	defer dir.Close()
	entries, err := dir.List()
	must.Succeed(s.t, err)
	for _, e := range entries {
		if slices.Contains(except, e.Name) {
			continue
		}
		if e.IsDir {
			s.empty(path + "/" + e.Name)
			must.Succeed(s.t, dir.Rmdir(e.Name))
		} else {
			must.Succeed(s.t, dir.Remove(e.Name))
		}
	}
}
