package harness

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

// Rounds returns a test's number of repetitions: usually by default, and soak in the soak tier
// unless -short is given.
func Rounds(usually, soak int) int {
	if testtier.Soaking() && !testing.Short() {
		return soak
	}
	return usually
}

// IsLong is the earlier name of testtier.Soaking.
func IsLong() bool { return testtier.Soaking() }

// Long is the earlier name of testtier.Soak.
func Long(t testing.TB) {
	t.Helper()
	testtier.Soak(t)
}
