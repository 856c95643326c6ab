package apply

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// warnOfLosses names the records that the accepted changes delete or split.
func (r *Result) warnOfLosses(ctx context.Context, cluster *admin.Client) {
	warnOfTopics(ctx, cluster, r.Topics)
	for i := range r.Settings {
		if c := &r.Settings[i]; c.changesCleanup() && len(c.Errors) == 0 {
			c.Warnings = cluster.ConfigWarnings(ctx, admin.ResourceOf(c.subject), c.edit)
		}
	}
}

func warnOfTopics(ctx context.Context, cluster *admin.Client, changes []Change) {
	edits := map[string]admin.TopicEdit{}
	for i := range changes {
		if c := &changes[i]; c.Action == Alter && len(c.Errors) == 0 {
			edits[c.Topic] = c.edit()
		}
	}
	warnings := cluster.LossWarnings(ctx, edits)
	for i := range changes {
		c := &changes[i]
		c.Warnings = warnings[c.Topic]
		if c.Action == Create && len(c.Errors) == 0 {
			c.Warnings = admin.NewTopicWarnings(c.Topic, c.edit().Set)
		}
	}
}

func (c *Change) edit() admin.TopicEdit {
	edit := admin.TopicEdit{ConfigEdit: configEdit(c.Config)}
	if c.Partitions != nil {
		edit.Partitions = int(c.Partitions.To)
	}
	return edit
}

func configEdit(changes []Setting) admin.ConfigEdit {
	edit := admin.ConfigEdit{Set: map[string]string{}}
	for _, s := range changes {
		if s.To == nil {
			edit.Unset = append(edit.Unset, s.Key)
		} else {
			edit.Set[s.Key] = *s.To
		}
	}
	return edit
}

// Losses are the warnings for standard error: the input that has no effect, and what the changes
// remove.
func (r *Result) Losses() []string {
	all := slices.Clone(r.skipped)
	for i := range r.Topics {
		all = append(all, r.Topics[i].Warnings...)
	}
	for i := range r.Users {
		c := &r.Users[i]
		removed := slices.Clone(c.Removed)
		for _, quota := range c.Quotas {
			if quota.To == nil {
				removed = append(removed, quota.Key)
			}
		}
		if len(removed) > 0 && len(c.Errors) == 0 {
			all = append(all, fmt.Sprintf("%s loses the ACLs and quotas that its manifest lacks: %s", c.Principal, strings.Join(removed, ", ")))
		}
	}
	for i := range r.Settings {
		all = append(all, r.Settings[i].Warnings...)
	}
	return all
}
