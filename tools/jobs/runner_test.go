package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// clone is a small repository whose jobs note their runs in a file outside of it.
type clone struct {
	t           *testing.T
	dir, ledger string
}

func newClone(t *testing.T) clone {
	t.Helper()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	c := clone{t: t, dir: t.TempDir(), ledger: filepath.Join(t.TempDir(), "ledger")}
	c.commit("git init -q && touch main.go " + c.ledger)
	return c
}

func (c clone) shell(script string) {
	c.t.Helper()
	command := exec.Command("bash", "-ec", script)
	command.Dir = c.dir
	if output, err := command.CombinedOutput(); err != nil {
		c.t.Fatalf("%s: %v\n%s", script, err, output)
	}
}

func (c clone) commit(script string) {
	c.t.Helper()
	c.shell(script + "\ngit add -A\ngit -c user.name=test -c user.email=test@example.com commit -qm change")
}

func (c clone) job(name string, minutes int, then string) job {
	return job{name: name, minutes: minutes, command: fmt.Sprintf("echo %s >>%s\n%s", name, c.ledger, then)}
}

// ran returns the jobs that have begun since its last call.
func (c clone) ran() string {
	c.t.Helper()
	text, err := os.ReadFile(c.ledger)
	if err := errors.Join(err, os.Truncate(c.ledger, 0)); err != nil {
		c.t.Fatal(err)
	}
	return strings.Join(strings.Fields(string(text)), " ")
}

// expect runs the program, and checks which jobs have run and whether it has succeeded.
func (c clone) expect(jobs []job, args, ran string, wantErr error) (output string) {
	c.t.Helper()
	var out strings.Builder
	if err := run(c.t.Context(), c.dir, jobs, strings.Fields(args), &out); !errors.Is(err, wantErr) {
		c.t.Fatalf("jobs %s: got the error %v, want %v\n%s", args, err, wantErr, &out)
	}
	if got := c.ran(); got != ran {
		c.t.Fatalf("jobs %s has run %q, want %q\n%s", args, got, ran, &out)
	}
	return out.String()
}

func find(t *testing.T, output, pattern string) []string {
	t.Helper()
	match := regexp.MustCompile("(?m)" + pattern).FindStringSubmatch(output)
	if match == nil {
		t.Fatalf("nothing matches %s in:\n%s", pattern, output)
	}
	return match
}

func TestOnlyChangedCodeRepeatsJobs(t *testing.T) {
	c := newClone(t)
	jobs := []job{c.job("a", 1, ""), c.job("b", 1, "")}
	commit := find(t, c.expect(jobs, "", "a b", nil), `^a +(\w{8}) +passed +\d+ s`)[1]
	c.commit("mkdir -p docs/benchmarks tools/jobs && touch README.md docs/benchmarks/disk.json tools/jobs/table.go")
	c.shell("touch left-by-a-test")
	find(t, c.expect(jobs, "", "", nil), `^a +`+commit+` +passed`)

	jobs[1].command += "true"
	c.expect(jobs, "", "b", nil)
	for _, change := range []string{"echo 1 >main.go", "touch new.go", "rm main.go"} {
		c.shell(change)
		find(t, c.expect(jobs, "-within 0", "", errNotPassed), `^a +- +not run +~\d+ s +passed on `)
		find(t, c.expect(jobs, "", "a b", nil), `^a +\w+-dirty +passed`)
	}
	c.commit("rm left-by-a-test")
	c.expect(jobs, "", "", nil)
}

func TestWorktreesShareResults(t *testing.T) {
	c := newClone(t)
	jobs := []job{c.job("a", 1, "")}
	c.expect(jobs, "", "a", nil)
	other := c
	other.dir = filepath.Join(t.TempDir(), "other")
	c.shell("git worktree add -q --detach " + other.dir)
	other.expect(jobs, "", "", nil)
	other.commit("echo 1 >main.go")
	other.expect(jobs, "", "a", nil)
	c.expect(jobs, "", "", nil)
	c.expect(jobs, "-results "+t.TempDir(), "a", nil)
}

func TestAFailedJobIsRepeatedOnlyByName(t *testing.T) {
	c := newClone(t)
	jobs := []job{c.job("a", 1, "echo the reason >&2\ncat fixed | cat\ntrue"), c.job("b", 1, "")}
	log := find(t, c.expect(jobs, "", "a b", errNotPassed), `^a +\w+ +FAILED +\d+ s +(\S+)$`)[1]
	c.shell("touch fixed")
	c.expect(jobs, "", "", errNotPassed)
	c.expect(jobs, "a*", "", errNotPassed)
	find(t, c.expect(jobs, "a", "a", nil), "^the reason$")
	c.expect(jobs, "", "", nil)
	c.shell("grep -qx 'the reason' " + log + " && grep -q 'has failed' " + log)
	if err := run(t.Context(), c.dir, jobs, []string{"a", "c"}, io.Discard); err == nil || c.ran() != "" {
		t.Error("an unknown name is accepted")
	}
}

func TestAJobThatCannotRunHasNotPassed(t *testing.T) {
	c := newClone(t)
	jobs := []job{c.job("a", 1, ""), c.job("b", 1, "")}
	jobs[0].needs = []string{"true", "[[ -e device ]] || { echo it needs a device; false; }"}
	find(t, c.expect(jobs, "", "b", errNotPassed), `^a +- +cannot run +- +it needs a device$`)
	c.shell("touch device")
	c.expect(jobs, "", "a", nil)
}

func TestTheStalestJobsThatFitRunFirst(t *testing.T) {
	c := newClone(t)
	jobs := []job{c.job("long", 25, ""), c.job("failing", 25, "false"), c.job("short", 5, "")}
	find(t, c.expect(jobs, "-within 20m", "short", errNotPassed), `^long +- +not run +~25 min`)
	c.commit("echo 1 >main.go")
	c.expect(jobs, "", "long failing short", errNotPassed)
	c.expect(jobs, "long", "long", nil)
	c.commit("echo 2 >main.go")
	// Only a run that has passed replaces the estimate.
	c.expect(jobs, "-within 20m", "short long", errNotPassed)
}

func TestARunOnChangingCodeDoesNotCount(t *testing.T) {
	c := newClone(t)
	jobs := []job{c.job("a", 1, "echo 1 >main.go"), c.job("b", 1, "")}
	c.expect(jobs, "", "a", errNotPassed)
	c.shell("git checkout -q main.go")
	find(t, c.expect(jobs, "-within 0", "", errNotPassed), `^a +- +not run`)
}

func TestVariablesCannotWeakenAJob(t *testing.T) {
	c := newClone(t)
	for _, name := range []string{"TIER", "KAAS_SEED", "KUBECONFIG", "KAAS_RIG_HOME"} {
		t.Setenv(name, "set")
	}
	t.Setenv("GOFLAGS", "-trimpath -short")
	c.expect([]job{c.job("a", 1, `[[ $TIER${GOFLAGS-}${KAAS_SEED-}${KUBECONFIG-}$KAAS_RIG_HOME == nightlyset && -d $JOB_FOLDER ]]`)}, "", "a", nil)
}

// interrupter cancels when a job prints the line "ready".
type interrupter struct {
	cancel func()
	seen   strings.Builder
}

func (i *interrupter) Write(text []byte) (int, error) {
	i.seen.Write(text)
	if strings.Contains(i.seen.String(), "\nready\n") {
		i.cancel()
	}
	return len(text), nil
}

func TestAnInterruptedJobCleansUpAndRunsAgain(t *testing.T) {
	c := newClone(t)
	rig := fmt.Sprintf(`[[ -e resumed ]] || bash -c 'trap "echo cleaned >>%s" EXIT; echo ready; while :; do sleep 0.1; done'`, c.ledger)
	jobs := []job{c.job("a", 1, ""), c.job("b", 1, rig+"\ntrue"), c.job("c", 1, "")}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := run(ctx, c.dir, jobs, []string{"*", "b"}, &interrupter{cancel: cancel}); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want the interruption", err)
	}
	if got := c.ran(); got != "a b cleaned" {
		t.Fatalf("got %q, want the cleanup of b before the end", got)
	}
	c.shell("touch resumed")
	c.expect(jobs, "", "b c", nil)
}

func TestRunnersNeverTakeTheSameJob(t *testing.T) {
	c := newClone(t)
	var jobs []job
	for _, name := range strings.Fields("a b c d e f") {
		jobs = append(jobs, c.job(name, 1, ""))
	}
	var runners sync.WaitGroup
	for range 3 {
		runners.Go(func() {
			if err := run(t.Context(), c.dir, jobs, nil, io.Discard); err != nil {
				t.Error(err)
			}
		})
	}
	runners.Wait()
	if got := slices.Sorted(strings.FieldsSeq(c.ran())); strings.Join(got, " ") != "a b c d e f" {
		t.Errorf("got the runs %v, want each job once", got)
	}
}

func TestLocks(t *testing.T) {
	a, b, alone := task{job: job{name: "a"}}, task{job: job{name: "b"}}, task{job: job{name: "c", alone: true}}
	for name, c := range map[string]struct {
		first, second task
		want          error
	}{
		"two jobs":                   {a, b, nil},
		"the same job":               {a, a, errBusy},
		"alone beside another job":   {a, alone, errBusy},
		"a job beside one run alone": {alone, a, errBusy},
	} {
		t.Run(name, func(t *testing.T) {
			s := store{t.TempDir()}
			release, err := s.take(c.first)
			if err != nil {
				t.Fatal(err)
			}
			defer release()
			if _, err := s.take(c.second); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

func TestALongRunIsMarked(t *testing.T) {
	for took, want := range map[time.Duration]string{jobLimit: "", jobLimit + time.Second: "over the limit of 30 min"} {
		if got := (result{Passed: true, Seconds: int(took.Seconds())}).note(); got != want {
			t.Errorf("%v: got %q, want %q", took, got, want)
		}
	}
}
