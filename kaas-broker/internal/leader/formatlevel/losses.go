package formatlevel

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// losses lists what an unsafe downgrade to a level would delete now. Its conditions are those of lower.
func (c *controller) losses(ctx context.Context, level clusterdir.Level) (l adminapi.Losses) {
	if !dropsSlotRecords(c.format.Ceiling, level) {
		return l
	}
	inUse, err := c.groupsInUse(ctx)
	l.StreamsLockedOut = inUse.streams.String()
	if err != nil {
		l.Incomplete = err.Error()
	}
	if level < clusterdir.ShareLevel {
		l.ShareGroups, l.ShareGroupCount = inUse.share.first, inUse.share.count
	}
	if level >= clusterdir.CoordinatorLevel {
		return l
	}
	l.LockedOut, l.GroupSettings = inUse.consumer.String(), c.term.Policies.Current().Groups
	l.TopicSettings = map[string]map[string]string{}
	for _, t := range c.term.Ledger.Current().Topics() {
		for _, key := range newerKeys(t) {
			if l.TopicSettings[t.Name] == nil {
				l.TopicSettings[t.Name] = map[string]string{}
			}
			l.TopicSettings[t.Name][key] = t.Config[key]
		}
	}
	return l
}
