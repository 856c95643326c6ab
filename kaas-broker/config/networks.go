package config

import (
	"net/netip"
	"slices"
	"strings"
)

// Networks is a set of IP addresses. The zero value is empty.
type Networks struct {
	prefixes []netip.Prefix
	routable bool // also all unicast addresses but loopback and link-local ones
}

// Contains reports whether an address is in the set. An IPv4-mapped address counts as IPv4. The
// unspecified address is in no set, because it is another name for loopback.
func (n Networks) Contains(address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	if address.IsUnspecified() {
		return false
	}
	return n.routable && address.IsGlobalUnicast() ||
		slices.ContainsFunc(n.prefixes, func(p netip.Prefix) bool { return p.Contains(address) })
}

// mirrorNetworks has a default with which anonymous clients cannot make the broker connect to
// anything that they could not reach themselves.
func (b *builder) mirrorNetworks(c *Config) Networks {
	switch {
	case b.values.Set(keyMirrorNetworks):
		return b.networks(keyMirrorNetworks)
	case slices.ContainsFunc(c.Listeners, Listener.Exposed):
		return Networks{routable: c.Authorization.Enabled}
	default:
		return Networks{prefixes: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}}
	}
}

func (b *builder) networks(key string) (n Networks) {
	if b.text(key) == "none" {
		return n
	}
	for _, text := range b.values.value(key).List() {
		prefix, err := netip.ParsePrefix(text)
		if address, invalid := netip.ParseAddr(text); invalid == nil && address.Zone() == "" {
			prefix, err = address.Prefix(address.BitLen())
		}
		if err != nil || prefix.Addr().Is4In6() {
			b.rejectValue(key, text, "Value must be none, or IP addresses and networks such as 10.0.0.0/8 and fd00::/8, separated by commas")
		}
		n.prefixes = append(n.prefixes, prefix)
	}
	return n
}

// Exposed reports whether the listener binds more than loopback.
func (l Listener) Exposed() bool {
	address, _ := netip.ParseAddr(l.Host)
	return !address.IsLoopback() && !strings.EqualFold(l.Host, "localhost")
}
