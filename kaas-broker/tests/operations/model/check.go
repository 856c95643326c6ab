package model

import (
	"fmt"
	"maps"
	"slices"
)

// The rules that a check can find broken. The caller knows better what a difference in state means.
const (
	RuleState    = "state"
	RuleResponse = "response"
	RuleDeadline = "deadline"
	RuleProblems = "problems"
)

// Missing is the text of a finding about something that should still exist.
const Missing = "it is missing"

// Finding is a difference between a view and the model.
type Finding struct {
	Rule string
	// Subject begins with a kind of thing, and then names one.
	Subject string
	Text    string
}

// Result is that of a check.
type Result struct {
	Findings []Finding
	// Expired has the subjects that were optional, and are gone.
	Expired []string
	// Model has learned from the view. It is only valid without findings.
	Model *Model
}

type checker struct {
	*Model
	*Cluster
	view   *View
	result Result
}

// Check compares the views of both clusters with the model, which it leaves as it is. source may be nil.
func (m *Model) Check(here, source *View) Result {
	c := &checker{Model: deepCopy(m)}
	if source != nil {
		c.Cluster, c.view = c.Model.Source, source
		c.checkCluster()
		c.follow()
		c.followACLs()
	}
	c.Cluster, c.view = c.Here, here
	c.checkCluster()
	c.checkBackups()
	c.checkPolicy()
	c.checkProblems()
	c.checkSpace()
	c.age(c.Here)
	c.result.Model = c.Model
	return c.result
}

// CheckRecords is the check after an unspecified line: each topic is live with its records, or can
// be undeleted.
func (m *Model) CheckRecords(here *View) []Finding {
	c := &checker{Model: m, Cluster: m.Here}
	c.eachPartition(func(t *Topic, p *Partition) {
		if t.deletion != nil || t.ID == "" || here.Deleted[t.ID] != "" {
			return
		}
		seen, i := here.Topics[t.Name], slices.Index(t.Partitions, p)
		for _, r := range p.records {
			if !r.optional && (seen == nil || i >= len(seen.Partitions) || !slices.Contains(seen.Partitions[i].Uncommitted, r.Record)) {
				c.reportf(RuleState, fmt.Sprintf("record %d of %s", r.Offset, t.label(i)), Missing)
			}
		}
	})
	return c.result.Findings
}

func (c *checker) reportf(rule, subject, format string, arguments ...any) {
	if c.Cluster != c.Here {
		subject += " of the source"
	}
	c.result.Findings = append(c.result.Findings, Finding{rule, subject, fmt.Sprintf(format, arguments...)})
}

func (c *checker) expect(subject string, got, want any) {
	if fmt.Sprint(got) != fmt.Sprint(want) {
		c.reportf(RuleState, subject, "it is %v, want %v", got, want)
	}
}

// isGone checks something that can expire.
func (c *checker) isGone(subject string, e *expiry, present bool) bool {
	switch {
	case present && c.overdue(*e):
		c.reportf(RuleDeadline, subject, "it is still there, %v after its deadline", c.since(e.due))
	case !present && !e.optional:
		c.reportf(RuleState, subject, Missing)
	case !present:
		c.result.Expired = append(c.result.Expired, subject)
	}
	e.optional = false
	return !present
}

func (c *checker) checkCluster() {
	for _, id := range sorted(c.Transactions) {
		if c.isGone("transaction "+id, &c.Transactions[id].expiry, c.view.Transactions[id]) {
			c.settle(c.Cluster, id, false)
		}
	}
	c.refuseOthers("transaction ", missing(c.view.Transactions, setOf(c.Transactions)))
	for _, name := range sorted(c.Snapshots) {
		if c.isGone("snapshot "+name, &c.Snapshots[name].expiry, c.view.Snapshots[name]) {
			delete(c.Snapshots, name)
		}
	}
	c.refuseOthers("snapshot ", missing(c.view.Snapshots, setOf(c.Snapshots)))
	unknown := maps.Clone(c.view.Deleted)
	for _, t := range slices.Clone(c.Deleted) {
		if c.isGone("soft-deleted "+t.Name+" "+t.ID, &t.deletion.expiry, unknown[t.ID] == t.Name) {
			c.purge(t)
		}
		delete(unknown, t.ID)
	}
	for id, name := range unknown {
		c.refuseOthers("soft-deleted ", []string{name + " " + id})
	}
	for _, name := range sorted(c.Topics) {
		c.checkTopic(c.Topics[name], c.view.Topics[name])
	}
	c.refuseOthers("topic ", missing(setOf(c.view.Topics), setOf(c.Topics)))
	c.checkGroups()
}

func (c *checker) refuseOthers(kind string, names []string) {
	for _, name := range names {
		c.reportf(RuleState, kind+name, "it should not exist")
	}
}

func setOf[V any](m map[string]V) map[string]bool {
	set := map[string]bool{}
	for key := range m {
		set[key] = true
	}
	return set
}

func (c *checker) checkGroups() {
	for _, name := range sorted(c.Groups) {
		g, seen := c.Groups[name], c.view.Groups[name]
		hidden := c.hasStaged(name, nil)
		c.eachPartition(func(_ *Topic, p *Partition) { hidden = hidden || p.positions[name] != nil })
		if g.evicted && seen != nil && !seen.HasMembers {
			g.Protocol, g.Topic, g.left = "", "", c.began
		} else if g.evicted && seen != nil && g.streams.Active > 0 && seen.Streams.Active == 0 {
			g.streams = seen.Streams // the members without active tasks stay
		}
		if g.losesTasks && seen != nil {
			c.expect("active tasks of evicted "+name, seen.Streams.Active, 0)
		}
		g.evicted, g.losesTasks = false, false
		switch {
		case seen != nil:
			c.expect("group "+name, []bool{seen.Share, seen.HasMembers}, []bool{g.Share, g.Protocol != ""})
			c.checkStreams(name, g, seen)
		case c.isListed(name):
			c.reportf(RuleState, "group "+name, "it is missing")
		case !hidden:
			delete(c.Groups, name)
		}
	}
	c.refuseOthers("group ", missing(setOf(c.view.Groups), setOf(c.Groups)))
}

func (c *checker) checkPolicy() {
	var mirrors []string
	if c.Mirror != nil {
		mirrors = []string{c.Mirror.name}
	}
	c.expect("mirrors", c.view.Mirrors, mirrors)
	c.expect("users", c.view.Users, sorted(c.Passwords))
	c.expect("ACLs", c.view.ACLs, c.ACLs)
	for _, owner := range slices.Concat(sorted(c.Settings), sorted(c.view.Settings)) {
		c.expect("settings of "+owner, c.view.Settings[owner], c.Settings[owner])
	}
	for user := range c.view.Visible {
		for _, name := range sorted(c.view.Topics) {
			c.expect("visibility of "+name+" to "+user, slices.Contains(c.view.Visible[user], name), c.allows(user, "describe", "topic", name))
		}
	}
}

func (c *checker) checkProblems() {
	paused := c.Mirror != nil && c.Mirror.paused
	expected := map[string]bool{
		"CleanupPaused":           slices.ContainsFunc(c.stored(), func(t *Topic) bool { return t.is(cleanupPaused) }),
		"TransactionHanging":      c.hasOldTransaction(c.Here) || c.hasOldTransaction(c.Model.Source),
		"DeadLettersDropped":      c.droppedLetters,
		notReadyProblem:           c.checkNotReady(),
		"BackupFailed":            c.backedUp,
		"MirrorStopped":           c.isBlocked(),
		"MirrorBehind":            paused,
		"MirrorOffsetsStale":      paused,
		"MirrorRecordsLeftBehind": c.Mirror != nil && (len(c.Mirror.promoted) > 0 || slices.ContainsFunc(c.stored(), func(t *Topic) bool { return t.orphaned })),
	}
	for _, name := range sorted(c.Topics) {
		if c.Topics[name].is(cleanupPaused) && c.view.Problems["CleanupPaused"] == "" {
			c.reportf(RuleProblems, "problem CleanupPaused", "nothing says that the retention of %s is off", name)
		}
	}
	const expiring = "RecordsExpiring"
	for _, t := range c.Deleted {
		hidden := c.Topics[t.Name] != nil
		expected[expiring] = expected[expiring] || hidden
		// A mirror fills its topic with the same records again.
		if hidden && !t.isEmpty() && !c.Topics[t.Name].follows && c.view.Problems[expiring] == "" {
			c.reportf(RuleProblems, "problem "+expiring, "nothing says that the records of the earlier %s expire", t.Name)
		}
	}
	for _, kind := range sorted(c.view.Problems) {
		if !expected[kind] {
			c.reportf(RuleProblems, "problem "+kind, "%s", c.view.Problems[kind])
		}
	}
}

// checkSpace gives files that belong to nothing a short time to go.
func (c *checker) checkSpace() {
	unowned := maps.Clone(c.view.Stored)
	for _, t := range c.stored() {
		delete(unowned, t.ID)
	}
	maps.DeleteFunc(unowned, func(name, _ string) bool { return c.Snapshots[name] != nil })
	maps.DeleteFunc(c.garbage, func(name string, _ *expiry) bool { return unowned[name] == "" })
	for name, path := range unowned {
		if c.garbage[name] == nil {
			c.garbage[name] = &expiry{due: c.now.Add(2 * Grace)}
		}
		c.isGone("files in "+path, c.garbage[name], true)
	}
}

// HasGarbage reports whether the last view had files that belong to nothing.
func (c *Cluster) HasGarbage() bool { return len(c.garbage) > 0 }
