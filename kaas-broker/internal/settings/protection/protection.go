package protection

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// Method returns another broker's result of Of.
const Method peercall.Method[peercall.None, policy.Protections] = "/kaas.status.v1/protections"

// ErrMissing means that a broker's settings lack a protection of its cluster.
var ErrMissing = errors.New("the settings lack protections of this cluster")

const removeKey = "kaas.remove.protections"

// The values of removeKey.
const (
	tls            = "tls"
	authentication = "authentication"
	acls           = "acls"
)

// Of returns the protections that a broker's settings give. Listeners on loopback count only if
// there are no others.
func Of(c *config.Config) policy.Protections {
	listeners := c.Listeners
	if isExposed(c) {
		listeners = slices.DeleteFunc(slices.Clone(listeners), func(l config.Listener) bool { return !l.Exposed() })
	}
	return policy.Protections{
		ACLs:           c.Authorization.Enabled,
		TLS:            byListener(listeners, func(l config.Listener) bool { return l.TLS != nil }),
		Authentication: byListener(listeners, authenticates),
		Principals:     principalSettings(c),
		Retention:      updateRetention(nil, c.Values),
	}
}

func isExposed(c *config.Config) bool {
	return slices.ContainsFunc(c.Listeners, config.Listener.Exposed)
}

func authenticates(l config.Listener) bool {
	return l.SASL != nil || l.TLS != nil && l.TLS.ClientAuth == config.ClientAuthRequired
}

func byListener(listeners []config.Listener, isProtected func(config.Listener) bool) map[string]bool {
	if !slices.ContainsFunc(listeners, isProtected) {
		return nil
	}
	all := make(map[string]bool, len(listeners))
	for _, l := range listeners {
		all[strings.ToUpper(l.Name)] = isProtected(l)
	}
	return all
}

// Admit decides whether a broker may start on a cluster with these stored protections. It returns
// the configuration to run with, which has the retention that c omits, and the warnings for the
// status. The error wraps ErrMissing.
func Admit(c *config.Config, stored policy.Protections) (*config.Config, []declare.Problem, error) {
	own := Of(c)
	if isExposed(c) {
		if err := checkAccess(stored, own, c); err != nil {
			return nil, nil, err
		}
	}
	kept := keptRetention(stored.Retention, c.Values)
	return c.WithRetention(kept), append(retentionWarnings(kept), removalWarnings(own, c.RemoveProtections)...), nil
}

func checkAccess(stored, own policy.Protections, c *config.Config) error {
	removed := c.RemoveProtections
	var names, lacks []string
	note := func(name, lack string) {
		if lack != "" && !slices.Contains(removed, name) {
			names = append(names, name)
			lacks = append(lacks, lack)
		}
	}
	note(tls, lackOf("TLS", stored.TLS, own.TLS))
	note(authentication, cmp.Or(lackOf("authentication", stored.Authentication, own.Authentication), lackOfPrincipals(stored.Principals, c)))
	if stored.ACLs && !own.ACLs {
		note(acls, "ACLs are not enforced")
	}
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s. Nothing was changed. Start the broker with the cluster's settings or Helm values. "+
		"To remove these protections on purpose, set %s=%s (with Helm, in broker.config)",
		ErrMissing, strings.Join(lacks, "; "), removeKey, strings.Join(append(names, removed...), ","))
}

// lackOf says where listeners have lost a protection, and is empty if they have not. A new listener
// may lack it only if one of the former listeners did.
func lackOf(what string, before, now map[string]bool) string {
	if len(before) == 0 {
		return ""
	}
	if len(now) == 0 {
		return "no listener has " + what
	}
	hadOpen := slices.Contains(slices.Collect(maps.Values(before)), false)
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if !now[name] && (before[name] || !hadOpen) {
			return fmt.Sprintf("the listener %s has no %s", name, what)
		}
	}
	return ""
}

func isWeaker(before, now map[string]bool) bool { return lackOf("", before, now) != "" }

// removalWarnings names the values of removeKey that would let a protection in force vanish.
func removalWarnings(own policy.Protections, removed []string) (all []declare.Problem) {
	inForce := map[string]bool{tls: own.TLS != nil, authentication: own.Authentication != nil, acls: own.ACLs}
	for _, name := range removed {
		if inForce[name] {
			all = append(all, declare.Problem{Kind: declare.OtherProblem, Warning: true, Message: fmt.Sprintf(
				"%s names %s, so a missing setting could remove that protection: take the name out once all brokers have restarted", removeKey, name)})
		}
	}
	return all
}

// Update returns the record that an active controller with the configuration c should store. others
// are the protections of the other live brokers.
func Update(stored policy.Protections, c *config.Config, others []policy.Protections) policy.Protections {
	own := Of(c)
	listeners := func(name string, of func(policy.Protections) map[string]bool) map[string]bool {
		switch {
		case isWeaker(of(stored), of(own)) && slices.Contains(c.RemoveProtections, name):
			return of(own)
		case isWeaker(of(stored), of(own)), of(stored) != nil && !isExposed(c):
			return of(stored)
		case slices.ContainsFunc(others, func(other policy.Protections) bool { return isWeaker(of(own), of(other)) }):
			return of(stored)
		}
		return of(own)
	}
	next := policy.Protections{
		ACLs:           stored.ACLs,
		TLS:            listeners(tls, func(p policy.Protections) map[string]bool { return p.TLS }),
		Authentication: listeners(authentication, func(p policy.Protections) map[string]bool { return p.Authentication }),
		Principals:     updatePrincipals(stored.Principals, c, others),
		Retention:      updateRetention(stored.Retention, c.Values),
	}
	switch {
	case !own.ACLs && slices.Contains(c.RemoveProtections, acls):
		next.ACLs = false
	case own.ACLs && !slices.ContainsFunc(others, func(other policy.Protections) bool { return !other.ACLs }):
		next.ACLs = true
	}
	return next
}
