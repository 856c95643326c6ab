package policy

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// delta is the difference between two policies. It is sent to brokers, and never stored.
type delta struct {
	Base assignment.Version `json:"base"`
	// Rest is the new policy without the collections below, which are the ones that grow large.
	Rest     content                     `json:"rest"`
	Users    mapDelta[Verifiers]         `json:"users,omitzero"`
	Groups   mapDelta[map[string]string] `json:"groups,omitzero"`
	Declared mapDelta[Declaration]       `json:"declared,omitzero"`
	Rules    listDelta[auth.Rule]        `json:"rules,omitzero"`
	Quotas   listDelta[auth.Quota]       `json:"quotas,omitzero"`
}

// EncodeDelta returns what a holder of base needs to compute p with ApplyDelta. Like the result of
// Encode, it holds secrets.
func (p *Policy) EncodeDelta(base *Policy) ([]byte, error) { return diff(base, p).encode() }

// ApplyDelta returns the policy that a result of EncodeDelta describes. It fails unless p has the
// version of that call's base. The result shares its unchanged entries with p.
func (p *Policy) ApplyDelta(data []byte) (*Policy, error) {
	var d delta
	if err := json.Unmarshal(data, &d); err != nil {
		return nil, fmt.Errorf("decode a change of users and ACLs: %w", err)
	}
	if err := d.Rest.checkFormat(); err != nil {
		return nil, err
	}
	if d.Base != p.Version {
		return nil, fmt.Errorf("a change of users and ACLs applies to version %v, not to %v", d.Base, p.Version)
	}
	next := d.Rest.Policy
	next.Users = d.Users.apply(p.Users)
	next.Groups = d.Groups.apply(p.Groups)
	next.Declared = d.Declared.apply(p.Declared)
	next.Rules = d.Rules.apply(p.Rules)
	next.Quotas = d.Quotas.apply(p.Quotas)
	return &next, nil
}

func diff(base, next *Policy) delta {
	sameRule := func(a, b *auth.Rule) bool { return *a == *b }
	sameEntity := func(a, b *auth.Quota) bool { return a.Entity == b.Entity }
	sameLimits := func(a, b *auth.Quota) bool { return sameMap(a.Limits, b.Limits) || maps.Equal(a.Limits, b.Limits) }
	return delta{
		Base: base.Version, Rest: restOf(next),
		Users:    diffMaps(base.Users, next.Users, sameVerifiers),
		Groups:   diffMaps(base.Groups, next.Groups, maps.Equal),
		Declared: diffMaps(base.Declared, next.Declared, func(a, b Declaration) bool { return reflect.DeepEqual(a, b) }),
		Rules:    diffLists(base.Rules, next.Rules, sameRule, func(_, _ *auth.Rule) bool { return true }),
		Quotas:   diffLists(base.Quotas, next.Quotas, sameEntity, sameLimits),
	}
}

// sameMap reports whether both are one map. Policies share what has not changed, so this saves most
// comparisons.
func sameMap[V any](a, b map[string]V) bool {
	return reflect.ValueOf(a).UnsafePointer() == reflect.ValueOf(b).UnsafePointer()
}

func sameVerifiers(a, b Verifiers) bool { return sameMap(a, b) || reflect.DeepEqual(a, b) }

func restOf(p *Policy) content {
	rest := *p
	rest.Users = nil
	rest.Groups = nil
	rest.Declared = nil
	rest.Rules = nil
	rest.Quotas = nil
	return content{formatVersion, *rest.Clone()} // so that nil and empty maps are equal
}

func (d delta) changes(base *Policy) bool {
	return !reflect.DeepEqual(d, delta{Base: base.Version, Rest: restOf(base)})
}

func (d delta) encode() ([]byte, error) {
	data, err := json.Marshal(d)
	if err != nil {
		return nil, fmt.Errorf("encode a change of users and ACLs: %w", err)
	}
	return data, nil
}

type mapDelta[V any] struct {
	Set     map[string]V `json:"set,omitempty"`
	Removed []string     `json:"removed,omitempty"`
}

func diffMaps[V any](base, next map[string]V, equal func(a, b V) bool) (d mapDelta[V]) {
	if sameMap(base, next) {
		return d
	}
	remaining := 0
	for key, value := range next {
		before, found := base[key]
		if found {
			remaining++
		}
		if found && equal(before, value) {
			continue
		}
		if d.Set == nil {
			d.Set = map[string]V{}
		}
		d.Set[key] = value
	}
	if remaining == len(base) {
		return d
	}
	for key := range base {
		if _, found := next[key]; !found {
			d.Removed = append(d.Removed, key)
		}
	}
	return d
}

func (d mapDelta[V]) apply(base map[string]V) map[string]V {
	switch {
	case len(d.Set)+len(d.Removed) == 0:
		return base
	case len(base) == len(d.Removed):
		return d.Set
	}
	next := cloneMap(base)
	for _, key := range d.Removed {
		delete(next, key)
	}
	maps.Copy(next, d.Set)
	return next
}

// listDelta can describe any change. It is small if the remaining elements keep their order, and
// new ones come last.
type listDelta[V any] struct {
	Replaced map[int]*V `json:"replaced,omitempty"` // by index in the base; nil removes the element
	Appended []V        `json:"appended,omitempty"`
}

func diffLists[V any](base, next []V, sameKey, equal func(a, b *V) bool) (d listDelta[V]) {
	if len(base) > 0 && len(base) == len(next) && &base[0] == &next[0] {
		return d
	}
	replaced := map[int]*V{}
	for i := range base {
		if len(next) == 0 || !sameKey(&base[i], &next[0]) {
			replaced[i] = nil
			continue
		}
		if !equal(&base[i], &next[0]) {
			replaced[i] = &next[0]
		}
		next = next[1:]
	}
	if len(replaced)+len(next) == 0 {
		return d
	}
	return listDelta[V]{Replaced: replaced, Appended: next}
}

func (d listDelta[V]) apply(base []V) []V {
	if len(d.Replaced)+len(d.Appended) == 0 {
		return base
	}
	next := make([]V, 0, len(base)+len(d.Appended))
	from := 0
	for _, i := range slices.Sorted(maps.Keys(d.Replaced)) {
		if i < 0 || i >= len(base) { // the difference comes from the network
			continue
		}
		next = append(next, base[from:i]...)
		from = i + 1
		if value := d.Replaced[i]; value != nil {
			next = append(next, *value)
		}
	}
	next = append(next, base[from:]...)
	if len(next) == 0 {
		return d.Appended // nil if it is empty, as after Decode
	}
	return append(next, d.Appended...)
}
