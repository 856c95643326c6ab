package harness

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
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
	} else if testtier.Soaking() {
		seed = rand.Uint64()
	}
	t.Logf("KAAS_SEED=%d", seed)
	return seed
}
