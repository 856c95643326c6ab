package mirror

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

const userPrefix = "User:"

// sourceAccess is one reading of the source. A part that could not be read is empty.
type sourceAccess struct {
	acls   []auth.Rule
	users  []string
	limits []limit
}

// accessMerge is the result of applying a sourceAccess to a policy. These rules hold:
//
//   - Only the source's changes since the last merge are applied. So an ACL or a limit is removed only
//     if the source has had it, and what an administrator changes here stays.
//   - An empty list of the source changes nothing.
//   - The ACLs and quotas of this cluster's own principals never change: see ownPrincipals.
//   - No ALLOW is taken from the source without the DENY ACLs that limit it there.
type accessMerge struct {
	rules  []auth.Rule
	limits []limit
	// followed replaces the mirror's policy.MirrorAccess.
	followed policy.MirrorAccess
	// warnings have the form of adminapi.MirrorStatus.Warnings.
	warnings []string
}

func mergeAccess(p *policy.Policy, followed policy.MirrorAccess, theirs sourceAccess, superUsers []string) *accessMerge {
	m := &accessMerge{rules: p.Rules, limits: limitsOf(p.Quotas), followed: followed}
	own := ownPrincipalsOf(p, followed, superUsers)
	if len(theirs.acls) > 0 {
		wanted := slices.Concat(m.copyableACLs(theirs.acls, own), orphanedDenials(p, followed, theirs))
		isOwn := func(r auth.Rule) bool { return own.names[r.Principal] }
		identity := func(r auth.Rule) auth.Rule { return r }
		m.rules, m.followed.ACLs = applyChanges(m.rules, followed.ACLs, wanted, isOwn, identity, aclDigest)
	}
	if len(theirs.limits) > 0 {
		isOwn := func(l limit) bool { return own.names[userPrefix+l.entity.User] }
		nameOf := func(l limit) limitName { return l.limitName }
		m.limits, m.followed.Limits = applyChanges(m.limits, followed.Limits, theirs.limits, isOwn, nameOf, limitDigest)
	}
	return m
}

// applyChanges removes from ours what the source had before and no longer has, and adds what is new
// there, unless an entry here has its name. It returns the next value of before too.
func applyChanges[T any, N comparable](
	ours []T, before []string, theirs []T, isOwn func(T) bool, nameOf func(T) N, digest func(T) string,
) (merged []T, now []string) {
	var added []T
	for _, entry := range theirs {
		if isOwn(entry) {
			continue
		}
		d := digest(entry)
		now = append(now, d)
		if !has(before, d) {
			added = append(added, entry)
		}
	}
	now = setOf(now)
	revoked := without(before, now)
	merged = filter(ours, func(entry T) bool { return isOwn(entry) || !has(revoked, digest(entry)) })
	taken := map[N]bool{}
	for _, entry := range merged {
		taken[nameOf(entry)] = true
	}
	for _, entry := range added {
		if !taken[nameOf(entry)] {
			taken[nameOf(entry)] = true
			merged = append(merged, entry)
		}
	}
	return merged, now
}

// ownPrincipals are the super users, the declared principals, and those that may alter the cluster by
// an ACL that the mirror has not taken from the source.
type ownPrincipals struct {
	names map[string]bool
	// administration has one ACL for Alter for each such ACL.
	administration []auth.Rule
}

func ownPrincipalsOf(p *policy.Policy, followed policy.MirrorAccess, superUsers []string) ownPrincipals {
	own := ownPrincipals{names: map[string]bool{}}
	for _, name := range superUsers {
		own.names[name] = true
	}
	for _, d := range p.Declared {
		own.names[d.Principal] = true
	}
	for _, r := range p.Rules {
		administers := r.Resource == auth.Cluster && r.Permission == auth.Allow && (r.Operation == auth.Alter || r.Operation == auth.All)
		if administers && !has(followed.ACLs, aclDigest(r)) {
			r.Operation = auth.Alter
			own.names[r.Principal] = true
			own.administration = append(own.administration, r)
		}
	}
	return own
}

// mayBeLockedOutBy reports whether an ACL may deny an administrator, as one for all users does.
func (own ownPrincipals) mayBeLockedOutBy(r auth.Rule) bool {
	return r.Permission == auth.Deny && slices.ContainsFunc(own.administration, func(allow auth.Rule) bool { return access.Overlaps(r, allow) })
}

// copyableACLs leaves out the ACLs that cannot apply here, and each ALLOW that such a DENY may limit.
func (m *accessMerge) copyableACLs(theirs []auth.Rule, own ownPrincipals) (copyable []auth.Rule) {
	uncopied := map[auth.Rule]bool{}
	var denials, reported []auth.Rule
	for _, r := range lacking(m.rules, theirs) {
		refused := access.CheckCopyable(r) != nil || own.mayBeLockedOutBy(r)
		uncopied[r] = refused || own.names[r.Principal]
		if refused {
			reported = append(reported, r)
		}
		if uncopied[r] && r.Permission != auth.Allow {
			denials = append(denials, r)
		}
	}
	var withheld, causes []auth.Rule
	for _, r := range theirs {
		if uncopied[r] || own.names[r.Principal] {
			continue
		}
		if i := slices.IndexFunc(denials, func(deny auth.Rule) bool { return r.Permission == auth.Allow && access.Overlaps(deny, r) }); i >= 0 {
			withheld = append(withheld, r)
			causes = append(causes, denials[i])
		} else {
			copyable = append(copyable, r)
		}
	}
	if len(reported) > 0 {
		m.warnf("ACLs of the source are not copied, because kaas refuses them or they may lock out an administrator here (%s): replace them on the source",
			some(setOf(aclTexts(reported))))
	}
	if len(withheld) > 0 {
		m.warnf("ACLs of the source are withheld, because a DENY that limits them is not copied (%s): create here, or replace on the source, %s",
			some(setOf(aclTexts(withheld))), some(setOf(aclTexts(causes))))
	}
	return copyable
}

// orphanedDenials are the followed DENY ACLs of the users that have a password only here. The source
// needs none for a user that it has removed, but here that user would gain what all users are allowed.
func orphanedDenials(p *policy.Policy, followed policy.MirrorAccess, theirs sourceAccess) []auth.Rule {
	return filter(p.Rules, func(r auth.Rule) bool {
		user, isUser := strings.CutPrefix(r.Principal, userPrefix)
		return r.Permission == auth.Deny && isUser && len(p.Users[user]) > 0 && !has(theirs.users, user) && has(followed.ACLs, aclDigest(r))
	})
}

func (m *accessMerge) warnf(format string, arguments ...any) {
	m.warnings = append(m.warnings, fmt.Sprintf(format, arguments...))
}
