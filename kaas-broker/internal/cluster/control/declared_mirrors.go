package control

import (
	"context"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// DeclaredMirrors manages mirrors for a platform during one term. declare.Term documents the methods.
type DeclaredMirrors struct {
	term  *Term
	audit *audit.Log
}

// NewDeclaredMirrors returns the mirrors of a term.
func NewDeclaredMirrors(term *Term, log *audit.Log) DeclaredMirrors {
	return DeclaredMirrors{term, log}
}

// Declare creates or updates a mirror to match its declaration.
func (m DeclaredMirrors) Declare(ctx context.Context, d declare.DeclaredMirror) error {
	if _, err := m.term.DataPlane.Await(ctx); err != nil { // a promotion asks the leaders
		return err
	}
	return m.audited("ApplyMirror", d.Name, func() error { return m.term.Mirrors().Declare(ctx, d) })
}

// Undeclare pauses the mirror of a deleted declaration.
func (m DeclaredMirrors) Undeclare(ctx context.Context, name string) error {
	return m.audited("PauseMirror", name, func() error { return m.term.Mirrors().Undeclare(ctx, name) })
}

// audited logs what took effect, and an error apart from it: a forced promotion succeeds even if
// the options are refused.
func (m DeclaredMirrors) audited(operation, name string, change func() error) error {
	before := m.term.Policies.Current().Mirrors[name].Declared
	err := change()
	mirror := m.term.Policies.Current().Mirrors[name]
	if after := mirror.Declared; after.Digest != before.Digest || after.Force != before.Force || !slices.Equal(after.Promote, before.Promote) {
		details := fmt.Sprintf("paused=%t; promote=%v; force=%t; topics=%s", mirror.Paused, after.Promote, after.Force, mirror.Topics)
		m.audit.Declared("KafkaMirror/"+name, operation, audit.Mirror(name), details, nil)
	}
	if err != nil {
		m.audit.Declared("KafkaMirror/"+name, operation, audit.Mirror(name), "", err)
	}
	return err
}
