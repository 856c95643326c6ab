package users

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// ParseGrant reads what a principal shall be allowed, written as OPERATION[,OPERATION...] TYPE
// NAME: "read,write topic orders-*". A star ends the beginning of names, or stands alone for all of
// them. The cluster has no name.
func ParseGrant(principal, text string) ([]auth.Rule, error) {
	words := strings.Fields(text)
	if len(words) < 2 || len(words) > 3 {
		return nil, fmt.Errorf(`%q: want OPERATIONS TYPE NAME, such as "read,write topic orders-*"`, text)
	}
	rule := auth.Rule{Principal: principal, Host: auth.Wildcard, Pattern: auth.Literal, Permission: auth.Allow}
	if err := rule.Resource.UnmarshalText(plain(words[1])); err != nil || rule.Resource == auth.AnyResource {
		return nil, fmt.Errorf("%q: %q is no type: want topic, group, transactional-id or cluster", text, words[1])
	}
	switch {
	case rule.Resource == auth.Cluster && len(words) == 2:
		rule.Name = auth.ClusterName
	case rule.Resource == auth.Cluster:
		return nil, fmt.Errorf("%q: the cluster has no name; leave %q out", text, words[2])
	case len(words) == 2:
		return nil, fmt.Errorf("%q: which %s? Write its name, or * for all", text, words[1])
	default:
		rule.Name, rule.Pattern = pattern(words[2])
	}
	var rules []auth.Rule
	for _, word := range strings.Split(words[0], ",") {
		if err := rule.Operation.UnmarshalText(plain(word)); err != nil || rule.Operation == auth.AnyOperation {
			return nil, fmt.Errorf("%q: %q is no operation: want read, write, create, delete, alter, describe, describe-configs, alter-configs, "+
				"idempotent-write, cluster-action or all", text, word)
		}
		rules = append(rules, rule)
	}
	return rules, nil
}

// plain is a word as package auth reads it.
func plain(word string) []byte { return []byte(strings.ReplaceAll(word, "-", "_")) }

func pattern(name string) (string, auth.PatternType) {
	if beginning, is := strings.CutSuffix(name, auth.Wildcard); is && beginning != "" {
		return beginning, auth.Prefixed
	}
	return name, auth.Literal
}

// Text is a rule as people read it: "allow read topic orders-*". What is allowed reads as
// ParseGrant takes it, unless the name has a star of its own.
func Text(r auth.Rule) string {
	text := word(r.Permission) + " " + word(r.Operation) + " " + word(r.Resource)
	if r.Resource != auth.Cluster {
		text += " " + patternText(r)
	}
	if r.Host != auth.Wildcard {
		text += " from " + r.Host
	}
	return text
}

// patternText spells the pattern type out where a star in the name would pass for a wildcard.
func patternText(r auth.Rule) string {
	switch {
	case r.Pattern == auth.Literal && r.Name == auth.Wildcard:
		return r.Name
	case strings.Contains(r.Name, auth.Wildcard):
		return fmt.Sprintf("%q (%s)", r.Name, word(r.Pattern))
	case r.Pattern == auth.Prefixed:
		return r.Name + auth.Wildcard
	}
	return r.Name
}

// Warnings are those of the rules, each once.
func Warnings(rules []auth.Rule) []string {
	var all []string
	for _, rule := range rules {
		if warning := rule.Warning(); warning != "" {
			all = append(all, warning)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func word(value fmt.Stringer) string {
	return strings.ToLower(strings.ReplaceAll(value.String(), "_", "-"))
}
