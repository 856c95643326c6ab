package main

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"math/big"
	"testing"
)

func TestCertificateWithANegativeSerialNumber(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(0x7abbccdd)}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	der[bytes.Index(der, template.SerialNumber.Bytes())] |= 0x80 // Go creates no such certificate
	if certificate, err := x509.ParseCertificate(der); err != nil || certificate.SerialNumber.Sign() >= 0 {
		t.Errorf("got %v", err)
	}
}
