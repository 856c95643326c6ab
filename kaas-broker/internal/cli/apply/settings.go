package apply

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// SettingsChange is what a manifest asks of the dynamic settings or the quotas of its subject.
type SettingsChange struct {
	Subject string         `json:"subject"`
	Place   manifest.Place `json:"manifest"`
	Action  Action         `json:"action"` // Alter or None
	// Done reports that the action has been applied.
	Done bool `json:"done"`
	// Config holds the keys that change, in alphabetical order. The value of a secret is admin.Hidden.
	Config []Setting `json:"config,omitempty"`
	// Notes name the keys that stay although the manifest lacks them.
	Notes []string `json:"notes,omitempty"`
	// Warnings name the records that the change deletes.
	Warnings []string `json:"warnings,omitempty"`
	// Errors are why the settings cannot be what the manifest says.
	Errors []string `json:"errors,omitempty"`

	subject manifest.Subject
	edit    admin.ConfigEdit // Config with its secrets; empty for a quota
}

// lookAtSettings compares settings with their manifests and changes nothing.
func lookAtSettings(ctx context.Context, cluster *admin.Client, manifests []manifest.Settings, quotas quotaTable) []SettingsChange {
	var subjects []manifest.Subject
	for _, m := range manifests {
		if !m.Subject.IsQuota() {
			subjects = append(subjects, m.Subject)
		}
	}
	present := cluster.DescribeOverrides(ctx, subjects)
	var changes []SettingsChange
	for _, m := range manifests {
		c := SettingsChange{Subject: m.Subject.String(), Place: m.Place, Action: None, subject: m.Subject}
		err := present[m.Subject].Err
		if m.Subject.IsQuota() {
			c.Config, err = quotas.compare(m.Subject, m.Values)
		} else if err == nil {
			c.compare(present[m.Subject], m.Values)
		}
		c.note(err)
		if len(c.Config) > 0 {
			c.Action = Alter
		}
		changes = append(changes, c)
	}
	return changes
}

// compare never removes a secret, because an export lacks it.
func (c *SettingsChange) compare(present admin.Overrides, wanted map[string]string) {
	changes := admin.CompareValues(present.Values, wanted, func(key string) configdef.Type { return c.subject.Definition(key).Type })
	for _, s := range changes {
		if why := c.whyKept(s); why != "" {
			c.Notes = append(c.Notes, fmt.Sprintf("keeps %s=%s, which the manifest lacks, because %s; write a value to change it", s.Key, *s.From, why))
		} else {
			c.Config = append(c.Config, s)
		}
	}
	c.edit = configEdit(c.Config)
	for i, s := range c.Config {
		hidden := slices.Contains(present.Secrets, s.Key)
		if hidden {
			c.Config[i].From = new(admin.Hidden)
		}
		if s.To != nil && (hidden || manifest.IsSecretKey(s.Key)) {
			c.Config[i].To = new(admin.Hidden)
		}
	}
}

// whyKept is empty unless the change is a removal that a missing key must not cause.
func (c *SettingsChange) whyKept(s Setting) string {
	switch {
	case s.To != nil:
		return ""
	case admin.IsPermanent(c.subject, s.Key):
		return "Apache Kafka refuses its removal"
	case c.subject.Broker != "" && admin.IsCleanupDefault(s.Key):
		return "its removal may delete records"
	default:
		return ""
	}
}

func (c *SettingsChange) note(err error) {
	if err != nil {
		c.Errors = append(c.Errors, err.Error())
	}
}

func (c *SettingsChange) changesCleanup() bool {
	return c.subject.Broker != "" && slices.ContainsFunc(c.Config, func(s Setting) bool { return admin.IsCleanupDefault(s.Key) })
}

// alterSettings leaves quotas to alterQuotas.
func alterSettings(ctx context.Context, cluster *admin.Client, changes []SettingsChange, validateOnly bool) {
	edits := map[admin.Resource]admin.ConfigEdit{}
	var sent []*SettingsChange
	for i := range changes {
		if c := &changes[i]; c.Action == Alter && !c.subject.IsQuota() {
			edits[admin.ResourceOf(c.subject)] = c.edit
			sent = append(sent, c)
		}
	}
	refusals := cluster.AlterConfigs(ctx, edits, validateOnly)
	for _, c := range sent {
		c.note(refusals[admin.ResourceOf(c.subject)])
	}
}

func (c *SettingsChange) print(table io.Writer) {
	printRow(table, c.Subject, outcome(c.Action, c.Done, c.Errors, c.Place))
	for _, s := range c.Config {
		printRow(table, "  "+s.Key, transition(s))
	}
	printEach(table, "note", c.Notes)
	printEach(table, "error", c.Errors)
}
