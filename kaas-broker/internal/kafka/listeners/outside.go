package listeners

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const outsideInterval = time.Second

// Outside decides whether clients can reach this broker on the listeners whose addresses come from
// the platform. Until they can, the broker is a standby.
type Outside struct {
	listeners []outsideListener
	addresses atomic.Pointer[map[string]declare.Address] // by upper-case listener name
	pending   atomic.Bool
}

type outsideListener struct {
	config.Listener
	awaited    func() string // may be nil
	hadAddress bool
}

// NewOutside takes broker.Options.OutsideListeners and the first addresses. It decides from the
// certificates' files, because the broker joins its cluster before its server has loaded them.
func NewOutside(all []config.Listener, outside map[string]func() string, addresses map[string]declare.Address) (*Outside, error) {
	o, certificates := &Outside{}, map[string]*x509.Certificate{}
	for _, name := range slices.Sorted(maps.Keys(outside)) {
		i := slices.IndexFunc(all, func(l config.Listener) bool { return strings.EqualFold(l.Name, name) })
		if i < 0 {
			return nil, fmt.Errorf("the outside listener %q is not in listeners", name)
		}
		o.listeners = append(o.listeners, outsideListener{Listener: all[i], awaited: outside[name]})
		if all[i].TLS != nil {
			pair, _ := readKeyPair(all[i]) // the server refuses to start with unusable files
			certificates[all[i].Name] = pair.Leaf
		}
	}
	o.SetAddresses(addresses)
	o.check(func(listener string) *x509.Certificate { return certificates[listener] })
	return o, nil
}

// SetAddresses takes the addresses that the cluster has been told. It is safe for concurrent use.
func (o *Outside) SetAddresses(addresses map[string]declare.Address) {
	byName := map[string]declare.Address{}
	for name, address := range addresses {
		byName[strings.ToUpper(name)] = address
	}
	o.addresses.Store(&byName)
}

// Has reports whether a listener is an outside one. It is safe for concurrent use.
func (o *Outside) Has(listener string) bool {
	for i := range o.listeners { // a copy of the element would race with check
		if strings.EqualFold(o.listeners[i].Name, listener) {
			return true
		}
	}
	return false
}

// Pending reports whether any of the listeners is unreachable. It is safe for concurrent use.
func (o *Outside) Pending() bool { return o.pending.Load() }

// Watch keeps Pending current and reports its causes, until ctx ends. served returns the certificate
// that a listener presents, which can be older than its files.
func (o *Outside) Watch(ctx context.Context, served func(listener string) *x509.Certificate, report func([]declare.Problem)) {
	for len(o.listeners) > 0 && retry.Sleep(ctx, outsideInterval) == nil {
		report(o.check(served))
	}
}

func (o *Outside) check(served func(listener string) *x509.Certificate) (problems []declare.Problem) {
	for i := range o.listeners {
		l := &o.listeners[i]
		host := (*o.addresses.Load())[strings.ToUpper(l.Name)].Host
		l.hadAddress = l.hadAddress || host != ""
		if why := l.whyUnreachable(host, served(l.Name)); why != "" {
			problems = append(problems, declare.Problem{
				Kind: declare.ListenerPending, Message: fmt.Sprintf("clients cannot reach listener %s: %s", l.Name, why),
			})
		}
	}
	o.pending.Store(len(problems) > 0)
	return problems
}

func (l *outsideListener) whyUnreachable(host string, certificate *x509.Certificate) string {
	if l.awaited != nil {
		if why := l.awaited(); why != "" {
			return why
		}
	}
	switch {
	case !l.hadAddress:
		return "it has no outside address yet"
	case host == "":
		// A rolling upgrade is removing the listener. If all old brokers became standbys, the first
		// upgraded one would get every partition.
		return ""
	case l.TLS != nil && !namesHost(certificate, host):
		return "its TLS certificate does not name " + host
	default:
		return ""
	}
}

// namesHost falls back on the common name of a certificate without DNS names, as Java and OpenSSL do.
func namesHost(c *x509.Certificate, host string) bool {
	if c == nil {
		return false
	}
	if len(c.DNSNames) == 0 {
		c = &x509.Certificate{DNSNames: []string{c.Subject.CommonName}, IPAddresses: c.IPAddresses}
	}
	return c.VerifyHostname(host) == nil
}
