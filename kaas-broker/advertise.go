package broker

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Address is where clients of a listener are sent.
type Address = declare.Address

// advertisement is what a broker tells clients about its listeners.
type advertisement struct {
	configured []assignment.Endpoint
	current    atomic.Pointer[[]assignment.Endpoint] // configured, with the overrides
}

// Advertise replaces Options.Advertised while the broker runs. Connections and leaders stay as they
// are. In a cluster, clients learn the addresses as soon as a controller has heard of them. Calls
// must not overlap.
func (b *Broker) Advertise(overrides map[string]Address) {
	all := slices.Clone(b.advertising.configured)
	for i := range all {
		for listener, address := range overrides {
			if strings.EqualFold(listener, all[i].Name) {
				all[i].Host, all[i].Port = address.Host, int32(address.Port)
			}
		}
	}
	b.advertising.current.Store(&all)
	if b.member != nil {
		b.member.session.SetListeners(all)
	}
}

// Advertised is where clients of a listener are sent, as host:port; empty for an unknown name.
func (b *Broker) Advertised(listener string) string {
	host, port := b.advertised(listener)
	if port < 0 {
		return ""
	}
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

func (b *Broker) advertised(listener string) (host string, port int32) {
	for _, e := range b.endpoints() {
		if strings.EqualFold(e.Name, listener) {
			return e.Host, e.Port
		}
	}
	return "", -1
}

// endpoints are where clients of each listener are sent. Nobody may change them.
func (b *Broker) endpoints() []assignment.Endpoint { return *b.advertising.current.Load() }

// configuredEndpoints are those of advertised.listeners. A listener on a free port advertises the
// port it got.
func configuredEndpoints(listeners []config.Listener, bound addresses) []assignment.Endpoint {
	all := make([]assignment.Endpoint, len(listeners))
	for i, l := range listeners {
		port := l.AdvertisedPort
		if port == 0 {
			port = portOf(bound[l.Name].Addr())
		}
		all[i] = assignment.Endpoint{Name: l.Name, Host: l.AdvertisedHost, Port: int32(port)}
	}
	return all
}

// portOf is -1 for an address without a port, which Options.Listen may return.
func portOf(address net.Addr) int {
	_, text, _ := net.SplitHostPort(address.String())
	port, err := strconv.Atoi(text)
	if err != nil {
		return -1
	}
	return port
}
