package access

import (
	"maps"
	"slices"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// WarnOfIgnored returns a follower of policies that logs each of this broker's dynamic settings that
// has no effect, when it first appears and when its value changes. Values may be secrets, so it logs
// only names.
func (s *Settings) WarnOfIgnored(log zerolog.Logger) func(*policy.Policy) {
	var previous map[string]string
	return func(p *policy.Policy) {
		current := map[string]string{}
		maps.Copy(current, p.Settings[policy.AllBrokers])
		maps.Copy(current, p.Settings[s.node])
		for _, name := range slices.Sorted(maps.Keys(current)) {
			if before, seen := previous[name]; (!seen || before != current[name]) && s.ignores(name, current[name]) {
				log.Warn().Str("setting", name).Msg("a dynamic broker setting has no effect in kaas")
			}
		}
		previous = current
	}
}

func (s *Settings) ignores(name, text string) bool {
	if key, known := config.FindRunning(name); !known || !key.Served {
		return true
	}
	// A served key whose dynamic value is accepted but cannot apply is described without a type.
	described := s.started.Under(map[string]string{name: text}, nil).Describe([]string{name})
	return len(described) > 0 && described[0].Type == configdef.TypeUnknown
}
