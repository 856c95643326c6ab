package mirror

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// Declared names the mirrors that a platform declares, sorted.
func (g *Manager) Declared() []string {
	all := g.options.Policy().Mirrors
	return filter(slices.Sorted(maps.Keys(all)), func(name string) bool { return all[name].Declared.Digest != "" })
}

// Declare applies the options and the promotion of a declaration, each only if it differs from the
// last applied one. Errors that last until the declaration changes wrap declare.ErrRefused.
func (g *Manager) Declare(ctx context.Context, d declare.DeclaredMirror) error {
	err := g.declareOptions(ctx, d)
	// A failover must not depend on new client properties, which only the source can confirm.
	if m, missing := g.find(d.Name); missing == nil && (err == nil || d.Force) {
		err = partlyApplied(err, m.exclusively(ctx, func() error { return m.declarePromotion(ctx, d) }))
	}
	_, temporary := errors.AsType[temporaryError](err)
	if errors.Is(err, kerr.InvalidConfig) && !temporary || errors.Is(err, policy.ErrTooLarge) {
		return declare.Refuse(err)
	}
	return err
}

// partlyApplied tells the author which half of a declaration is in force. They cannot be one step:
// a promotion is checked against the topics that the options select.
func partlyApplied(options, promotion error) error {
	switch {
	case options == nil && promotion != nil:
		return fmt.Errorf("%w. The promotion is not applied, and the other fields are", promotion)
	case options != nil && promotion == nil:
		return fmt.Errorf("%w. The forced promotion is applied, and changes of the other fields are not", options)
	}
	return promotion
}

func (g *Manager) declareOptions(ctx context.Context, d declare.DeclaredMirror) error {
	present := g.options.Policy().Mirrors[d.Name]
	keys := map[string]string{
		adminapi.KeySource:            string(d.Source),
		adminapi.KeyTopics:            cmp.Or(d.Topics, adminapi.DefaultTopics),
		adminapi.KeyExcludeTopics:     cmp.Or(d.ExcludeTopics, adminapi.DefaultExcludeTopics),
		adminapi.KeyGroups:            cmp.Or(d.Groups, adminapi.DefaultGroups),
		adminapi.KeyMaxBytesPerSecond: strconv.FormatInt(d.MaxBytesPerSecond, 10),
		adminapi.KeyPaused:            strconv.FormatBool(d.Paused),
	}
	if d.Source == nil {
		keys[adminapi.KeySource] = present.Source
	}
	// The digest has this option only if it is set, so that an upgrade does not apply a declaration again.
	if d.FollowACLs {
		keys[adminapi.KeyFollowACLs] = "true"
	}
	digest := fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", keys))) // fmt sorts the keys
	if digest == present.Declared.Digest {
		return nil
	}
	keys[adminapi.KeyFollowACLs] = strconv.FormatBool(d.FollowACLs)
	if m, err := g.find(d.Name); err == nil {
		return m.alter(ctx, keys, digest, false)
	}
	return g.create(ctx, d.Name, keys, digest, false)
}

// declarePromotion notes the promotion last, so that an interrupted one is repeated.
func (m *mirror) declarePromotion(ctx context.Context, d declare.DeclaredMirror) error {
	topics, force := setOf(d.Promote), d.Force
	excluded := policy.MirrorExclusion{Topics: d.PromoteExcludeTopics, Groups: d.PromoteExcludeGroups}
	last := m.definition().Declared
	if slices.Equal(last.Promote, topics) && last.Force == force && last.Excluded == excluded {
		return nil
	}
	if removed := without(last.Promote, topics); len(removed) > 0 {
		if err := m.cancel(ctx, removed); err != nil {
			return err
		}
	}
	action := adminapi.KeyPromote
	if force {
		action = adminapi.KeyForcePromote
	}
	if len(topics) > 0 {
		if err := m.changePromotion(ctx, action, topics, excluded, false); err != nil {
			return err
		}
	}
	return m.edit(ctx, func(d *policy.Mirror) {
		d.Declared.Promote, d.Declared.Force, d.Declared.Excluded = topics, force, excluded
	})
}

// Undeclare pauses a declared mirror, and cancels the planned promotion of its declaration.
func (g *Manager) Undeclare(ctx context.Context, name string) error {
	if !has(g.Declared(), name) {
		return nil
	}
	m, err := g.find(name)
	if err != nil {
		return err
	}
	return m.exclusively(ctx, func() error {
		if err := m.declarePromotion(ctx, declare.DeclaredMirror{}); err != nil {
			return err
		}
		return m.edit(ctx, func(d *policy.Mirror) { d.Paused, d.Declared = true, policy.MirrorDeclaration{} })
	})
}
