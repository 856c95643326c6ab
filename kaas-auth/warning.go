package auth

import (
	"fmt"
	"strings"
)

// Warning says why a valid rule probably does not match what its author meant; it is empty for most.
// Names are no patterns: only the literal name "*" is a wildcard. An empty principal is not checked.
func (r Rule) Warning() string {
	if warning := principalWarning(r.Principal); warning != "" {
		return warning
	}
	if r.Resource == Cluster || r.Pattern == Literal && r.Name == Wildcard {
		return ""
	}
	subject, verb := fmt.Sprintf("the literal name %q", r.Name), "allows"
	if r.Pattern == Prefixed {
		subject = fmt.Sprintf("the prefix %q", r.Name)
	}
	if r.Permission == Deny {
		verb = "denies"
	}
	effect := "matches only names that contain the star itself"
	if r.Resource == Topic {
		effect = "matches no topic, so the ACL " + verb + " nothing"
	}
	prefix, rest, starred := strings.Cut(r.Name, Wildcard)
	switch {
	case starred && prefix != "" && rest == "":
		return fmt.Sprintf("%s %s: for all names that begin with %q, use the pattern type prefix without the star", subject, effect, prefix)
	case starred:
		return fmt.Sprintf("%s %s: a star is a wildcard only as a whole literal name", subject, effect)
	case r.Resource == Topic && strings.ContainsFunc(r.Name, illegalInTopic):
		return fmt.Sprintf("%s %s: topic names have only ASCII letters, digits, '.', '_' and '-'", subject, effect)
	}
	return ""
}

// principalWarning knows the two types that authentication gives.
func principalWarning(principal string) string {
	kind, name, _ := strings.Cut(principal, ":")
	meant := "User:" + principal
	for _, known := range []string{"User", "Group"} {
		switch {
		case principal == "", principal == WildcardPrincipal, kind == known && !strings.HasSuffix(name, Wildcard):
			return ""
		case kind == known:
			return fmt.Sprintf("the principal %q matches only a name that ends in a star: only %s is a wildcard", principal, WildcardPrincipal)
		case strings.EqualFold(kind, known):
			meant = known + ":" + name
		}
	}
	return fmt.Sprintf("the principal %q matches no user, because its type %q is neither User nor Group: write %s", principal, kind, meant)
}

func illegalInTopic(c rune) bool {
	return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-", c)
}
