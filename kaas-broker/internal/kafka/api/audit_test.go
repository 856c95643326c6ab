package api_test

import (
	"context"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
)

type auditTrail struct {
	log   *audit.Log
	lines strings.Builder
}

func newAuditTrail() *auditTrail {
	a := &auditTrail{}
	a.log = audit.New(zerolog.New(zerolog.SyncWriter(&a.lines)))
	return a
}

// expectDenial judges the lines since its last call.
func (a *auditTrail) expectDenial(t *testing.T, when string, want bool) {
	t.Helper()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	a.log.Run(ended)
	if got := strings.Contains(a.lines.String(), `"audit":"denial"`); got != want {
		t.Errorf("%s: a denial is logged: %t: %s", when, got, a.lines.String())
	}
	a.lines.Reset()
}

func TestEveryAdministrativeAPIIsAudited(t *testing.T) {
	for _, route := range newTable() {
		name := kmsg.NameForKey(route.Key.Int16())
		changes := (route.Grace > 0 || route.OnController != nil) && route.Key != kmsg.Metadata && !strings.HasPrefix(name, "Describe")
		if changes && route.Audit == nil {
			t.Errorf("add %s to package audit", name)
		}
	}
}
