package apply

import (
	"context"
	"fmt"
	"io"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// UserChange is what a manifest asks of its user.
type UserChange struct {
	Principal string         `json:"principal"`
	Place     manifest.Place `json:"manifest"`
	Action    Action         `json:"action"` // Alter or None
	// Done reports that the action has been applied.
	Done bool `json:"done"`
	// Added and Removed are rules, as people read them.
	Added   []string `json:"addedRules,omitempty"`
	Removed []string `json:"removedRules,omitempty"`
	// Quotas holds the limits that change, in alphabetical order.
	Quotas []Setting `json:"quotas,omitempty"`
	// Notes tell what the manifest cannot do.
	Notes []string `json:"notes,omitempty"`
	// Warnings name ACLs that probably do not match what they are meant to.
	Warnings []string `json:"warnings,omitempty"`
	// Errors are why the user cannot be what the manifest says.
	Errors []string `json:"errors,omitempty"`

	subject     manifest.Subject // of its quotas; zero for a principal that has none
	add, remove []auth.Rule
}

// lookAtUsers compares users with their manifests and changes nothing. What is impossible is among
// the Errors of its row. It sends each request once, and only if a manifest needs it.
func lookAtUsers(ctx context.Context, cluster kmsg.Requestor, objects manifest.Objects, quotas quotaTable) []UserChange {
	rules := sync.OnceValues(func() (map[string][]auth.Rule, error) { return rulesByPrincipal(ctx, cluster, objects.Users) })
	passwords := sync.OnceValues(func() (map[string][]string, error) { return users.Passwords(ctx, cluster) })
	elsewhere := map[manifest.Subject]bool{} // the quotas that have a manifest of their own
	for _, m := range objects.Settings {
		elsewhere[m.Subject] = true
	}
	changes := make([]UserChange, 0, len(objects.Users))
	for _, m := range objects.Users {
		c := UserChange{Principal: m.Principal, Place: m.Place, Action: None, Warnings: users.Warnings(m.Rules), subject: m.QuotaSubject()}
		c.note(c.compareRules(rules, m.Rules))
		if c.subject.IsQuota() && !elsewhere[c.subject] {
			var err error
			c.Quotas, err = quotas.compare(c.subject, manifest.FormatLimits(m.Quotas))
			c.note(err)
		}
		if m.Password && c.subject.User != "" {
			c.note(c.lookForPassword(passwords))
		}
		if len(c.add)+len(c.remove)+len(c.Quotas) > 0 {
			c.Action = Alter
		}
		changes = append(changes, c)
	}
	return changes
}

func rulesByPrincipal(ctx context.Context, cluster kmsg.Requestor, manifests []manifest.User) (map[string][]auth.Rule, error) {
	var only string
	if len(manifests) == 1 {
		only = manifests[0].Principal
	}
	rules, err := users.Rules(ctx, cluster, only)
	all := map[string][]auth.Rule{}
	for _, rule := range rules {
		all[rule.Principal] = append(all[rule.Principal], rule)
	}
	return all, err
}

func (c *UserChange) note(err error) {
	if err != nil {
		c.Errors = append(c.Errors, err.Error())
	}
}

func (c *UserChange) compareRules(rules func() (map[string][]auth.Rule, error), wanted []auth.Rule) error {
	all, err := rules()
	if users.Unruled(err) && len(wanted) == 0 {
		return nil
	}
	if err != nil {
		return err
	}
	c.add, c.remove = users.Without(wanted, all[c.Principal]), users.Without(all[c.Principal], wanted)
	c.Added, c.Removed = texts(c.add), texts(c.remove)
	return nil
}

func texts(rules []auth.Rule) []string {
	var all []string
	for _, rule := range rules {
		all = append(all, users.Text(rule))
	}
	return all
}

// lookForPassword says how a user gets a password who has none.
func (c *UserChange) lookForPassword(passwords func() (map[string][]string, error)) error {
	found, err := passwords()
	if name := c.subject.User; err == nil && len(found[name]) == 0 {
		c.Notes = append(c.Notes, fmt.Sprintf("%s has no password yet, and manifests set none: kaas users add %s does", name, users.ShellWord(name)))
	}
	return err
}

func (c *UserChange) print(table io.Writer) {
	printRow(table, c.Principal, outcome(c.Action, c.Done, c.Errors, c.Place))
	printEach(table, "new rule", c.Added)
	printEach(table, "rule removed", c.Removed)
	for _, s := range c.Quotas {
		printRow(table, "  "+s.Key, transition(s))
	}
	printEach(table, "note", c.Notes)
	printEach(table, "warning", c.Warnings)
	printEach(table, "error", c.Errors)
}
