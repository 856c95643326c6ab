package bubble

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

// seedTimeout is how long a seed may take in real time before it counts as hanging.
const seedTimeout = 5 * time.Minute

// Play plays seeds from 1 on. KAAS_SEEDS sets their number, or a duration such as 3m; the default
// is seeds. With KAAS_SEED it plays only that one.
func Play(t *testing.T, seeds uint64, play func(t *testing.T, seed uint64)) {
	t.Helper()
	if inside {
		playInside(t, play)
		return
	}
	program, err := build(t)
	if err != nil {
		t.Fatal(err)
	}
	if only := os.Getenv("KAAS_SEED"); only != "" {
		output, err := run(t, program, only)
		if err != nil {
			t.Errorf("seed %s: %v", only, err)
		}
		t.Logf("%s", output)
		return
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
	played, failures := playAll(t, program, from, func(n uint64, failures []failure) bool {
		return len(failures) < tooMany && (n < limit || !deadline.IsZero() && time.Now().Before(deadline))
	})
	for _, f := range failures {
		t.Errorf("seed %d: %v\nPlay it alone: KAAS_SEED=%d go test -run '^%s$' -v\n%s", f.seed, f.err, f.seed, t.Name(), f.output)
	}
	t.Logf("%d seeds from %d on, %d have failed", played, from, len(failures))
}

// Finds builds each mistake into the code and wants one of so many seeds to fail. A test that finds
// nothing proves nothing.
func Finds(t *testing.T, seeds uint64, mistakes map[string]Change, play func(t *testing.T, seed uint64)) {
	t.Helper()
	if inside {
		playInside(t, play)
		return
	}
	// This check is quick, so a change of the code that a mistake needs is noticed before a soak.
	for name, mistake := range mistakes {
		if _, err := mistake.make(mistake.File, t.TempDir()); err != nil {
			t.Fatalf("the mistake %q no longer fits the code: %v", name, err)
		}
	}
	testtier.Soak(t) // each mistake takes minutes
	for _, name := range slices.Sorted(maps.Keys(mistakes)) {
		t.Run(name, func(t *testing.T) {
			program, err := build(t, mistakes[name])
			if err != nil {
				t.Fatal(err)
			}
			played, failures := playAll(t, program, first(t), func(n uint64, failures []failure) bool {
				return n < seeds && !slices.ContainsFunc(failures, failure.isFinding)
			})
			at := slices.IndexFunc(failures, failure.isFinding)
			if at < 0 {
				t.Errorf("none of %d seeds found the mistake; %d timed out or were killed", played, len(failures))
				return
			}
			t.Logf("seed %d failed, after %d seeds:\n%.2000s", failures[at].seed, played, failures[at].output)
		})
	}
}

func playInside(t *testing.T, play func(t *testing.T, seed uint64)) {
	t.Helper()
	seed, err := strconv.ParseUint(os.Getenv("KAAS_SEED"), 10, 64)
	if err != nil {
		t.Fatalf("KAAS_SEED: %v", err)
	}
	cryptotest.SetGlobalRandom(t, seed)
	synctest.Test(t, func(t *testing.T) { play(t, seed) })
}

// first is the seed to begin with: KAAS_FIRST_SEED, or 1.
func first(t *testing.T) uint64 {
	text := os.Getenv("KAAS_FIRST_SEED")
	if text == "" {
		return 1
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("KAAS_FIRST_SEED: %v", err)
	}
	return seed
}

// failure is a failed seed with the output of its process.
type failure struct {
	seed   uint64
	err    error
	output []byte
}

// isFinding excludes failures that a busy machine also causes: a real-time timeout, or a kill.
func (f failure) isFinding() bool {
	exit, ran := errors.AsType[*exec.ExitError](f.err)
	return ran && exit.Exited() && !bytes.Contains(f.output, []byte("panic: test timed out"))
}

// playAll plays a seed on each processor, for as long as more returns true.
func playAll(t *testing.T, program string, from uint64, more func(played uint64, failures []failure) bool) (played uint64, failures []failure) {
	t.Helper()
	var mu sync.Mutex
	next := func() (n uint64, goOn bool) {
		mu.Lock()
		defer mu.Unlock()
		if !more(played, failures) {
			return 0, false
		}
		played++
		return played - 1, true
	}
	var work sync.WaitGroup
	for range runtime.NumCPU() {
		work.Go(func() {
			for n, goOn := next(); goOn; n, goOn = next() {
				seed := from + n
				if output, err := run(t, program, strconv.FormatUint(seed, 10)); err != nil {
					mu.Lock()
					failures = append(failures, failure{seed, err, output})
					mu.Unlock()
				}
			}
		})
	}
	work.Wait()
	return played, failures
}

// run plays a seed and returns the output of its process.
func run(t *testing.T, program, seed string) ([]byte, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), seedTimeout+10*time.Second)
	defer cancel()
	test, _, _ := strings.Cut(t.Name(), "/")
	command := exec.CommandContext(ctx, program, "-test.run", "^"+regexp.QuoteMeta(test)+"$", "-test.timeout", seedTimeout.String(), "-test.v")
	// Even an unused variable changes the order of maps, so the process inherits only one.
	command.Env = []string{
		"KAAS_SEED=" + seed, "KAAS_VERBOSE=" + os.Getenv("KAAS_VERBOSE"),
		"GOMAXPROCS=1", "GODEBUG=asyncpreemptoff=1", "GOGC=off", "GOMEMLIMIT=1GiB",
	}
	return command.CombinedOutput()
}
