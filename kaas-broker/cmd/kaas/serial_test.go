//go:build kubernetes

package main

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

func TestClientCertificateWithANegativeSerialNumber(t *testing.T) {
	// One self-signed certificate is the CA and the broker's. All certificates share its key.
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	ca := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"}, NotAfter: time.Now().AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	caDER, err := x509.CreateCertificate(nil, ca, ca, key.Public(), key)
	must.Succeed(t, err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	must.Succeed(t, err)
	caPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: caDER})
	caFile, keystore := filepath.Join(t.TempDir(), "ca.crt"), filepath.Join(t.TempDir(), "broker.pem")
	must.Succeed(t, os.WriteFile(caFile, caPEM, 0o600))
	must.Succeed(t, os.WriteFile(keystore, slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}), caPEM), 0o600))

	// Go creates no negative serial number, so the test sets the sign bit and signs again.
	ada := &x509.Certificate{SerialNumber: big.NewInt(0x7abbccdd), Subject: pkix.Name{CommonName: "ada"}, NotAfter: ca.NotAfter}
	der, err := x509.CreateCertificate(nil, ada, ca, key.Public(), key)
	must.Succeed(t, err)
	positive, err := x509.ParseCertificate(der)
	must.Succeed(t, err)
	der[bytes.Index(der, ada.SerialNumber.Bytes())] |= 0x80
	copy(der[len(der)-ed25519.SignatureSize:], ed25519.Sign(key, positive.RawTBSCertificate)) // a slice of der

	addresses, _ := startProgram(t, []string{
		"KAAS_LISTENERS=SSL://127.0.0.1:0", "KAAS_SSL_KEYSTORE_TYPE=PEM", "KAAS_SSL_KEYSTORE_LOCATION=" + keystore,
		"KAAS_SSL_CLIENT_AUTH=required", "KAAS_SSL_TRUSTSTORE_TYPE=PEM", "KAAS_SSL_TRUSTSTORE_LOCATION=" + caFile,
		"KAAS_AUTHORIZER_CLASS_NAME=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "KAAS_SUPER_USERS=User:CN=ada",
	})
	encryption := &tls.Config{
		RootCAs: x509.NewCertPool(),
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
		},
	}
	encryption.RootCAs.AppendCertsFromPEM(caPEM)
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	client := connectClient(t, addresses["SSL"], nil, kgo.DialTLSConfig(encryption), kgo.RequestRetries(0))
	// Only the super user may ask this.
	response, err := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest().RequestWith(ctx, client)
	if must.Succeed(t, err); response.ErrorCode != 0 {
		t.Errorf("the principal is not User:CN=ada: error %d", response.ErrorCode)
	}
}
