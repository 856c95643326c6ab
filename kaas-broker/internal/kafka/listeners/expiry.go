package listeners

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/keystore"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

const (
	expiryInterval = time.Minute
	expiryWarning  = 7 * 24 * time.Hour // as in the alert KaasCertificateExpiring
)

// credential is a part of a TLS listener's configuration that expires.
type credential struct {
	name, affected      string // for a problem's message
	metric, description string
	// read returns the zero time if the listener has no such credential.
	read func(config.Listener, *ClientCAs) (time.Time, error)
}

var credentials = []credential{
	{
		name: "TLS certificate", affected: "clients", read: readExpiry,
		metric: "kaas.certificate.expiry", description: "Unix time at which the TLS certificate expires, by listener.",
	},
	{
		name: "CA for client certificates", affected: "clients with a certificate", read: readClientCAExpiry,
		metric: "kaas.client_ca.expiry", description: "Unix time at which the last CA for client certificates expires, or an expired one that clients still use did, by listener.",
	},
}

// expiryWatch follows one credential of one listener.
type expiryWatch struct {
	credential
	listener config.Listener
	gauge    metric.Int64Gauge
	expiry   time.Time
}

// WatchExpiry measures when the listeners' certificates and client CAs expire, and reports those
// that have or soon will, until ctx ends. provider may be nil.
func WatchExpiry(ctx context.Context, all []config.Listener, cas *ClientCAs, provider metric.MeterProvider, report func([]declare.Problem)) error {
	if provider == nil {
		provider = noop.NewMeterProvider()
	}
	meter := provider.Meter("github.com/kaas-rs/kaas/kaas-broker")
	var watches []*expiryWatch
	for _, c := range credentials {
		gauge, err := meter.Int64Gauge(c.metric, metric.WithUnit("s"), metric.WithDescription(c.description))
		if err != nil {
			return err
		}
		for _, l := range all {
			if l.TLS != nil {
				watches = append(watches, &expiryWatch{credential: c, listener: l, gauge: gauge})
			}
		}
	}
	if len(watches) == 0 {
		return nil
	}
	for {
		var problems []declare.Problem
		for _, w := range watches {
			w.measure(ctx, cas)
			if !w.expiry.IsZero() && time.Until(w.expiry) < expiryWarning {
				problems = append(problems, w.problem())
			}
		}
		report(problems)
		select {
		case <-ctx.Done():
			return nil
		case <-cas.refusing:
		case <-time.After(expiryInterval):
		}
	}
}

func (w *expiryWatch) measure(ctx context.Context, cas *ClientCAs) {
	// While the files are unusable, the server logs that and keeps what it has loaded.
	if expiry, err := w.read(w.listener, cas); err == nil && !expiry.IsZero() {
		w.expiry = expiry
		w.gauge.Record(ctx, expiry.Unix(), metric.WithAttributes(attribute.String("listener", w.listener.Name)))
	}
}

func (w *expiryWatch) problem() declare.Problem {
	subject, at := fmt.Sprintf("the %s of listener %s", w.name, w.listener.Name), w.expiry.UTC().Format(time.RFC3339)
	if time.Now().After(w.expiry) {
		return declare.Problem{Kind: declare.CertificateExpired, Message: fmt.Sprintf("%s expired at %s, so %s cannot connect; renew it", subject, at, w.affected)}
	}
	return declare.Problem{Kind: declare.CertificateExpiring, Message: fmt.Sprintf("%s expires at %s; renew it", subject, at)}
}

func readClientCAExpiry(l config.Listener, cas *ClientCAs) (time.Time, error) {
	if l.TLS.ClientAuth == config.ClientAuthNone {
		return time.Time{}, nil
	}
	store, err := Config(l).TLS.ReadClientCAs()
	if err != nil {
		return time.Time{}, err
	}
	trusted, err := keystore.Settings(l.TLS.Stores).Trusted(store)
	if err != nil {
		return time.Time{}, err
	}
	return cas.update(l.Name, trusted), nil
}

// readExpiry returns the earliest expiry in a listener's chain. A root does not count, because
// clients use their own copy of it.
func readExpiry(l config.Listener, _ *ClientCAs) (time.Time, error) {
	pair, err := readKeyPair(l)
	if err != nil {
		return time.Time{}, err
	}
	expiry := pair.Leaf.NotAfter
	for _, encoded := range pair.Certificate[1:] {
		if c, err := x509.ParseCertificate(encoded); err == nil && !slices.Equal(c.RawIssuer, c.RawSubject) && c.NotAfter.Before(expiry) {
			expiry = c.NotAfter
		}
	}
	return expiry, nil
}

func readKeyPair(l config.Listener) (tls.Certificate, error) {
	chain, chainErr := readIfNamed(l.TLS.CertFile)
	key, keyErr := readIfNamed(l.TLS.KeyFile)
	pair, err := keystore.Settings(l.TLS.Stores).KeyPair(chain, key)
	return pair, errors.Join(chainErr, keyErr, err)
}

// readIfNamed returns nothing for a certificate or key that the settings hold inline.
func readIfNamed(path string) ([]byte, error) {
	if path == "" {
		return nil, nil
	}
	return userfile.ReadPromptly(path, userfile.MaxPEMBytes)
}
