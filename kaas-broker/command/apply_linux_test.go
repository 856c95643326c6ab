package command

import (
	"path/filepath"
	"strings"
	"testing"
)

// A broker that wants to see a certificate of its clients gets one.
func TestApplyOverTLS(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	certificate, key, _ := selfSigned(t)
	store, authority := filepath.Join(dir, "both.pem"), filepath.Join(dir, "authority.pem")
	write(t, store, key+certificate)
	write(t, authority, certificate)
	p, address := startEncrypted(t, "kaas.ssl.certificate.file="+store, "kaas.ssl.key.file="+store, "ssl.client.auth=required", "kaas.ssl.client.ca.file="+authority)
	properties := filepath.Join(dir, "client.properties")
	trust := "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=" + authority + "\n"
	for name, test := range map[string]struct {
		properties string
		code       int
	}{
		"without a certificate": {trust, exitFailed},
		"with one":              {trust + "ssl.keystore.type=PEM\nssl.keystore.location=" + store + "\n", exitOK},
	} {
		write(t, properties, test.properties)
		var stdout, stderr strings.Builder
		arguments := []string{"-f", "-", "--bootstrap-server", address, "--command-config", properties}
		if code := Main(append([]string{"apply"}, arguments...), nil, strings.NewReader(ordersManifest), &stdout, &stderr, nil); code != test.code {
			t.Errorf("%s: exit code %d, want %d\n%s%s", name, code, test.code, &stdout, &stderr)
		}
	}
	p.stop(t)
}
