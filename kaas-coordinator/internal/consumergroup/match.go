package consumergroup

import (
	"context"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/pattern"
)

// match is the topics that a regular expression matches and one principal may describe.
type match struct {
	Topics []string `json:"topics"` // sorted
}

// freshness says what a match was resolved against.
type freshness struct {
	snapshot consumer.Topics
	acls     any
	at       time.Time
	restored bool  // the match is a previous coordinator's, and at is when it was read
	refusal  error // the match was too large to keep
}

// minRefreshInterval keeps a burst of new topics from resolving an expression for each of them.
const minRefreshInterval = time.Second

// restoredMatchLifetime is how long a new coordinator keeps the matches that it has read. Its ACLs
// may be behind, and would revoke topics only to grant them again. Fetch checks ACLs itself.
const restoredMatchLifetime = 10 * time.Second

func (f freshness) isKept(now time.Time) bool {
	return f.restored && now.Sub(f.at) < restoredMatchLifetime
}

// Resolution is the work of matching one regular expression against all topics. Run does it without
// the group, and Machine.Resolved takes the result.
type Resolution struct {
	regex, pattern string
	principal      consumer.Principal
	freshness      freshness
	unconfirmed    []string // matched before, and possibly newer than the snapshot
	topics         []string
}

// DueResolution returns the resolution that a member's regular expression needs, or nil.
func (m *Machine) DueResolution(env Env, memberID string, principal consumer.Principal) *Resolution {
	member := m.members.Rows[memberID]
	if member == nil || member.pattern == "" {
		return nil
	}
	now := freshness{snapshot: env.Topics, at: env.Now}
	if principal != nil {
		now.acls = principal.ACLVersion()
	}
	if last, resolved := m.freshness[member.pattern]; resolved {
		age, changed := now.at.Sub(last.at), now.snapshot != last.snapshot || now.acls != last.acls
		if age < minRefreshInterval || last.isKept(now.at) || (!changed && age < m.config.RegexRefreshInterval) {
			return nil
		}
	}
	r := &Resolution{regex: member.Regex, pattern: member.pattern, principal: principal, freshness: now}
	for _, name := range m.matched(member.profile) {
		if t := m.topics.Rows[name]; t != nil && !t.Trusted {
			r.unconfirmed = append(r.unconfirmed, name)
		}
	}
	return r
}

// namesPerTurn is how many names a resolution matches before it lets another one run.
const namesPerTurn = 64

// Run matches the topics. The capacity of turns bounds how many resolutions use a CPU at once.
func (r *Resolution) Run(ctx context.Context, turns chan struct{}) error {
	matches, err := pattern.WholeName(r.regex)
	if err != nil {
		return err
	}
	for names := range slices.Chunk(slices.AppendSeq(r.unconfirmed, r.freshness.snapshot.Names()), namesPerTurn) {
		select {
		case turns <- struct{}{}:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		for _, name := range names {
			if matches(name) && (r.principal == nil || r.principal.MayDescribe(name)) {
				r.topics = append(r.topics, name)
			}
		}
		<-turns
	}
	r.topics = validNames(r.topics)
	return nil
}

// Resolved is the event that a resolution has run. If the group would become too large, the members
// with that expression get the error from their heartbeats.
func (m *Machine) Resolved(env Env, r *Resolution) error {
	if m.patterns[r.pattern] == 0 {
		return nil
	}
	if old := m.matches.Rows[r.pattern]; old == nil || !slices.Equal(old.Topics, r.topics) {
		m.matches.Put(r.pattern, &match{Topics: r.topics})
		if m.changesTarget(r, old) {
			m.invalidate("a regular expression matches other topics")
		}
	}
	r.freshness.refusal = m.checkBytes()
	m.freshness[r.pattern] = r.freshness
	if r.freshness.refusal == nil {
		m.advance(env)
	}
	return r.freshness.refusal
}

// Unresolve makes a resolution due again whose result could not be stored.
func (m *Machine) Unresolve(r *Resolution) {
	if r.freshness.refusal == nil {
		delete(m.freshness, r.pattern)
	}
}

// changesTarget reports whether a new match needs a new target assignment.
func (m *Machine) changesTarget(r *Resolution, old *match) bool {
	if old != nil {
		// The deletion of a topic has raised the epoch already.
		existing := slices.DeleteFunc(slices.Clone(old.Topics), func(name string) bool { return m.topics.Rows[name] == nil })
		return !slices.Equal(existing, r.topics)
	}
	for _, member := range m.members.Rows {
		// The target may be from the member's previous expression.
		if member.pattern == r.pattern && len(member.target) > 0 {
			return true
		}
	}
	return len(r.topics) > 0
}

// keepMatch returns the profile to store for a running member. A change of ACLs can rename its
// principal, which must not revoke its partitions: the old match stands in until the new one is
// resolved, and a new coordinator keeps the old name for restoredMatchLifetime.
func (m *Machine) keepMatch(env Env, before, after *profile) *profile {
	old := m.matches.Rows[before.pattern]
	switch {
	case old == nil || before.Regex != after.Regex || before.Principal == after.Principal:
	case m.freshness[before.pattern].isKept(env.Now):
		kept := *after
		if kept.Principal = before.Principal; kept.equal(before) {
			return before
		}
		return kept.sealed()
	case m.matches.Rows[after.pattern] == nil:
		m.matches.Put(after.pattern, old)
	}
	return after
}

// matchAlike reports whether two profiles have one regular expression, resolved to the same topics.
func (m *Machine) matchAlike(a, b *profile) bool {
	ofA, ofB := m.matches.Rows[a.pattern], m.matches.Rows[b.pattern]
	return a.Regex == b.Regex && ofA != nil && ofB != nil && slices.Equal(ofA.Topics, ofB.Topics)
}

// checkPattern refuses a member's regular expression that is invalid or matches too much.
func (m *Machine) checkPattern(before, after *profile, invalid error) error {
	if invalid != nil && before.Regex != after.Regex {
		return invalid
	}
	return m.freshness[after.pattern].refusal
}

// matched returns the topics of a member's regular expression; none while it is unresolved.
func (m *Machine) matched(p *profile) []string {
	if matched := m.matches.Rows[p.pattern]; matched != nil {
		return matched.Topics
	}
	return nil
}

// dropUnusedMatches removes the matches whose last member the event has changed or removed.
func (m *Machine) dropUnusedMatches() {
	for _, old := range m.members.Before {
		if old == nil || old.pattern == "" || m.patterns[old.pattern] > 0 {
			continue
		}
		delete(m.freshness, old.pattern)
		m.matches.Put(old.pattern, nil)
	}
}
