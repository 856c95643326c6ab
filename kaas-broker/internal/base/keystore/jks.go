package keystore

import (
	"bytes"
	"crypto/fips140"
	"crypto/sha1"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"unicode"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"golang.org/x/crypto/cryptobyte"

	"github.com/kaas-rs/kaas/kaas-auth"
)

func (s Settings) jksKey(data []byte) (private any, chain []*x509.Certificate, err error) {
	store, err := openJKS(data, s.KeyStorePassword, keyStorePassword)
	if err != nil {
		return nil, nil, err
	}
	aliases := slices.DeleteFunc(store.Aliases(), func(alias string) bool { return !store.IsPrivateKeyEntry(alias) })
	if len(aliases) == 0 {
		return nil, nil, errNoKey
	}
	if len(aliases) > 1 {
		return nil, nil, errSeveralKeys
	}
	password, err := jksPassword(s.keySecret(), keyPassword)
	if err != nil {
		return nil, nil, err
	}
	entry, err := store.GetPrivateKeyEntry(aliases[0], password)
	if err != nil {
		return nil, nil, fmt.Errorf("the private key: %w", wrongPassword(s.KeyPassword, keyPassword))
	}
	if private, err = x509.ParsePKCS8PrivateKey(entry.PrivateKey); err != nil {
		return nil, nil, fmt.Errorf("the private key is not RSA, ECDSA or Ed25519: %w", err)
	}
	for _, stored := range entry.CertificateChain {
		certificate, err := x509.ParseCertificate(stored.Content)
		if err != nil {
			return nil, nil, fmt.Errorf("entry %q: %w", aliases[0], err)
		}
		chain = append(chain, certificate)
	}
	return private, chain, nil
}

func (s Settings) jksTrusted(data []byte) (trusted []*x509.Certificate, err error) {
	store, err := openJKS(data, s.TrustStorePassword, trustStorePassword)
	if err != nil {
		return nil, err
	}
	for _, alias := range store.Aliases() {
		var der []byte
		if entry, err := store.GetTrustedCertificateEntry(alias); err == nil {
			der = entry.Certificate.Content
		} else if chain, _ := store.GetPrivateKeyEntryCertificateChain(alias); len(chain) > 0 {
			der = chain[0].Content
		}
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("entry %q: %w", alias, err)
		}
		trusted = append(trusted, certificate)
	}
	return trusted, nil
}

// openJKS loads a store. Its password only protects a checksum, which Java skips when there is no
// password. The library cannot skip it, so the store then gets the checksum of the empty password.
func openJKS(data []byte, secret auth.Secret, setting string) (jks.KeyStore, error) {
	store := jks.New(jks.WithOrderedAliases(), jks.WithCaseExactAliases())
	if fips140.Enforced() { // the library would report the refused SHA-1 like a wrong password
		return store, errors.New("JKS cannot be read with GODEBUG=fips140=only; convert it to PEM")
	}
	end, ok := jksEntriesEnd(data)
	if !ok {
		return store, errors.New("the JKS file is truncated or damaged")
	}
	password, err := jksPassword(secret, setting)
	if err != nil {
		return store, err
	}
	if secret == "" {
		sum := sha1.Sum(slices.Concat([]byte("Mighty Aphrodite"), data[:end])) // the format's constant salt
		data = slices.Concat(data[:end], sum[:])
	}
	if store.Load(bytes.NewReader(data), password) != nil {
		return store, wrongPassword(secret, setting)
	}
	return store, nil
}

// jksPassword encodes a password for the library, which takes each byte for one character.
func jksPassword(secret auth.Secret, setting string) ([]byte, error) {
	var password []byte
	for _, char := range string(secret) {
		if char > unicode.MaxLatin1 {
			return nil, fmt.Errorf("%s has a character beyond Latin-1, which is not supported for JKS; change it with keytool", setting)
		}
		password = append(password, byte(char))
	}
	return password, nil
}

// jksEntriesEnd returns the offset of the checksum, if every length before it fits into the file.
// The library allocates whatever a length says, so one damaged byte could exhaust the memory.
func jksEntriesEnd(data []byte) (end int, ok bool) {
	const privateKeyTag, magicBytes, dateBytes = 1, 4, 8
	in := cryptobyte.String(data)
	var version, entries, tag, length uint32
	var name cryptobyte.String
	skipValue := func() bool { return in.ReadUint32(&length) && in.Skip(int(length)) }
	ok = in.Skip(magicBytes) && in.ReadUint32(&version) && in.ReadUint32(&entries)
	for ; ok && entries > 0; entries-- {
		certificates := uint32(1)
		ok = in.ReadUint32(&tag) && in.ReadUint16LengthPrefixed(&name) && in.Skip(dateBytes) &&
			(tag != privateKeyTag || skipValue() && in.ReadUint32(&certificates))
		for ; ok && certificates > 0; certificates-- {
			ok = (version == 1 || in.ReadUint16LengthPrefixed(&name)) && skipValue()
		}
	}
	return len(data) - len(in), ok && len(in) >= sha1.Size
}
