package mirror

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// limit is one value of a quota.
type limit struct {
	limitName

	value float64
}

type limitName struct {
	entity auth.Entity
	key    string
}

func (l limit) String() string { return entityText(l.entity) + " " + l.setting() }

func (l limit) setting() string { return l.key + "=" + strconv.FormatFloat(l.value, 'f', -1, 64) }

func entityText(e auth.Entity) string { return strings.Join(entityParts(e), " ") }

func entityParts(e auth.Entity) (parts []string) {
	for _, part := range [][2]string{{"user", e.User}, {"client-id", e.ClientID}, {"ip", e.IP}} {
		if kind, name := part[0], part[1]; name != "" {
			parts = append(parts, kind+"="+name)
		}
	}
	return parts
}

func limitsOf(quotas []auth.Quota) (limits []limit) {
	for _, q := range quotas {
		for _, key := range slices.Sorted(maps.Keys(q.Limits)) {
			limits = append(limits, limit{limitName{q.Entity, key}, q.Limits[key]})
		}
	}
	return limits
}

// quotasOf is the inverse of limitsOf.
func quotasOf(limits []limit) (quotas []auth.Quota) {
	byEntity := map[auth.Entity]map[string]float64{}
	for _, l := range limits {
		if byEntity[l.entity] == nil {
			byEntity[l.entity] = map[string]float64{}
			quotas = append(quotas, auth.Quota{Entity: l.entity, Limits: byEntity[l.entity]})
		}
		byEntity[l.entity][l.key] = l.value
	}
	return quotas
}

func aclText(r auth.Rule) string {
	text := fmt.Sprintf("%.300s %s %s %s %s %.300s", r.Principal, r.Permission, r.Operation, r.Resource, r.Pattern, r.Name)
	if r.Host != auth.Wildcard {
		text += fmt.Sprintf(" from %.300s", r.Host)
	}
	return text
}

func aclTexts(rules []auth.Rule) []string {
	texts := make([]string, len(rules))
	for i, r := range rules {
		texts[i] = aclText(r)
	}
	return texts
}

// aclDigest and limitDigest are stored in policy.MirrorAccess, so their results must never change.
func aclDigest(r auth.Rule) string {
	return digestOf("%d %q %d %q %q %d %d", r.Resource, r.Name, r.Pattern, r.Principal, r.Host, r.Operation, r.Permission)
}

func limitDigest(l limit) string {
	return digestOf("%q %q %q %q %b", l.entity.User, l.entity.ClientID, l.entity.IP, l.key, l.value)
}

func digestOf(format string, fields ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, format, fields...))
	return base64.RawStdEncoding.EncodeToString(sum[:15])
}

// lacking returns the elements of others that list does not have, once each.
func lacking[T comparable](list, others []T) (lacked []T) {
	seen := make(map[T]bool, len(list))
	for _, element := range list {
		seen[element] = true
	}
	for _, element := range others {
		if !seen[element] {
			seen[element] = true
			lacked = append(lacked, element)
		}
	}
	return lacked
}
