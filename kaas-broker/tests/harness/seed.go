package harness

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Seed returns and logs the seed of a test's random choices: KAAS_SEED if that is set, a new one in
// a soak, and otherwise 1.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(1)
	if text := os.Getenv("KAAS_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("KAAS_SEED: %v", err)
		}
	} else if os.Getenv("KAAS_SOAK") == "1" {
		seed = rand.Uint64()
	}
	t.Logf("KAAS_SEED=%d", seed)
	return seed
}
