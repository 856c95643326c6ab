package mirror

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
)

func (c *checker) checkGroupStates() {
	for _, g := range c.described.Groups {
		if g.Blocked {
			cause, advice := c.splitNote(g.Note)
			c.fail(adminapi.GroupsBlocked, fmt.Sprintf("offsets are not imported: group %.255q %s", g.Name, cause), advice, g.Name)
		} else if g.State == adminapi.GroupLocal {
			c.warn(adminapi.GroupsLocal, "groups have members or commits here, which the source's offsets do not replace",
				"if that was a rehearsal, delete them here with kaas groups delete", g.Name)
		}
	}
}

func (c *checker) checkOffsetsTopic() {
	if _, has := c.listing.topics[catalog.OffsetsTopic]; has && c.setting("kaas.offsets.topic.enable") != "true" {
		c.warn(adminapi.BrokerSetting, "the source has the topic "+catalog.OffsetsTopic+", which tools such as Burrow read, and this cluster does not",
			"if you use such a tool, set kaas.offsets.topic.enable=true on these brokers")
	}
}

func (c *checker) checkGroups(ctx context.Context) error {
	listed, err := c.remote.listGroups(ctx)
	if err != nil {
		return err
	}
	slices.SortFunc(listed, func(a, b kmsg.ListGroupsResponseGroup) int { return cmp.Compare(a.Group, b.Group) })
	var configurable []string
	for _, g := range listed {
		switch kind := strings.ToLower(g.GroupType); {
		case !c.remote.groups.MatchString(g.Group):
			c.warn(adminapi.GroupsNotSelected, "the offsets of groups that do not match --groups are not copied",
				"to include them, change the pattern with kaas mirror alter "+c.name+" --groups", g.Group)
		case kind == "streams" && !c.StreamsEnabled():
			c.warn(adminapi.StreamsGroups, "groups use the Streams rebalance protocol, which is disabled here",
				"it needs streams in group.coordinator.rebalance.protocols; or start these applications with group.protocol=classic", g.Group)
		case kind == "consumer" || kind == "share" || kind == "streams":
			configurable = append(configurable, g.Group)
		}
	}
	groups := filter(c.remote.selectGroups(listed, nil), func(g *sourceGroup) bool { return g.share || g.running })
	if err := c.remote.offsetsIn(c.following(), false).read(ctx, groups); err != nil {
		return err
	}
	for _, g := range groups {
		c.checkGroup(g)
	}
	return c.checkGroupSettings(ctx, configurable)
}

func (c *checker) checkGroup(g *sourceGroup) {
	if g.running && len(g.offsets) > 0 {
		c.warn(adminapi.GroupsActive, "groups have members on the source",
			"stop them before the promotion, or leave them behind with kaas mirror promote --exclude-groups", g.name)
	}
	if g.share && len(g.offsets) > 0 {
		c.warn(adminapi.ShareGroups, "share groups keep only their start offsets, so acknowledged records above those are delivered again",
			"let them finish their records before you stop them, and expect some duplicates", g.name)
	}
	if g.unset > 0 {
		c.warn(adminapi.ShareGroups, "share groups have no start offset in some partitions, where share.auto.offset.reset can skip waiting records",
			"set these offsets here with kaas groups reset-offsets --share, or set share.auto.offset.reset=earliest with kaas config set --group", g.name)
	}
}

func (c *checker) checkGroupSettings(ctx context.Context, groups []string) error {
	described, err := c.remote.settings(ctx, kmsg.ConfigResourceTypeGroupConfig, groups)
	for _, group := range groups {
		err = cmp.Or(err, source.ErrorFor(described[group].ErrorCode))
		for _, entry := range described[group].Configs {
			own := entry.Source == kmsg.ConfigSource(configdef.SourceDynamicGroup) && entry.Value != nil
			if own && *entry.Value != c.Policy().Groups[group][entry.Name] {
				c.warn(adminapi.GroupSetting, fmt.Sprintf("the group setting %.128s=%.200s is not copied", entry.Name, *entry.Value),
					"set it with kaas config set --group", group)
			}
		}
	}
	return err
}
