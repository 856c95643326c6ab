package config_test

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func TestCipherSuites(t *testing.T) {
	const (
		gcm   = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"
		dhe   = "TLS_DHE_RSA_WITH_AES_256_GCM_SHA384"
		one13 = "TLS_AES_256_GCM_SHA384"
		all13 = one13 + ",TLS_AES_128_GCM_SHA256,TLS_CHACHA20_POLY1305_SHA256"
	)
	for name, test := range map[string]struct {
		list, suites     string
		lowest, highest  uint16
		warning, refusal string
	}{
		"empty":             {},
		"both versions":     {list: all13 + ", \\\r\n  " + gcm + " ", suites: gcm},
		"only TLS 1.2":      {list: gcm, suites: gcm, highest: tls.VersionTLS12},
		"only TLS 1.3":      {list: all13, lowest: tls.VersionTLS13},
		"own list":          {list: gcm + "\nlistener.name.ssl.ssl.cipher.suites=" + all13, lowest: tls.VersionTLS13},
		"only in Java":      {list: all13 + "," + dhe, lowest: tls.VersionTLS13, warning: dhe},
		"TLS 1.3 is off":    {list: one13 + "," + gcm + "\nssl.enabled.protocols=TLSv1.2", suites: gcm, highest: tls.VersionTLS12},
		"part of TLS 1.3":   {list: strings.Repeat(one13+",", 3) + gcm, refusal: "cannot restrict"},
		"none implemented":  {list: dhe, refusal: "none of these"},
		"the other version": {list: gcm + "\nssl.enabled.protocols=TLSv1.3", refusal: "none of these"},
		"OpenSSL's name":    {list: gcm + ",ECDHE-RSA-AES128-GCM-SHA256", refusal: "unknown"},
		"RC4":               {list: "TLS_ECDHE_RSA_WITH_RC4_128_SHA", refusal: "insecure"},
	} {
		c, err := config.Load(input([]string{"--config=server.properties"}, nil, "listeners=SSL://h:1\n"+tlsFiles+"ssl.cipher.suites="+test.list))
		if err != nil || test.refusal != "" {
			if test.refusal == "" || !strings.Contains(fmt.Sprint(err), test.refusal) {
				t.Errorf("%s: %v, want %q", name, err, test.refusal)
			}
			continue
		}
		if got := c.Listeners[0].TLS; got.CipherSuites != test.suites || got.MinVersion != test.lowest || got.MaxVersion != test.highest ||
			!strings.Contains(fmt.Sprint(c.Warnings), test.warning) {
			t.Errorf("%s: %+v, with the warnings %v", name, got, c.Warnings)
		}
	}
}
