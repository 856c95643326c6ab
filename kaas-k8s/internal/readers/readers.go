// Package readers stores the spec.readers of a KafkaTopic in the guard of its topic, such as
// "shop:audit,billing". A grant names the namespace that gave it, and is void under another owner.
package readers

import (
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Encode returns the value of assignment.Guard.Readers for a grant.
func Encode(owner string, readers []string) string {
	if len(readers) == 0 {
		return ""
	}
	return owner + ":" + strings.Join(slices.Sorted(slices.Values(readers)), ",")
}

// Of returns the namespaces that owner, the namespace that declares a topic now, has allowed to read it.
func Of(topic *assignment.Topic, owner string) []string {
	grantor, readers, _ := strings.Cut(topic.Guard.Readers, ":")
	if grantor != owner || !topic.HoldsName() {
		return nil
	}
	return strings.Split(readers, ",")
}
