package chart

import (
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

// nightlyWithHelm3 marks a test that only Helm 4 runs for each change.
func nightlyWithHelm3(t *testing.T) {
	t.Helper()
	if isHelm3(t) {
		testtier.Nightly(t)
	}
}

// eachSampledFile is eachFile, but for each change Helm 3 gets only the files from a to e.
func eachSampledFile(t *testing.T, folder string, test func(t *testing.T, file string)) {
	t.Helper()
	helm3 := isHelm3(t)
	eachFile(t, folder, func(t *testing.T, file string) {
		if helm3 && filepath.Base(file) >= "f" {
			testtier.Nightly(t)
		}
		test(t, file)
	})
}
