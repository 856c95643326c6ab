package listeners_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/listeners"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func certificateUntil(t *testing.T, expiry time.Time) []byte {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{NotAfter: expiry}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(err, keyErr); err != nil {
		t.Fatal(err)
	}
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
}

func TestExpiryIsMeasuredAndReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, reader := filepath.Join(t.TempDir(), "tls.pem"), metric.NewManualReader()
		all := []config.Listener{{Name: "PLAIN"}, {Name: "SSL", TLS: &config.TLS{CertFile: file, KeyFile: file}}}
		var problems atomic.Pointer[[]declare.Problem]
		go listeners.WatchExpiry(t.Context(), all, metric.NewMeterProvider(metric.WithReader(reader)), func(p []declare.Problem) { problems.Store(&p) })

		first, second := time.Now().Add(15*time.Minute), time.Now().Add(time.Hour)
		for _, step := range []struct {
			when    string
			content []byte
			expiry  time.Time
			expired int
		}{
			{"valid", certificateUntil(t, first), first, 0},
			{"expired, and replaced by an unusable file", []byte("nonsense"), first, 1},
			{"renewed", certificateUntil(t, second), second, 0},
		} {
			synctest.Wait()
			written := os.WriteFile(file, step.content, 0o600)
			time.Sleep(10 * time.Minute)
			synctest.Wait()
			var collected metricdata.ResourceMetrics
			if err := errors.Join(written, reader.Collect(t.Context(), &collected)); err != nil {
				t.Fatal(err)
			}
			points := collected.ScopeMetrics[0].Metrics[0].Data.(metricdata.Gauge[int64]).DataPoints
			if len(points) != 1 || points[0].Value != step.expiry.Unix() {
				t.Errorf("%s: measured %+v, want %d", step.when, points, step.expiry.Unix())
			}
			if got := *problems.Load(); len(got) != step.expired || len(got) > 0 && !strings.Contains(got[0].Message, "listener SSL expired") {
				t.Errorf("%s: the problems are %+v", step.when, got)
			}
		}
	})
}
