package listeners_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/listeners"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// lastValues is a meter provider that keeps the last value of each gauge.
type lastValues struct {
	noop.MeterProvider
	byName sync.Map
}

type meterOf struct {
	noop.Meter
	values *lastValues
}

type gaugeOf struct {
	noop.Int64Gauge
	values *lastValues
	name   string
}

func (v *lastValues) Meter(string, ...metric.MeterOption) metric.Meter { return meterOf{values: v} }

func (m meterOf) Int64Gauge(name string, _ ...metric.Int64GaugeOption) (metric.Int64Gauge, error) {
	return gaugeOf{values: m.values, name: name}, nil
}

func (g gaugeOf) Record(_ context.Context, value int64, _ ...metric.RecordOption) {
	g.values.byName.Store(g.name, value)
}

func certificateUntil(t *testing.T, expiry time.Time, hosts ...string) []byte {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{NotAfter: expiry, DNSNames: hosts}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(err, keyErr); err != nil {
		t.Fatal(err)
	}
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
}

// expiryStep replaces a file. Ten minutes later, the gauge must show expiry, and the problems want.
type expiryStep struct {
	when    string
	content []byte
	expiry  time.Time
	want    string
}

func watchExpiry(t *testing.T, settings *config.TLS, file, gauge string, steps ...expiryStep) {
	t.Helper()
	measured := &lastValues{}
	var problems atomic.Pointer[[]declare.Problem]
	all := []config.Listener{{Name: "PLAIN"}, {Name: "SSL", TLS: settings}}
	go listeners.WatchExpiry(t.Context(), all, listeners.NewClientCAs(), measured, func(p []declare.Problem) { problems.Store(&p) })
	for _, step := range steps {
		synctest.Wait()
		if err := os.WriteFile(file, step.content, 0o600); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Minute)
		synctest.Wait()
		if got, _ := measured.byName.Load(gauge); got != step.expiry.Unix() {
			t.Errorf("%s: measured %v, want %d", step.when, got, step.expiry.Unix())
		}
		got := ""
		for _, p := range *problems.Load() {
			text, _, _ := strings.Cut(p.Message, " at ")
			got += string(p.Kind) + ": " + text
		}
		if got != step.want {
			t.Errorf("%s: the problems are %+v", step.when, got)
		}
	}
}

func TestExpiryIsMeasuredAndReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "tls.pem")
		first, second := time.Now().Add(15*time.Minute), time.Now().Add(8*24*time.Hour)
		watchExpiry(t, &config.TLS{CertFile: file, KeyFile: file}, file, "kaas.certificate.expiry",
			expiryStep{"valid", certificateUntil(t, first), first, "CertificateExpiring: the TLS certificate of listener SSL expires"},
			expiryStep{"expired, and replaced by an unusable file", []byte("nonsense"), first, "CertificateExpired: the TLS certificate of listener SSL expired"},
			expiryStep{"renewed", certificateUntil(t, second), second, ""})
	})
}

func TestClientCAExpiryIsMeasuredAndReported(t *testing.T) {
	for name, settings := range map[string]config.TLS{
		"file":      {ClientAuth: config.ClientAuthRequired, ClientCAFile: "ca.crt"},
		"directory": {ClientAuth: config.ClientAuthRequested, ClientCAFile: "."},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				settings.ClientCAFile = filepath.Join(dir, settings.ClientCAFile)
				first, second := time.Now().Add(15*time.Minute), time.Now().Add(8*24*time.Hour)
				old, renewed := certificateUntil(t, first), certificateUntil(t, second)
				watchExpiry(t, &settings, filepath.Join(dir, "ca.crt"), "kaas.client_ca.expiry",
					expiryStep{"valid", old, first, "CertificateExpiring: the CA for client certificates of listener SSL expires"},
					expiryStep{"expired, and replaced by an unusable file", []byte("nonsense"), first, "CertificateExpired: the CA for client certificates of listener SSL expired"},
					expiryStep{"successor appended", slices.Concat(old, renewed), second, ""},
					expiryStep{"successor prepended", slices.Concat(renewed, old), second, ""})
			})
		})
	}
}
