package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// accessInterval is shorter than the quiet period of a planned promotion, which therefore gets the
// changes that were made before it began.
const accessInterval = 5 * time.Second

// checkAuthorization says why these brokers cannot follow ACLs.
func (o *Options) checkAuthorization() error {
	switch {
	case !o.Authorization.Enabled:
		return errors.New("this cluster has no authorizer; set " + authorizerClass + " and " + superUsers)
	case o.Authorization.AllowUnruled:
		return errors.New(allowEveryone + " is true here, so revoking the last ACL of a resource would open it to every client; set it to false")
	}
	return nil
}

// checkFollower refuses a definition that begins to follow ACLs where it must not. With two sources,
// the ACLs of one would apply to the topics of the other.
func (o *Options) checkFollower(p *policy.Policy, name string, d policy.Mirror) error {
	if !d.FollowsAccess() || p.Mirrors[name].FollowsAccess() {
		return nil
	}
	if err := o.checkAuthorization(); err != nil {
		return refuseForNow(fmt.Errorf("a mirror cannot follow ACLs: %w", err))
	}
	for other, its := range p.Mirrors {
		if its.FollowsAccess() {
			return refuseForNow(fmt.Errorf("only one mirror can follow ACLs; first run kaas mirror alter %s --follow-acls=false", other))
		}
	}
	return nil
}

// accessState is what a session has found while it follows ACLs and quotas.
type accessState struct {
	appliedAt    time.Time
	failingSince time.Time // zero after a success
	warnings     []string
}

func (a accessState) describe(s *adminapi.MirrorStatus, d policy.Mirror) {
	s.FollowACLs, s.ACLsAgeSeconds = d.Access.Follow, adminapi.Unknown
	if !d.FollowsAccess() {
		return
	}
	s.Warnings = append(s.Warnings, a.warnings...)
	if !a.appliedAt.IsZero() {
		s.ACLsAgeSeconds = time.Since(a.appliedAt).Seconds()
	}
	if !a.failingSince.IsZero() {
		s.ACLsErrorSeconds = time.Since(a.failingSince).Seconds()
	}
}

// followAccess runs until ctx ends. Its errors are no SourceError, because records are still copied.
func (s *session) followAccess(ctx context.Context) {
	for {
		if s.definition().FollowsAccess() {
			began := time.Now()
			warnings, err := s.copyAccess(ctx)
			if ctx.Err() == nil && !errors.Is(err, errSuperseded) {
				s.noteAccess(began, warnings, err)
			}
		}
		if retry.Sleep(ctx, accessInterval) != nil {
			return
		}
	}
}

func (s *session) noteAccess(began time.Time, warnings []string, err error) {
	var wasFailing bool
	s.record(func(o *observations) {
		wasFailing = !o.access.failingSince.IsZero()
		if err == nil {
			o.access = accessState{appliedAt: began, warnings: warnings}
			return
		}
		cause := err.Error()
		if errors.Is(err, kerr.ClusterAuthorizationFailed) {
			cause = "give the mirror's user Describe and DescribeConfigs on the source cluster"
		}
		o.access.warnings = append(warnings, "the source's ACLs or quotas are not followed, so revocations are missed: "+cause)
		o.access.failingSince = cmp.Or(o.access.failingSince, began)
	})
	if err != nil && !wasFailing {
		s.log.Warn().Err(err).Msg("a mirror cannot follow the ACLs or quotas of its source, and keeps trying")
	}
}

// copyAccess applies the ACLs although the quotas cannot be read, and the reverse.
func (s *session) copyAccess(ctx context.Context) (warnings []string, _ error) {
	if err := s.checkAuthorization(); err != nil {
		return nil, err
	}
	acls, aclsErr := s.remote.acls(ctx)
	// The users are read after the ACLs, so a user that has lost its DENY ACLs in a removal is gone too.
	// If they cannot be read, each user counts as removed, and keeps its DENY ACLs.
	users, _ := s.remote.users(ctx)
	limits, refused, limitsErr := s.remote.limits(ctx)
	// This comes last, to notice an address that has led to another cluster meanwhile.
	if _, err := s.remote.list(ctx); err != nil {
		return nil, err
	}
	warnings, err := s.applyAccess(ctx, sourceAccess{acls, users, limits})
	p := s.Policy()
	followed := p.Mirrors[s.name].Access
	if aclsErr == nil && len(acls) == 0 && keepsAny(p.Rules, followed.ACLs, aclDigest) {
		warnings = append(warnings, "the source lists no ACL, so none is removed here: if that is intended, run kaas acls delete")
	}
	if limitsErr == nil && len(limits) == 0 && keepsAny(limitsOf(p.Quotas), followed.Limits, limitDigest) {
		warnings = append(warnings, "the source lists no quota, so none is removed here: if that is intended, run kaas quotas delete")
	}
	if len(refused) > 0 {
		warnings = append(warnings, fmt.Sprintf("quotas of the source are not copied, because kaas refuses them (%s): replace them on the source", some(refused)))
	}
	return warnings, cmp.Or(err, aclsErr, limitsErr)
}

func keepsAny[T any](entries []T, followed []string, digest func(T) string) bool {
	return slices.ContainsFunc(entries, func(entry T) bool { return has(followed, digest(entry)) })
}

// applyAccess stores the ACLs, the quotas and what the mirror has taken from the source in one write of
// the policy. No broker sees a part of the change, and the next controller continues from it.
func (s *session) applyAccess(ctx context.Context, theirs sourceAccess) (warnings []string, _ error) {
	superUsers, current := access.SuperUsers(s.Authorization), s.Policy()
	followed := current.Mirrors[s.name].Access
	merged := mergeAccess(current, followed, theirs, superUsers)
	// Each entry that a merge adds or removes changes these lists.
	if slices.Equal(merged.followed.ACLs, followed.ACLs) && slices.Equal(merged.followed.Limits, followed.Limits) {
		return merged.warnings, nil
	}
	var change accessChange
	err := s.commit(ctx, func() error {
		return s.editChecked(ctx, func(next *policy.Policy, d *policy.Mirror) error {
			if !d.FollowsAccess() { // promoted since the source was read
				return errSuperseded
			}
			merged = mergeAccess(next, d.Access, theirs, superUsers)
			change = changeOf(next, merged)
			next.Rules, next.Quotas, d.Access = merged.rules, quotasOf(merged.limits), merged.followed
			return nil
		})
	})
	if err == nil {
		change.log(s.Audit, audit.Mirror(s.name))
	}
	return merged.warnings, err
}
