package bubble

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// seedTimeout is how long a seed may take in real time before it counts as hanging.
const seedTimeout = 5 * time.Minute

// Program is the tests of a package, built for bubbles. It runs the test that calls its methods,
// which must begin with Inside.
type Program struct{ path string }

// Build builds the package in the working directory, with some mistakes. Without any, all tests
// share one build, because linking takes longer than most of their seeds.
func Build(t *testing.T, mistakes ...Change) Program {
	t.Helper()
	var path string
	var err error
	if len(mistakes) == 0 {
		path, err = sharedBuild()
	} else {
		path, err = build(t.Context(), t.TempDir(), mistakes...)
	}
	if err != nil {
		t.Fatal(err)
	}
	return Program{path}
}

// sharedBuild puts the program beside the test binary, whose directory go test removes.
var sharedBuild = sync.OnceValues(func() (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	dir := self + ".bubble"
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	return build(context.Background(), dir)
})

// Result is that of one process.
type Result struct {
	Seed   uint64
	Err    error
	Output []byte
}

// isFinding excludes failures that a busy machine also causes: a real-time timeout, or a kill.
func (r Result) isFinding() bool {
	exit, ran := errors.AsType[*exec.ExitError](r.Err)
	return ran && exit.Exited() && !bytes.Contains(r.Output, []byte("panic: test timed out"))
}

// Seeds plays the seeds that Play describes, and leaves their failures to the caller.
func (p Program) Seeds(t *testing.T, seeds uint64) []Result {
	t.Helper()
	if os.Getenv("KAAS_SEED") != "" {
		return []Result{p.Run(t, variable(t, "KAAS_SEED"), "")}
	}
	from, limit, deadline := first(t), seeds, time.Time{}
	if text := os.Getenv("KAAS_SEEDS"); text != "" {
		if d, err := time.ParseDuration(text); err == nil && text != "0" {
			limit, deadline = 0, time.Now().Add(d)
		} else if limit, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("KAAS_SEEDS is %q: want a number, or a time such as 3m", text)
		}
	}
	const tooMany = 5 // more failures say nothing new
	played, failures := p.playAll(t, from, func(n uint64, failures []Result) bool {
		return len(failures) < tooMany && (n < limit || !deadline.IsZero() && time.Now().Before(deadline))
	})
	t.Logf("%d seeds from %d on, %d have failed", len(played), from, len(failures))
	return played
}

// first is the seed to begin with: KAAS_FIRST_SEED, or 1.
func first(t *testing.T) uint64 {
	if os.Getenv("KAAS_FIRST_SEED") == "" {
		return 1
	}
	return variable(t, "KAAS_FIRST_SEED")
}

func variable(t *testing.T, name string) uint64 {
	seed, err := strconv.ParseUint(os.Getenv(name), 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return seed
}

// playAll plays a seed on each processor, for as long as more returns true.
func (p Program) playAll(t *testing.T, from uint64, more func(begun uint64, failures []Result) bool) (played, failures []Result) {
	t.Helper()
	var mu sync.Mutex
	var begun uint64
	next := func() (n uint64, goOn bool) {
		mu.Lock()
		defer mu.Unlock()
		if !more(begun, failures) {
			return 0, false
		}
		begun++
		return begun - 1, true
	}
	var work sync.WaitGroup
	for range runtime.NumCPU() {
		work.Go(func() {
			for n, goOn := next(); goOn; n, goOn = next() {
				r := p.Run(t, from+n, "")
				mu.Lock()
				if played = append(played, r); r.Err != nil {
					failures = append(failures, r)
				}
				mu.Unlock()
			}
		})
	}
	work.Wait()
	return played, failures
}

// Run plays one seed with an input.
func (p Program) Run(t *testing.T, seed uint64, input string) Result {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), seedTimeout+10*time.Second)
	defer cancel()
	test, _, _ := strings.Cut(t.Name(), "/")
	command := exec.CommandContext(ctx, p.path, "-test.run", "^"+regexp.QuoteMeta(test)+"$", "-test.timeout", seedTimeout.String(), "-test.v")
	// Even an unused variable changes the order of maps, so the process inherits only one.
	command.Env = []string{
		"KAAS_SEED=" + strconv.FormatUint(seed, 10), "KAAS_VERBOSE=" + os.Getenv("KAAS_VERBOSE"),
		"GOMAXPROCS=1", "GODEBUG=asyncpreemptoff=1", "GOGC=off", "GOMEMLIMIT=1GiB",
	}
	command.Stdin = strings.NewReader(input)
	output, err := command.CombinedOutput()
	return Result{seed, err, output}
}
