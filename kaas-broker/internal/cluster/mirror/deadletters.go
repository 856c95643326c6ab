package mirror

import (
	"context"
	"maps"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// copyDeadLetterSettings gives imported share groups their dead-letter topics, without which they
// would drop records after the promotion. It never replaces a value that is set here. Check reports
// what it could not copy, so a failure does not stop the mirror.
func (s *session) copyDeadLetterSettings(ctx context.Context, groups []groupImport) {
	var due []string
	readAt := map[string]time.Time{}
	for i := range groups {
		g := &groups[i]
		if !g.share || g.local || len(g.offsets) == 0 || len(g.name) > groupconfig.MaxIDBytes || !utf8.ValidString(g.name) {
			continue
		}
		readAt[g.name] = s.lettersReadAt[g.name]
		if time.Since(readAt[g.name]) >= topicsInterval {
			due, readAt[g.name] = append(due, g.name), time.Now()
		}
	}
	s.lettersReadAt = readAt
	described, err := s.remote.settings(ctx, kmsg.ConfigResourceTypeGroupConfig, due)
	if len(s.missingLetterSettings(s.Policy(), described)) > 0 {
		err = s.commit(ctx, func() error {
			_, err := s.ChangePolicy(ctx, func(next *policy.Policy) error {
				maps.Copy(next.Groups, s.missingLetterSettings(next, described))
				return nil
			})
			return err
		})
	}
	if err != nil && ctx.Err() == nil {
		s.Logger.Warn().Err(err).Msg("the dead-letter settings of share groups could not be copied; retrying")
	}
}

// missingLetterSettings returns the complete new settings of each group that lacks one of the source's.
func (s *session) missingLetterSettings(p *policy.Policy, described map[string]kmsg.DescribeConfigsResponseResource) map[string]map[string]string {
	changed := map[string]map[string]string{}
	for group, resource := range described {
		var changes []topicconfig.Change
		for _, c := range resource.Configs {
			_, set := p.Groups[group][c.Name]
			own := c.Source == kmsg.ConfigSource(configdef.SourceDynamicGroup) && c.Value != nil
			if own && !set && (c.Name == groupconfig.DeadLetterTopic || c.Name == groupconfig.DeadLetterCopy) {
				changes = append(changes, topicconfig.Change{Name: c.Name, Operation: topicconfig.OperationSet, Value: c.Value})
			}
		}
		if len(changes) == 0 || p.Groups[group] == nil && len(p.Groups)+len(changed) >= groupconfig.MaxGroups {
			continue
		}
		if settings, err := groupconfig.Apply(s.Settings(), p.Groups[group], changes); err == nil {
			changed[group] = settings
		}
	}
	return changed
}
