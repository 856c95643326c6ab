package bubble

import (
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/cryptotest"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

// Play plays seeds from 1 on. KAAS_SEEDS sets their number, or a duration such as 3m; the default
// is seeds. With KAAS_SEED it plays only that one.
func Play(t *testing.T, seeds uint64, play func(t *testing.T, seed uint64)) {
	t.Helper()
	if Inside(t, withoutInput(play)) {
		return
	}
	for _, r := range Build(t).Seeds(t, seeds) {
		if r.Err != nil {
			t.Errorf("seed %d: %v\nPlay it alone: KAAS_SEED=%d go test -run '^%s$' -v\n%s", r.Seed, r.Err, r.Seed, t.Name(), r.Output)
		} else if os.Getenv("KAAS_SEED") != "" {
			t.Logf("%s", r.Output)
		}
	}
}

// Finds builds each mistake into the code and wants one of so many seeds to fail. A test that finds
// nothing proves nothing.
func Finds(t *testing.T, seeds uint64, mistakes map[string]Change, play func(t *testing.T, seed uint64)) {
	t.Helper()
	if Inside(t, withoutInput(play)) {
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
			played, failures := Build(t, mistakes[name]).playAll(t, first(t), func(n uint64, failures []Result) bool {
				return n < seeds && !slices.ContainsFunc(failures, Result.isFinding)
			})
			at := slices.IndexFunc(failures, Result.isFinding)
			if at < 0 {
				t.Errorf("none of %d seeds found the mistake; %d timed out or were killed", len(played), len(failures))
				return
			}
			if sound := Build(t).Run(t, failures[at].Seed, ""); sound.Err != nil {
				t.Errorf("seed %d also fails without the mistake: %v", sound.Seed, sound.Err)
			}
			output := failures[at].Output
			t.Logf("seed %d failed, after %d seeds:\n%s", failures[at].Seed, len(played), output[max(len(output)-2000, 0):])
		})
	}
}

func withoutInput(play func(*testing.T, uint64)) func(*testing.T, uint64, string) {
	return func(t *testing.T, seed uint64, _ string) {
		t.Helper()
		play(t, seed)
	}
}

// Inside reports whether this process is a Program, and if so plays its seed and input in a bubble.
func Inside(t *testing.T, play func(t *testing.T, seed uint64, input string)) bool {
	t.Helper()
	if !inside {
		return false
	}
	seed, err := strconv.ParseUint(os.Getenv("KAAS_SEED"), 10, 64)
	if err != nil {
		t.Fatalf("KAAS_SEED: %v", err)
	}
	input, err := io.ReadAll(os.Stdin)
	if err != nil {
		t.Fatal(err)
	}
	cryptotest.SetGlobalRandom(t, seed)
	synctest.Test(t, func(t *testing.T) { play(t, seed, string(input)) })
	return true
}
