package listeners

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"sync"
	"time"
)

const (
	// refusalMemory is how long an expired CA counts after its last client was refused.
	refusalMemory = 10 * time.Minute
	// maxChain bounds the signatures that one failed handshake makes the broker check.
	maxChain = 5
)

// ClientCAs finds the expired CAs of the listeners that clients still depend on. A trust store alone
// does not show that: it often keeps a replaced CA beside its successor. It is safe for concurrent use.
type ClientCAs struct {
	refusing chan struct{} // has an element when a listener has begun to refuse clients

	mu      sync.Mutex
	trusted map[string][]*x509.Certificate // by listener
	refused map[string]refusal             // likewise
}

// refusal is the last handshake that has failed on an expired CA.
type refusal struct {
	at    time.Time
	chain []*x509.Certificate // as the client sent it
}

// NewClientCAs returns a ClientCAs that learns the trust stores from WatchExpiry.
func NewClientCAs() *ClientCAs {
	return &ClientCAs{refusing: make(chan struct{}, 1), trusted: map[string][]*x509.Certificate{}, refused: map[string]refusal{}}
}

// AuthenticationFailed takes the error of a client. It ignores all but failed certificate checks.
func (c *ClientCAs) AuthenticationFailed(listener string, err error) {
	failure, is := errors.AsType[*tls.CertificateVerificationError](err)
	if !is {
		return
	}
	chain := failure.UnverifiedCertificates
	if len(chain) == 0 || time.Now().After(chain[0].NotAfter) {
		return // the client has to renew its own certificate
	}
	c.mu.Lock()
	trusted := c.trusted[listener]
	c.mu.Unlock()
	chain = chain[:min(len(chain), maxChain)]
	if expiredCA(trusted, chain) == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.refused[listener]; !known {
		select {
		case c.refusing <- struct{}{}:
		default:
		}
	}
	c.refused[listener] = refusal{time.Now(), chain}
}

// update stores a listener's CAs, and returns the expiry that counts: that of a CA whose clients are
// being refused, or else the latest.
func (c *ClientCAs) update(listener string, trusted []*x509.Certificate) (expiry time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.trusted[listener] = trusted
	if r := c.refused[listener]; time.Since(r.at) < refusalMemory {
		if ca := expiredCA(trusted, r.chain); ca != nil {
			return ca.NotAfter
		}
	}
	delete(c.refused, listener)
	for _, ca := range trusted {
		if ca.NotAfter.After(expiry) {
			expiry = ca.NotAfter
		}
	}
	return expiry
}

// expiredCA returns the expired CA between a client and the trust store, if there is one. It is in
// the store, or it is an intermediate that the client has sent and that leads to the store.
func expiredCA(trusted, chain []*x509.Certificate) *x509.Certificate {
	var sent *x509.Certificate
	for i, issued := range chain {
		if i > 0 && !signed(issued, chain[i-1]) {
			sent = nil
		} else if i > 0 && time.Now().After(issued.NotAfter) {
			sent = issued
		}
		switch ca := latestIssuer(trusted, issued); {
		case ca == nil:
		case time.Now().After(ca.NotAfter):
			return ca
		case sent != nil:
			return sent
		}
	}
	return nil
}

// latestIssuer returns the last to expire of the trusted CAs that have signed a certificate, or nil.
func latestIssuer(trusted []*x509.Certificate, issued *x509.Certificate) (latest *x509.Certificate) {
	for _, ca := range trusted {
		if (latest == nil || ca.NotAfter.After(latest.NotAfter)) && signed(ca, issued) {
			latest = ca
		}
	}
	return latest
}

func signed(ca, issued *x509.Certificate) bool {
	return bytes.Equal(ca.RawSubject, issued.RawIssuer) && issued.CheckSignatureFrom(ca) == nil
}
