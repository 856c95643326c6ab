package auth

import (
	"net/netip"
	"slices"
	"sort"
	"strings"
)

// grantee is the principal of an ACL: a user, a group, or all users.
type grantee struct {
	super  bool
	scopes [User + 1]*scope // by type of resource
}

// scope returns what the rules give on resources of a type; nil for nothing.
func (g *grantee) scope(t ResourceType) *scope {
	if g == nil || int(uint8(t)) >= len(g.scopes) {
		return nil
	}
	return g.scopes[t]
}

// own is scope, made when there is none yet. The type must be one that rules have.
func (g *grantee) own(t ResourceType) *scope {
	if g.scopes[t] == nil {
		g.scopes[t] = &scope{}
	}
	return g.scopes[t]
}

// scope is what rules give one grantee on resources of one type.
type scope struct {
	anywhere names
	// networks are for clients of some addresses only; a single one is a network, too. The zero
	// prefix has all that they deny: it is for clients whose address is unknown.
	networks map[netip.Prefix]*names
	lengths  []int // of the networks' prefixes, each once
}

// appendTo adds the names that count for a client.
func (s *scope) appendTo(all []*names, client netip.Addr) []*names {
	if s == nil {
		return all
	}
	all = append(all, &s.anywhere)
	if !client.IsValid() {
		if denied := s.networks[netip.Prefix{}]; denied != nil {
			all = append(all, denied)
		}
		return all
	}
	for _, length := range s.lengths {
		if length > client.BitLen() {
			continue
		}
		network, _ := client.Prefix(length)
		if found := s.networks[network]; found != nil {
			all = append(all, found)
		}
	}
	return all
}

// add takes one rule. The prefixed ones of a scope come in the order of their names.
func (s *scope) add(r *Rule, more access) {
	if r.Host == Wildcard {
		s.anywhere.add(r, more)
		return
	}
	network, valid := networkOf(r.Host)
	if !valid {
		return
	}
	s.network(network).add(r, more)
	if !slices.Contains(s.lengths, network.Bits()) {
		s.lengths = append(s.lengths, network.Bits())
	}
	if more.denied != 0 {
		s.network(netip.Prefix{}).add(r, more)
	}
}

func (s *scope) network(n netip.Prefix) *names {
	if s.networks == nil {
		s.networks = map[netip.Prefix]*names{}
	}
	if s.networks[n] == nil {
		s.networks[n] = &names{}
	}
	return s.networks[n]
}

// networkOf reads the host of a rule. One that is neither an address nor a network, such as a DNS
// name, matches no client, as in Kafka.
func networkOf(host string) (n netip.Prefix, valid bool) {
	if address, err := netip.ParseAddr(host); err == nil {
		address = address.Unmap()
		return netip.PrefixFrom(address, address.BitLen()), true
	}
	n, err := netip.ParsePrefix(host)
	if mapped := n.Bits() - 96; n.Addr().Is4In6() && mapped >= 0 {
		n = netip.PrefixFrom(n.Addr().Unmap(), mapped) // clients are compared without that notation
	}
	return n.Masked(), err == nil
}

// names are what rules say about resources by their names.
type names struct {
	all      access // by the wildcard
	literal  map[string]access
	prefixes []prefix // in order
	some     access   // of all of these together
}

// prefix is a name that stands for all that begin with it.
type prefix struct {
	name   string
	access       // those of all prefixes of the name, too
	parent int32 // the longest of these; -1: there is none
}

// add takes one rule. The prefixed ones come in the order of their names.
func (n *names) add(r *Rule, more access) {
	n.some.add(more)
	switch {
	case r.Pattern == Prefixed:
		n.addPrefix(r.Name, more)
	case r.Name == Wildcard:
		n.all.add(more)
	default:
		if n.literal == nil {
			n.literal = map[string]access{}
		}
		sum := n.literal[r.Name]
		sum.add(more)
		n.literal[r.Name] = sum
	}
}

func (n *names) addPrefix(name string, more access) {
	last := int32(len(n.prefixes)) - 1
	if last >= 0 && n.prefixes[last].name == name {
		n.prefixes[last].add(more)
		return
	}
	// In this order, what a name begins with is the one before it, or among those that the one
	// before it begins with.
	for last >= 0 && !strings.HasPrefix(name, n.prefixes[last].name) {
		last = n.prefixes[last].parent
	}
	if last >= 0 {
		more.add(n.prefixes[last].access)
	}
	n.prefixes = append(n.prefixes, prefix{name: name, access: more, parent: last})
}

// access holds the permissions that ACLs give on one resource.
func (n *names) access(name string) access {
	found := n.all
	found.add(n.literal[name])
	found.add(n.prefixAccess(name))
	return found
}

// prefixAccess finds the longest prefix of the name, which includes the permissions of the shorter
// ones.
func (n *names) prefixAccess(name string) access {
	if len(n.prefixes) == 0 {
		return access{}
	}
	at := sort.Search(len(n.prefixes), func(i int) bool { return n.prefixes[i].name > name }) - 1
	if at < 0 {
		return access{}
	}
	shared := sharedLength(n.prefixes[at].name, name)
	for at >= 0 && len(n.prefixes[at].name) > shared {
		at = int(n.prefixes[at].parent)
	}
	if at < 0 {
		return access{}
	}
	return n.prefixes[at].access
}

// sharedLength is how long the beginning is that two names have in common.
func sharedLength(a, b string) int {
	length := min(len(a), len(b))
	for i := range length {
		if a[i] != b[i] {
			return i
		}
	}
	return length
}
