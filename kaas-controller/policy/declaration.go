package policy

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// ErrDeclaredTwice refuses a declaration for a principal that another object declares.
var ErrDeclaredTwice = errors.New("two objects declare one principal")

// Declaration is the last applied state of an object outside of the cluster that declares a
// principal, such as a KafkaUser of Kubernetes. The policy may differ from it, because
// administrators also change the policy through Kafka's API.
type Declaration struct {
	// UID distinguishes the object from earlier and later ones of the same name.
	UID       string      `json:"uid"`
	Principal string      `json:"principal"` // such as User:ada
	Rules     []auth.Rule `json:"rules,omitempty"`
	// Limits are the quotas of the user that Principal names.
	Limits map[string]float64 `json:"limits,omitempty"`
	// Spec is the object's original spec, from which the object can be recreated.
	Spec json.RawMessage `json:"spec,omitempty"`
	// PasswordRevision names the credential that the object gave last. Empty: it has given none.
	PasswordRevision string `json:"passwordRevision,omitempty"`
}

// Declare applies the declaration of the named object. The first declaration replaces the
// principal's rules and quotas. A later one applies only its differences from the previous one. The
// password stays, unless the principal changes. The only error is ErrDeclaredTwice, which changes
// nothing.
func (p *Policy) Declare(name string, d Declaration) error {
	for other, its := range p.Declared {
		if other != name && its.Principal == d.Principal {
			return fmt.Errorf("%w: %s is declared by %s, too; delete one of the two", ErrDeclaredTwice, d.Principal, other)
		}
	}
	former, known := p.Declared[name]
	if known && former.Principal != d.Principal {
		p.Undeclare(name)
		known = false
	}
	if !known {
		former = p.present(d.Principal)
	}
	p.exchange(former, d)
	d.PasswordRevision = former.PasswordRevision
	if p.Declared == nil {
		p.Declared = make(map[string]Declaration)
	}
	p.Declared[name] = d
	return nil
}

// Undeclare removes what the named object has declared. Rules and quotas that administrators have
// added stay. So do the DENY rules of a user: it may have a certificate, a token or another password
// that remains valid, and removing it must not widen its access.
func (p *Policy) Undeclare(name string) {
	former, known := p.Declared[name]
	if !known {
		return
	}
	kept := Declaration{Principal: former.Principal}
	if userOf(former.Principal).User != "" {
		kept.Rules = slices.DeleteFunc(slices.Clone(former.Rules), func(r auth.Rule) bool { return r.Permission != auth.Deny })
	}
	p.exchange(former, kept)
	p.UndeclarePassword(name)
	delete(p.Declared, name)
}

// present returns a principal's current rules and quotas in the form of a declaration.
func (p *Policy) present(principal string) Declaration {
	d := Declaration{Principal: principal}
	for _, rule := range p.Rules {
		if rule.Principal == principal {
			d.Rules = append(d.Rules, rule)
		}
	}
	if at := p.quotaOf(principal); at >= 0 {
		d.Limits = p.Quotas[at].Limits
	}
	return d
}

// exchange applies the differences between two declarations for one principal.
func (p *Policy) exchange(former, next Declaration) {
	before, after := setOf(former.Rules), setOf(next.Rules)
	p.Rules = slices.DeleteFunc(p.Rules, func(r auth.Rule) bool { return before[r] && !after[r] })
	missing := after
	for _, rule := range p.Rules {
		delete(missing, rule)
	}
	for _, rule := range next.Rules {
		if !before[rule] && missing[rule] {
			p.Rules = append(p.Rules, rule)
			delete(missing, rule)
		}
	}
	p.exchangeLimits(next.Principal, former.Limits, next.Limits)
}

func setOf(rules []auth.Rule) map[auth.Rule]bool {
	set := make(map[auth.Rule]bool, len(rules))
	for _, rule := range rules {
		set[rule] = true
	}
	return set
}

func (p *Policy) exchangeLimits(principal string, former, next map[string]float64) {
	if maps.Equal(former, next) {
		return
	}
	at := p.quotaOf(principal)
	if at < 0 {
		at = len(p.Quotas)
		p.Quotas = append(p.Quotas, auth.Quota{Entity: userOf(principal)})
	}
	limits := make(map[string]float64) // a copy, because earlier versions share the old map
	maps.Copy(limits, p.Quotas[at].Limits)
	for key := range former {
		if _, stays := next[key]; !stays {
			delete(limits, key)
		}
	}
	for key, value := range next {
		if before, known := former[key]; !known || before != value {
			limits[key] = value
		}
	}
	p.Quotas[at].Limits = limits
	if len(limits) == 0 {
		p.Quotas = slices.Delete(p.Quotas, at, at+1)
	}
}

// quotaOf finds the quota of the user that a principal names; -1: there is none.
func (p *Policy) quotaOf(principal string) int {
	user := userOf(principal)
	if user == (auth.Entity{}) {
		return -1
	}
	return slices.IndexFunc(p.Quotas, func(q auth.Quota) bool { return q.Entity == user })
}

// userOf is zero for principals that have no quotas of their own: groups and the wildcard
// principal.
func userOf(principal string) auth.Entity {
	name, isUser := strings.CutPrefix(principal, "User:")
	if !isUser || principal == auth.WildcardPrincipal || name == auth.Default {
		return auth.Entity{}
	}
	return auth.Entity{User: name}
}
