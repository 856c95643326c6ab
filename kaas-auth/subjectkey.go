package auth

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// SubjectKey returns a key under which decisions about resources of one type can be shared: these
// rules decide alike for all subjects with the same key. It is the principal, followed by those of
// the subject's groups and networks that the rules name.
func (r *Rules) SubjectKey(s *Subject, t ResourceType) string {
	client := s.Addr.Unmap()
	parts := r.grantees[s.Principal].scope(t).appendNetworks(nil, client)
	parts = r.anyPrincipal.scope(t).appendNetworks(parts, client)
	for _, group := range s.Groups {
		if g := r.grantees[group]; g != nil && (g.super || g.scope(t) != nil) {
			parts = g.scope(t).appendNetworks(append(parts, strconv.Quote(group)), client)
		}
	}
	if len(parts) == 0 && !strings.HasPrefix(s.Principal, `"`) {
		return s.Principal
	}
	slices.Sort(parts)
	return strconv.Quote(s.Principal) + " " + strings.Join(slices.Compact(parts), " ")
}

// appendNetworks adds the networks whose rules count for a client.
func (s *scope) appendNetworks(all []string, client netip.Addr) []string {
	if s == nil {
		return all
	}
	for _, length := range s.lengths {
		// An unknown address gives the zero prefix, as in appendTo.
		if network, err := client.Prefix(length); err == nil && s.networks[network] != nil {
			all = append(all, network.String())
		}
	}
	return all
}
