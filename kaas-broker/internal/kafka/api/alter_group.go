package api

import (
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// alterGroup changes a group's settings in a policy.
func (h *Handlers) alterGroup(next *policy.Policy, a *alteration) (changed bool, err error) {
	id := a.resource.name
	settings, err := groupconfig.Apply(h.values(), a.before(next.Groups[id]), a.changes)
	if err != nil {
		return false, invalidConfig(err)
	}
	if storesMore(next.Groups[id], settings) {
		if err := admitGroupSettings(next, id); err != nil {
			return false, err
		}
	}
	return replaced(next.Groups, id, settings), nil
}

// storesMore is false for a change that only deletes.
func storesMore(current, next map[string]string) bool {
	for name, text := range next {
		if current[name] != text {
			return true
		}
	}
	return false
}

func admitGroupSettings(next *policy.Policy, id string) error {
	switch {
	case !utf8.ValidString(id): // JSON would store another id
		return refuse(kerr.InvalidRequest, "the group id is not valid UTF-8")
	case len(id) > groupconfig.MaxIDBytes:
		return refuse(kerr.PolicyViolation, "a group with settings has an id of at most %d bytes, this one has %d", groupconfig.MaxIDBytes, len(id))
	case next.Groups[id] == nil && len(next.Groups) >= groupconfig.MaxGroups:
		return refuse(kerr.PolicyViolation, "%d groups have settings already: delete those of an unused group first", len(next.Groups))
	}
	return nil
}
