package offlinetest

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// site is a cluster in virtual time, and a shell on a machine that mounts its volumes.
type site struct {
	*testcluster.Cluster

	t       *testing.T
	machine testcluster.Machine
}

func newSite(t *testing.T, o testcluster.Options) *site {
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
