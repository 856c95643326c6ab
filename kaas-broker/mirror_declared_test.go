package broker_test

import (
	"math"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func TestRefusedMirrorDeclarationSaysWhatIsApplied(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 1, func(m *mirrored) {
		m.create()
		expect := func(d declare.DeclaredMirror, said string) {
			m.t.Helper()
			d.Name = mirrorName
			err := m.at.term.Load().DeclareMirror(m.t.Context(), d)
			if err == nil || !strings.Contains(declare.ReasonOf(err), said) {
				m.t.Errorf("got %v, want an error that says %q", err, said)
			}
			if rate := m.at.parts.Policies.Current().Mirrors[mirrorName].MaxBytesPerSecond; rate != math.MaxInt64 {
				m.t.Errorf("the mirror's limit is %d", rate)
			}
		}
		expect(declare.DeclaredMirror{MaxBytesPerSecond: math.MaxInt64, Promote: []string{"unknown"}}, "The promotion is not applied")
		expect(declare.DeclaredMirror{Topics: "(", Promote: []string{"in"}, Force: true}, "The forced promotion is applied")
	})
}
