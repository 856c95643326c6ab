package protection

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

const keyAudience = "sasl.oauthbearer.expected.audience"

// principalKeys returns the settings that decide whom a listener admits, under which principal, and for
// how long. Without one of them, a client could be admitted, or get the ACLs of another principal.
func principalKeys(l config.Listener) []string {
	switch {
	case l.SASL != nil && slices.Contains(l.SASL.Mechanisms, config.MechanismOAuth):
		return []string{
			"connections.max.reauth.ms", keyAudience, "sasl.oauthbearer.sub.claim.name", "sasl.oauthbearer.scope.claim.name",
			"kaas.sasl.oauthbearer.principal.prefixes", "kaas.sasl.oauthbearer.fallback.claim.name",
			"kaas.sasl.oauthbearer.fallback.prefix", "kaas.sasl.oauthbearer.jwks.ca.files",
		}
	case l.SASL != nil:
		return []string{"connections.max.reauth.ms"}
	case authenticates(l):
		return []string{"ssl.principal.mapping.rules", "kaas.ssl.client.ca.file"}
	}
	return nil
}

// settingOf returns the value that is set for a listener, under its most specific name.
func settingOf(values config.Values, l config.Listener, key string) (text string, set bool) {
	own := "listener.name." + strings.ToLower(l.Name) + "."
	for _, name := range []string{own + "oauthbearer." + key, own + key, key} {
		if values.Set(name) {
			value, _ := values.Lookup(name)
			return value.Text(), true
		}
	}
	return "", false
}

// isStated reports whether the settings say what a key is for a listener, even if that is its default.
func isStated(values config.Values, l config.Listener, key string) bool {
	keys := []string{key}
	if key == keyAudience {
		keys = append(keys, "kaas.sasl.oauthbearer.any.audience", "sasl.oauthbearer.allow.unverified.audience")
	}
	return slices.ContainsFunc(keys, func(key string) bool {
		_, set := settingOf(values, l, key)
		return set
	})
}

// principalSettings returns the principalKeys that differ from their defaults on exposed listeners.
func principalSettings(c *config.Config) (all []policy.ListenerKey) {
	for _, l := range c.Listeners {
		for _, key := range principalKeys(l) {
			text, set := settingOf(c.Values, l, key)
			byDefault, _ := config.Values{}.Lookup(key)
			if l.Exposed() && set && text != "" && text != byDefault.Text() {
				all = append(all, policy.ListenerKey{Listener: strings.ToUpper(l.Name), Key: key})
			}
		}
	}
	return all
}

// lackOfPrincipals names a stored setting that has vanished from its listener, and is empty if none has.
func lackOfPrincipals(stored []policy.ListenerKey, c *config.Config) string {
	for _, l := range c.Listeners {
		for _, key := range principalKeys(l) {
			had := slices.Contains(stored, policy.ListenerKey{Listener: strings.ToUpper(l.Name), Key: key})
			if had && l.Exposed() && !isStated(c.Values, l, key) {
				return fmt.Sprintf("the listener %s has lost %s, so its clients would be authenticated differently", l.Name, key)
			}
		}
	}
	return ""
}

// updatePrincipals drops a stored setting that an admitted broker lacks: it has given that up explicitly.
func updatePrincipals(stored []policy.ListenerKey, c *config.Config, others []policy.Protections) (next []policy.ListenerKey) {
	if !isExposed(c) {
		return stored
	}
	for _, setting := range principalSettings(c) {
		lacks := func(other policy.Protections) bool { return !slices.Contains(other.Principals, setting) }
		if slices.Contains(stored, setting) || !slices.ContainsFunc(others, lacks) {
			next = append(next, setting)
		}
	}
	return next
}
