package operations

import (
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/doctor"
)

// acceptedFindings leaves the checks that every test cluster passes, provided that all brokers answer.
func acceptedFindings() string {
	passed := []string{"unsafe-storage", "flush", "audit-log", "addresses"}
	return strings.Join(slices.DeleteFunc(doctor.Names(), func(name string) bool { return slices.Contains(passed, name) }), ",")
}
