package backups_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/backups"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// repository imitates restic for one host. It keeps only the newest backup when it prunes.
type repository struct {
	id string
	// during runs within each command, and may give it an exit code.
	during func(ctx context.Context, command string) (exitCode int)
	// says is the first message of a command that fails. The default is evidence of damage.
	says string

	mu         sync.Mutex
	all        []restic.Backup
	unverified []restic.Backup
	created    int
}

func (r *repository) run(ctx context.Context, run restic.Invocation) (code int, _ error) {
	began, command := time.Now(), run.Args[0]
	if slices.Contains(run.Args, "--read-data") {
		command = "check all"
	}
	if r.during != nil {
		code = r.during(ctx, command)
	}
	if code != 0 && code != 3 {
		fmt.Fprintln(run.Stderr, cmp.Or(r.says, "Pack ID does not match"))
		fmt.Fprintln(run.Stderr, "Fatal: private detail")
		return code, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	named := func(b restic.Backup) bool { return slices.Contains(run.Args, b.ID) }
	switch {
	case command == "cat":
		fmt.Fprintf(run.Stdout, `{"id": %q}`, r.id)
	case command == "snapshots" && slices.Contains(run.Args, "--host=kaas"+restic.UnverifiedSuffix):
		return 0, json.NewEncoder(run.Stdout).Encode(r.unverified)
	case command == "snapshots":
		return 0, json.NewEncoder(run.Stdout).Encode(r.all)
	case command == "backup":
		r.created++
		b := restic.Backup{ID: fmt.Sprint("unverified-", r.created), Time: began}
		for _, arg := range run.Args {
			if tag, is := strings.CutPrefix(arg, "--tag="); is {
				b.Tags = append(b.Tags, tag)
			}
		}
		r.unverified = append(r.unverified, b)
	case command == "rewrite":
		b := r.unverified[slices.IndexFunc(r.unverified, named)]
		b.ID = strings.TrimPrefix(b.ID, "unverified-")
		r.all = append(r.all, b)
	case command == "forget" && slices.Contains(run.Args, "--prune"):
		r.all = []restic.Backup{slices.MaxFunc(r.all, func(a, b restic.Backup) int { return a.Time.Compare(b.Time) })}
	case command == "forget":
		r.all, r.unverified = slices.DeleteFunc(r.all, named), slices.DeleteFunc(r.unverified, named)
	}
	return code, nil
}

// on runs do in the next command of this name.
func (r *repository) on(name string, do func(ctx context.Context) int) {
	r.during = func(ctx context.Context, command string) int {
		if command != name {
			return 0
		}
		r.during = nil
		return do(ctx)
	}
}

func (r *repository) series() backups.Series {
	return backups.Series{Restic: restic.Client{Program: r.run}, Host: "kaas"}
}

// site is a cluster, its administrator and a repository.
type site struct {
	*testcluster.Cluster
	*repository

	t       *testing.T
	admin   *admin.Client
	include []string
}

func play(t *testing.T, o testcluster.Options, test func(s *site)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &site{Cluster: testcluster.Start(t, o), repository: &repository{id: "first"}, t: t}
		defer s.End()
		time.Sleep(10 * time.Second)
		client, err := kgo.NewClient(kgo.SeedBrokers(s.Bootstrap()...), kgo.Dialer(s.Client(1)))
		must.Succeed(s.t, err)
		defer client.Close()
		s.admin = admin.New(client, 30*time.Second)
		test(s)
	})
}

func (s *site) create(ctx context.Context) (backups.Result, error) {
	return backups.Create(ctx, s.admin, backups.Options{
		Series: s.series(), Snapshot: "backup", TimeLimit: time.Hour, Keep: []string{"--keep-last=1"}, Include: s.include, ReadBack: 1,
		Verify:   func(context.Context, adminapi.Snapshot, bool) error { return nil },
		Progress: func(string) func() { return func() {} },
	})
}

func (s *site) succeed() backups.Result {
	s.t.Helper()
	time.Sleep(time.Second)
	result, err := s.create(s.t.Context())
	must.Succeed(s.t, err)
	s.expectProblem("")
	if _, last, err := s.admin.Backups(s.t.Context()); err != nil || !last.Equal(result.Snapshot.Created) {
		s.t.Errorf("the last backup is of %v, want %v: %v", last, result.Snapshot.Created, err)
	}
	return result
}

// fail expects a text in the error and in the cluster's problem, and that the repository then has these IDs.
func (s *site) fail(text string, ids ...string) {
	s.t.Helper()
	time.Sleep(time.Second)
	if _, err := s.create(s.t.Context()); err == nil || !strings.Contains(err.Error(), text) {
		s.t.Fatalf("got %v, want %q", err, text)
	}
	s.expectProblem(text)
	var got []string
	for _, b := range slices.Concat(s.all, s.unverified) {
		got = append(got, b.ID)
	}
	if !slices.Equal(got, ids) {
		s.t.Errorf("the repository has %q, want %q", got, ids)
	}
}

// expectProblem with an empty text expects that there is none.
func (s *site) expectProblem(text string) {
	s.t.Helper()
	got := ""
	for _, p := range s.Problems() {
		if p.Kind == "BackupFailed" {
			got = p.Message
		}
	}
	if (got == "") != (text == "") || !strings.Contains(got, text) || strings.Contains(got, "private") {
		s.t.Errorf("the problem is %q, want %q", got, text)
	}
}
