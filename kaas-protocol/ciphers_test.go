package protocol_test

import (
	"crypto/tls"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

func TestOnlyListedCipherSuitesAreAccepted(t *testing.T) {
	const gcm, cbc = tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA
	for _, list := range []string{"", tls.CipherSuiteName(gcm)} {
		files := newAuthority(t).issue(t, "broker").write(t, t.TempDir())
		files.CipherSuites = list
		server := encrypted(t, files, protocol.Config{APIs: []protocol.API{metadata()}})
		for suite, want := range map[uint16]bool{gcm: true, cbc: list == ""} {
			client := &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{suite}}
			conn, err := tls.Dial("tcp", server.Addr("SSL").String(), client)
			if err == nil {
				conn.Close()
			}
			if (err == nil) != want {
				t.Errorf("%s with the list %q: %v", tls.CipherSuiteName(suite), list, err)
			}
		}
	}
}

func TestUnusableCipherSuitesStopTheStart(t *testing.T) {
	files := newAuthority(t).issue(t, "broker").write(t, t.TempDir())
	for list, want := range map[string]string{
		"TLS_AES_128_GCM_SHA256":                "not a cipher suite of TLS 1.2",
		"AES":                                   "not a cipher suite of TLS 1.2",
		"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384": "fits the certificate",
	} {
		files.CipherSuites, files.MaxVersion = list, tls.VersionTLS12
		_, err := protocol.New(protocol.Config{Listeners: []protocol.Listener{{Name: "SSL", Address: "127.0.0.1:0", TLS: files}}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", list, err, want)
		}
	}
}
