package mirror

import (
	"cmp"
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// matcher returns the test for a pattern that checkPattern has accepted.
func matcher(pattern string) func(name string) bool {
	compiled, err := adminapi.CompilePattern(pattern)
	return func(name string) bool { return err == nil && compiled.MatchString(name) }
}

// selector returns the test for the topics of some promotions.
func selector(d policy.Mirror, promotions ...[]string) func(topic string) bool {
	topics, excluded := setOf(promotions...), matcher(d.Excluded.Topics)
	return func(topic string) bool { return has(topics, topic) || isAll(topics) && !excluded(topic) }
}

func (m *mirror) checkExclusion(topics []string, e policy.MirrorExclusion) error {
	err := cmp.Or(checkPattern(adminapi.KeyPromoteExcludeTopics, e.Topics), checkPattern(adminapi.KeyPromoteExcludeGroups, e.Groups))
	switch names := namesOf(m.rows()); {
	case err != nil || e.Topics == "":
		return err
	case !isAll(topics):
		return refuse("only a promotion of all topics can exclude topics")
	case len(filter(names, matcher(e.Topics))) == len(names):
		return refuseForNow(fmt.Errorf("the exclusion leaves no topic of mirror %s to promote", m.name))
	}
	return nil
}

// exclude stores the exclusions of a promotion that is about to start. One of named topics keeps
// those of the promotions under way, unless it excludes groups itself.
func (m *mirror) exclude(ctx context.Context, topics []string, e policy.MirrorExclusion) error {
	d := m.definition()
	if !isAll(topics) {
		e.Topics = d.Excluded.Topics
		if len(d.Promotions) > 0 {
			e.Groups = cmp.Or(e.Groups, d.Excluded.Groups)
		}
	}
	if e == d.Excluded {
		return nil
	}
	return m.edit(ctx, func(d *policy.Mirror) { d.Excluded = e })
}
