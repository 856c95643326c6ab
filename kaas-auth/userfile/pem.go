package userfile

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
)

// MaxPEMBytes is the limit for a file of certificates or keys. The public CAs take about 250 KiB.
const MaxPEMBytes = 4 << 20

// ErrNoCertificate means that a file has no certificate at all.
var ErrNoCertificate = errors.New("there is no certificate in PEM")

var (
	pemBoundary = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`-----(BEGIN|END) ([A-Z0-9 ]{1,64})-----`) })
	// pemHeader matches the headers of a key in OpenSSL's legacy encryption (RFC 1421).
	pemHeader = regexp.MustCompile(`(Proc-Type|DEK-Info):[ \t]*(\S+)`)
)

// PEM returns the blocks of a PEM file in any encoding that Text reads. Unlike pem.Decode it accepts
// indented, joined and rewrapped lines, as Kafka does, and a damaged block is an error that names
// its line. Text between blocks and lines that start with # are ignored.
func PEM(data []byte) ([]*pem.Block, error) {
	text := pemText(data)
	var blocks []*pem.Block
	for at := 0; ; {
		begin, kind, start, body := nextBoundary(text, at)
		if kind == "" {
			return blocks, nil
		}
		if !begin {
			return nil, fmt.Errorf("line %d: END %s has no BEGIN line", lineAt(text, start), kind)
		}
		again, endKind, end, next := nextBoundary(text, body)
		if again || endKind != kind {
			return nil, fmt.Errorf("line %d: BEGIN %s has no END line", lineAt(text, start), kind)
		}
		block, err := decodeBlock(kind, text[body:end])
		if err != nil {
			return nil, fmt.Errorf("line %d: the %s is damaged: %w", lineAt(text, start), kind, err)
		}
		blocks, at = append(blocks, block), next
	}
}

// pemText keeps the ASCII of a file and empties its comments. PEM is ASCII, so this decodes every
// encoding, also in a bundle that was concatenated from files in different ones.
func pemText(data []byte) string {
	text := make([]byte, 0, len(data))
	var previous byte
	blank, comment := true, false
	for _, b := range data {
		switch {
		case b == 0 || b >= 0x80:
			continue
		case b == '\n' && previous == '\r':
		case b == '\n' || b == '\r':
			text, blank, comment = append(text, '\n'), true, false
		case comment || blank && b == '#':
			comment = true
		default:
			text, blank = append(text, b), blank && b <= ' '
		}
		previous = b
	}
	return string(text)
}

func lineAt(text string, offset int) int { return 1 + strings.Count(text[:offset], "\n") }

// nextBoundary finds a BEGIN or END marker from an offset on. kind is empty if there is none.
func nextBoundary(text string, from int) (begin bool, kind string, start, end int) {
	text = text[from:]
	found := pemBoundary().FindStringSubmatchIndex(text)
	if found == nil {
		return false, "", 0, 0
	}
	return text[found[2]:found[3]] == "BEGIN", text[found[4]:found[5]], from + found[0], from + found[1]
}

func decodeBlock(kind, body string) (*pem.Block, error) {
	block := &pem.Block{Type: kind, Headers: map[string]string{}}
	if strings.Contains(body, ":") {
		for _, header := range pemHeader.FindAllStringSubmatch(body, 2) {
			block.Headers[header[1]] = header[2]
			body = strings.Replace(body, header[0], "", 1)
		}
	}
	body = strings.Map(func(char rune) rune {
		if char <= ' ' {
			return -1
		}
		return char
	}, body)
	var err error
	block.Bytes, err = base64.StdEncoding.DecodeString(body)
	return block, err
}

// Certificates returns the certificates of a file in PEM or DER, in their order. Keys are ignored.
// A certificate that cannot be read is an error, and so is a file without any (ErrNoCertificate).
func Certificates(data []byte) ([]*x509.Certificate, error) {
	if certificates, err := x509.ParseCertificates(data); err == nil && len(certificates) > 0 {
		return certificates, nil
	}
	blocks, err := PEM(data)
	if err != nil {
		return nil, err
	}
	var certificates []*x509.Certificate
	for _, block := range blocks {
		switch block.Type {
		case "CERTIFICATE", "X509 CERTIFICATE":
			certificate, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, fmt.Errorf("certificate %d: %w", len(certificates)+1, err)
			}
			certificates = append(certificates, certificate)
		case "TRUSTED CERTIFICATE":
			return nil, errors.New("a TRUSTED CERTIFICATE block is not supported; convert it with openssl x509")
		case "PKCS7":
			return nil, errors.New("a PKCS7 block is not supported; convert it with openssl pkcs7 -print_certs")
		}
	}
	if len(certificates) == 0 {
		return nil, ErrNoCertificate
	}
	return certificates, nil
}

// CertPool returns the Certificates of a file as a pool of CAs.
func CertPool(data []byte) (*x509.CertPool, error) {
	certificates, err := Certificates(data)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, certificate := range certificates {
		pool.AddCert(certificate)
	}
	return pool, nil
}

// KeyPair is tls.X509KeyPair for files as Certificates and PEM read them. Both may be the same file.
func KeyPair(chain, key []byte) (tls.Certificate, error) {
	certificates, err := Certificates(chain)
	if err != nil {
		return tls.Certificate{}, err
	}
	block, err := PrivateKey(key)
	if err != nil {
		return tls.Certificate{}, err
	}
	if block.Type == "ENCRYPTED PRIVATE KEY" || block.Headers["DEK-Info"] != "" {
		return tls.Certificate{}, errors.New("the private key is encrypted")
	}
	var clean []byte
	for _, certificate := range certificates {
		clean = append(clean, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw})...)
	}
	return tls.X509KeyPair(clean, pem.EncodeToMemory(block))
}

// PrivateKey returns the first private key of a PEM file. It may be encrypted.
func PrivateKey(data []byte) (*pem.Block, error) {
	blocks, err := PEM(data)
	if err != nil {
		return nil, err
	}
	for _, block := range blocks {
		if strings.HasSuffix(block.Type, "PRIVATE KEY") {
			return block, nil
		}
	}
	return nil, errors.New("there is no private key in PEM")
}
