package restic_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

func fake(code int, stdout, stderr string) restic.Client {
	return restic.Client{Program: func(_ context.Context, run restic.Invocation) (int, error) {
		io.WriteString(run.Stdout, stdout)
		io.WriteString(run.Stderr, stderr)
		return code, nil
	}}
}

func TestErrorsExplainTheExitCode(t *testing.T) {
	for name, c := range map[string]struct {
		code         int
		stderr, want string
	}{
		"unknown code": {1, "Fatal: no space\n", "restic backup has failed with exit code 1: Fatal: no space"},
		"killed":       {-1, "", "restic backup has failed, because it was killed, perhaps for lack of memory"},
		"JSON":         {12, `{"message_type":"exit_error","code":12,"message":"Fatal: no\nkey"}`, "password is wrong: Fatal: no key"},
		"many lines":   {3, strings.Repeat("lost\n", 1e5) + "end\n", "all files: lost; lost; lost; lost; lost; end"},
	} {
		t.Run(name, func(t *testing.T) {
			err := fake(c.code, "", c.stderr).Run(t.Context(), nil, "backup")
			if exit, is := errors.AsType[*restic.ExitError](err); !is || exit.Code != c.code || !strings.HasSuffix(err.Error(), c.want) {
				t.Errorf("got %v, want the end %q", err, c.want)
			}
		})
	}
}

func TestAnInterruptedRunReturnsTheCause(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cause := errors.New("the lease is lost")
	cancel(cause)
	if err := fake(130, "", "signal interrupt received").Run(ctx, nil, "backup"); !errors.Is(err, cause) {
		t.Errorf("got %v, want %v", err, cause)
	}
}

func TestBackupsAreSortedByTime(t *testing.T) {
	all, err := fake(0, `[{"id":"b","time":"2026-01-01T09:00:00Z"},{"id":"a","time":"2026-01-01T10:00:00+02:00","tags":["x"]}]`, "").Backups(t.Context(), "kaas")
	if err != nil || len(all) != 2 || all[0].ShortID() != "a" || !slices.Equal(all[0].Tags, []string{"x"}) {
		t.Errorf("got %+v, %v", all, err)
	}
}

func TestAMissingProgramIsNamed(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if _, err := (restic.Client{}).Backups(t.Context(), ""); err == nil || !strings.Contains(err.Error(), "not in the PATH") {
		t.Errorf("got %v", err)
	}
}

func TestResticGetsItsOwnCredentials(t *testing.T) {
	for environ, want := range map[string]string{
		"AWS_ACCESS_KEY_ID=shared A=1": "AWS_ACCESS_KEY_ID=shared A=1",
		"RESTIC_ENV_AWS_ACCESS_KEY_ID=own AWS_ACCESS_KEY_ID=store AWS_SESSION_TOKEN=store A=1 B=1 RESTIC_ENV_B=2": "A=1 AWS_ACCESS_KEY_ID=own B=2",
	} {
		client := restic.Client{Environ: strings.Fields(environ), Program: func(_ context.Context, run restic.Invocation) (int, error) {
			if got := strings.Join(run.Environ, " "); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			return 0, nil
		}}
		if err := client.Run(t.Context(), nil, "unlock"); err != nil {
			t.Error(err)
		}
	}
}
