package oauth

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/go-jose/go-jose/v4"
)

// keySet is a parsed JSON Web Key Set.
type keySet struct {
	keys    []jose.JSONWebKey
	dropped []droppedKey
}

// droppedKey is a key that cannot verify tokens.
type droppedKey struct{ id, reason string }

// parseKeys reads the keys one by one, because one of a new kind would spoil the whole set.
func parseKeys(text []byte) (keySet, error) {
	var document struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(bytes.TrimPrefix(text, []byte("\ufeff")), &document); err != nil {
		return keySet{}, fmt.Errorf("read a key set: %w", err)
	}
	if document.Keys == nil || len(document.Keys) > maxKeys {
		return keySet{}, fmt.Errorf("expected a key set with at most %d `keys`", maxKeys)
	}
	var set keySet
	for _, text := range document.Keys {
		var fields map[string]any
		var key jose.JSONWebKey
		err := json.Unmarshal(text, &fields)
		if err == nil {
			key, err = parseKey(fields)
		}
		if err != nil {
			id, _ := fields["kid"].(string)
			set.dropped = append(set.dropped, droppedKey{fmt.Sprintf("%.100s", id), fmt.Sprintf("%.200s", err)})
			continue
		}
		set.keys = append(set.keys, key)
	}
	return set, nil
}

func parseKey(fields map[string]any) (jose.JSONWebKey, error) {
	var key jose.JSONWebKey
	if err := normalize(fields); err != nil {
		return key, err
	}
	text, err := json.Marshal(fields)
	if err != nil {
		return key, err
	}
	if err := key.UnmarshalJSON(text); err != nil {
		return key, err
	}
	return key, verifies(key)
}

// coordinateBytes is the length of a coordinate on each curve.
var coordinateBytes = map[string]int{"P-256": 32, "P-384": 48, "P-521": 66}

// normalize rewrites what Kafka accepts and RFC 7517 does not: numbers in base64 with padding or in
// its standard alphabet, and coordinates with too many or too few leading zeros.
func normalize(fields map[string]any) error {
	// Certificates only repeat the key, and issuers write their thumbprints in many ways.
	for _, name := range []string{"x5c", "x5t", "x5t#S256", "x5u"} {
		delete(fields, name)
	}
	curve, _ := fields["crv"].(string)
	toURL := strings.NewReplacer("+", "-", "/", "_", "=", "", " ", "")
	for _, name := range []string{"n", "e", "x", "y"} {
		text, isText := fields[name].(string)
		if !isText {
			continue
		}
		number, err := base64.RawURLEncoding.DecodeString(toURL.Replace(text))
		if err != nil {
			return fmt.Errorf("its %q is not base64", name)
		}
		if size, known := coordinateBytes[curve]; known {
			number = bytes.TrimLeft(number, "\x00")
			number = append(make([]byte, max(size-len(number), 0)), number...)
		}
		fields[name] = base64.RawURLEncoding.EncodeToString(number)
	}
	return nil
}

// verifies returns why a key must not verify tokens, or nil.
func verifies(key jose.JSONWebKey) error {
	if key.Use != "" && key.Use != "sig" {
		return fmt.Errorf("its use is %q, not \"sig\"", key.Use)
	}
	switch public := key.Key.(type) {
	case *rsa.PublicKey:
		// RFC 7518, section 3.3, wants 2048; longer ones take time.
		if bits := public.N.BitLen(); bits < 2048 || bits > 8192 {
			return fmt.Errorf("it is an RSA key of %d bits, not of 2048 to 8192", bits)
		}
		return nil
	case *ecdsa.PublicKey, ed25519.PublicKey:
		return nil
	default:
		return errors.New("it is a secret or private key, with which every reader could sign tokens")
	}
}
