package apply

import (
	"context"
	"errors"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// quotaTable returns the limits of all entities, as manifests write them.
type quotaTable func() (map[manifest.Subject]map[string]string, error)

func readQuotas(ctx context.Context, cluster kmsg.Requestor) (map[manifest.Subject]map[string]string, error) {
	quotas, err := users.ListQuotas(ctx, cluster, nil, false)
	table := make(map[manifest.Subject]map[string]string, len(quotas))
	for _, q := range quotas {
		if subject, named := admin.SubjectOf(q.Entity); named {
			table[subject] = manifest.FormatLimits(q.Limits)
		}
	}
	return table, err
}

func (table quotaTable) compare(subject manifest.Subject, wanted map[string]string) ([]Setting, error) {
	present, err := table()
	if err != nil && (!errors.Is(err, users.ErrNoQuotas) || len(wanted) > 0) {
		return nil, err
	}
	return admin.CompareValues(present[subject], wanted, func(string) configdef.Type { return configdef.TypeDouble }), nil
}

// quotaChange is a change of one entity, for a user's manifest or for one of settings.
type quotaChange struct {
	subject manifest.Subject
	limits  []Setting
	note    func(error)
}

func (r *Result) quotaChanges() (all []quotaChange) {
	for i := range r.Users {
		if c := &r.Users[i]; len(c.Quotas) > 0 {
			all = append(all, quotaChange{c.subject, c.Quotas, c.note})
		}
	}
	for i := range r.Settings {
		if c := &r.Settings[i]; c.subject.IsQuota() && len(c.Config) > 0 {
			all = append(all, quotaChange{c.subject, c.Config, c.note})
		}
	}
	return all
}

func alterQuotas(ctx context.Context, cluster kmsg.Requestor, changes []quotaChange, validateOnly bool) {
	for _, batch := range admin.Batches(changes, func(c quotaChange) int { return len(c.limits) }) {
		edits := make([]users.QuotaEdit, len(batch))
		for i, c := range batch {
			edits[i] = c.edit()
		}
		for i, err := range users.AlterEachQuota(ctx, cluster, edits, validateOnly) {
			batch[i].note(err)
		}
	}
}

func (c quotaChange) edit() users.QuotaEdit {
	edit := users.QuotaEdit{Entity: admin.EntityOf(c.subject)}
	for _, s := range c.limits {
		limit := users.Limit{Key: s.Key}
		if s.To != nil {
			value, _ := strconv.ParseFloat(*s.To, 64) // package manifest has formatted it
			limit.To = &value
		}
		edit.Limits = append(edit.Limits, limit)
	}
	return edit
}
