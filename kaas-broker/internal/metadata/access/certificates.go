package access

import (
	"crypto/x509"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-auth/names"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// CertificatePrincipal returns the function that names the client certificates of a listener, and
// refuses revoked ones. It is nil for a listener without TLS.
func (p *Policies) CertificatePrincipal(l config.Listener) func(*x509.Certificate) (string, error) {
	if l.Names == nil {
		return nil
	}
	return func(certificate *x509.Certificate) (string, error) {
		subject, err := names.Distinguished(certificate.RawSubject)
		if err != nil {
			return "", err
		}
		if p.latest.Load().IsCertificateRevoked(subject) {
			return "", fmt.Errorf("the certificates of %s are revoked, because its KafkaUser was deleted or may not use them", subject)
		}
		return l.Names.Principal(certificate)
	}
}

// CloseRevokedCertificates is CloseRevoked for client certificates. It also closes the connections that
// have no principal yet, because they may have passed the check just before. Those clients reconnect.
func CloseRevokedCertificates(listeners []config.Listener, server func() *protocol.Server) func(*policy.Policy) {
	former := &policy.Policy{}
	return func(next *policy.Policy) {
		subjects := next.CertificatesRevokedSince(former)
		open := server()
		former = next
		if len(subjects) == 0 || open == nil {
			return
		}
		revoked := principalsByListener(listeners, subjects)
		for client := range open.Clients() {
			if principals, applies := revoked[client.Listener]; applies && (client.Principal == "" || principals[client.Principal]) {
				client.Disconnect()
			}
		}
	}
}

// principalsByListener maps subjects on each listener that takes its principals from certificates.
func principalsByListener(listeners []config.Listener, subjects []string) map[string]map[string]bool {
	all := map[string]map[string]bool{}
	for _, l := range listeners {
		if l.Names == nil || l.SASL != nil {
			continue
		}
		all[l.Name] = map[string]bool{}
		for _, subject := range subjects {
			if name, err := l.Names.Map(subject); err == nil {
				all[l.Name][userPrefix+name] = true
			}
		}
	}
	return all
}
