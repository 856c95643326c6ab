package mirror

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// checker collects the findings of one check.
type checker struct {
	*mirror

	described adminapi.MirrorStatus
	listing   listing
	defaults  map[string]string // of topics here
	remote    *remote           // nil if the source is not asked
	findings  []adminapi.Finding
	index     map[string]int // into findings, by message
}

// Check lists what will not arrive from the source of a mirror, or will behave differently here,
// errors first. What it cannot read is a finding too. It changes nothing.
func (g *Manager) Check(ctx context.Context, name string, askSource bool) ([]adminapi.Finding, error) {
	m, err := g.find(name)
	if err != nil {
		return nil, err
	}
	c := &checker{
		mirror: m, defaults: newTranslator(m.Settings()).defaults,
		findings: []adminapi.Finding{}, index: map[string]int{},
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	if !askSource {
		c.warn(adminapi.NotChecked, "the source was not asked for new topics and partitions, or for its settings, groups and ACLs",
			"run kaas mirror check "+name+" when it is reachable")
	} else {
		c.remote, c.listing, err = m.openSource(ctx)
		if err == nil {
			defer c.remote.close()
		}
	}
	m.observe(func(o *observations) {
		current := *o // the mirror's own listing is seconds old, or as old as a pause
		current.noteListing(c.listing)
		c.described, c.listing = m.statusOf(&current), current.listing
	})
	if err != nil {
		c.described.SourceError = err.Error()
	}
	c.checkStatus()
	c.checkTopics()
	c.checkSelectedTopics()
	c.checkGroupStates()
	c.checkOffsetsTopic()
	if c.remote != nil {
		c.checkSource(ctx)
	}
	slices.SortStableFunc(c.findings, func(a, b adminapi.Finding) int { return cmp.Compare(a.Severity, b.Severity) })
	return c.findings, nil
}

func (c *checker) checkSource(ctx context.Context) {
	for _, part := range []struct {
		subject, acl string
		check        func(context.Context) error
	}{
		{"broker settings, such as " + allowEveryone + ",", "DescribeConfigs on the cluster", c.checkBrokerSettings},
		{"ACLs", "Describe on the cluster", c.checkACLs},
		{"SCRAM users", "Describe on the cluster", c.checkUsers},
		{"quotas", "DescribeConfigs on the cluster", c.checkQuotas},
		{"groups and their settings", "Describe and DescribeConfigs on the groups", c.checkGroups},
	} {
		subject := "the source's " + part.subject + " could not be checked: "
		switch err := part.check(ctx); {
		case errors.Is(err, kerr.ClusterAuthorizationFailed), errors.Is(err, kerr.GroupAuthorizationFailed):
			c.warn(adminapi.NotChecked, subject+"access was denied", "give the mirror's user "+part.acl+" there, or compare them yourself")
		case err != nil:
			c.warn(adminapi.NotChecked, subject+err.Error(), "repeat the check, or compare them yourself")
		}
	}
}

func (c *checker) warn(kind adminapi.FindingKind, message, advice string, names ...string) {
	c.add(adminapi.Finding{Kind: kind, Severity: adminapi.SeverityWarning, Message: message, Advice: advice, Names: names})
}

func (c *checker) fail(kind adminapi.FindingKind, message, advice string, names ...string) {
	c.add(adminapi.Finding{Kind: kind, Severity: adminapi.SeverityError, Message: message, Advice: advice, Names: names})
}

// add joins findings that have the same message.
func (c *checker) add(f adminapi.Finding) {
	if i, found := c.index[f.Message]; found {
		c.findings[i].Names = append(c.findings[i].Names, f.Names...)
		return
	}
	c.index[f.Message], c.findings = len(c.findings), append(c.findings, f)
}

// splitNote separates the cause from the advice in a note of the status.
func (c *checker) splitNote(note string) (cause, advice string) {
	cause, advice, _ = strings.Cut(note, "; ")
	return cause, cmp.Or(advice, "correct that, and watch kaas mirror describe "+c.name)
}

func (c *checker) checkStatus() {
	switch s := c.described; {
	case s.SourceError != "":
		cause, advice := c.splitNote(s.SourceError)
		c.fail(adminapi.SourceNotRead, "the source cannot be read, so its lag and differences are unknown: "+cause, advice)
	case c.definition().Paused:
		c.fail(adminapi.SourceNotRead, "the mirror is paused, so its lag is unknown", "run kaas mirror resume "+c.name)
	case !s.Synced:
		c.warn(adminapi.NotChecked, "the mirror has not read all topics and groups yet", "repeat the check")
	}
	c.findings = append(c.findings, adminapi.WarningFindings(&c.described)...)
	if highest := c.listing.highestEpoch(); highest >= warningEpoch {
		c.warn(adminapi.LeaderEpochs, epochsLeft(highest), "if both mirrors stay, "+epochAdvice)
	}
}
