package userfile_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/binary"
	"encoding/pem"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

func selfSigned(t *testing.T, name string) (certificate, key string) {
	t.Helper()
	private := ed25519.NewKeyFromSeed([]byte(strings.Repeat(name, ed25519.SeedSize)[:ed25519.SeedSize]))
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded}))
}

func TestCertificates(t *testing.T) {
	a, key := selfSigned(t, "a")
	b, _ := selfSigned(t, "b")
	retired, _ := selfSigned(t, "retired")
	derA, _ := pem.Decode([]byte(a))
	derB, _ := pem.Decode([]byte(b))
	files := saved(a + b)
	files["a mark in each part"] = "\ufeff" + a + "\ufeff" + b
	files["parts in two encodings"] = a + inUTF16("\ufeff"+b, binary.LittleEndian)
	files["no line end between"] = strings.TrimSpace(a) + b
	files["indented, trailing blanks"] = strings.ReplaceAll(a+b, "\n", " \t\n  ")
	files["one line"] = strings.ReplaceAll(a+b, "\n", " ")
	files["with a key and text"] = "Bag Attributes\n  friendlyName: Zo\xeb\n" + a + key + "subject=b\n" + b
	files["commented out"] = a + "# " + strings.ReplaceAll(retired, "\n", "\n# ") + "\n" + b
	files["DER"] = string(derA.Bytes) + string(derB.Bytes)
	for name, data := range files {
		certificates, err := userfile.Certificates([]byte(data))
		var names []string
		for _, certificate := range certificates {
			names = append(names, certificate.Subject.CommonName)
		}
		if !slices.Equal(names, []string{"a", "b"}) {
			t.Errorf("%s: got %v, %v", name, names, err)
		}
	}
}

func TestCertificatesSkipsNothing(t *testing.T) {
	a, key := selfSigned(t, "a")
	lines := strings.SplitAfter(a, "\n")
	for name, test := range map[string]struct{ data, want string }{
		"empty":        {"", "no certificate"},
		"only a key":   {key, "no certificate"},
		"cut":          {"\r\n" + lines[0] + lines[1] + a, "line 2: BEGIN CERTIFICATE has no END"},
		"no begin":     {a[1:] + a, "END CERTIFICATE has no BEGIN"},
		"not base64":   {strings.Replace(a, "\nM", "\n?", 1) + a, "line 1: the CERTIFICATE is damaged"},
		"a line lost":  {a + strings.Replace(a, lines[2], "", 1), "certificate 2"},
		"other format": {a + strings.ReplaceAll(a, "CERTIFICATE", "PKCS7"), "openssl pkcs7"},
	} {
		if _, err := userfile.Certificates([]byte(test.data)); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %q", name, err, test.want)
		}
	}
}

func TestKeyPair(t *testing.T) {
	certificate, key := selfSigned(t, "a")
	for name, data := range saved(key + certificate) {
		if pair, err := userfile.KeyPair([]byte(data), []byte(data)); err != nil || pair.Leaf.Subject.CommonName != "a" {
			t.Errorf("%s: %v", name, err)
		}
	}
	_, other := selfSigned(t, "b")
	for key, want := range map[string]string{
		other: "does not match", certificate: "no private key", strings.ReplaceAll(key, "PRIVATE", "ENCRYPTED PRIVATE"): "encrypted",
	} {
		if _, err := userfile.KeyPair([]byte(certificate), []byte(key)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
