package scram

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// exchange is one authentication attempt: the client's name and nonce, our salt, the client's
// proof, our signature.
type exchange struct {
	*mechanism
	client   auth.Client
	first    clientFirst
	answer   string // ours to the first message; empty before
	nonce    string // the client's and ours
	verifier auth.Verifier
	known    bool
	ended    bool
}

func (e *exchange) User() string { return e.first.user }

func (e *exchange) Step(_ context.Context, token []byte) ([]byte, *auth.Login, error) {
	if e.ended {
		return nil, nil, fmt.Errorf("%w: the SASL exchange has ended", auth.ErrRefused)
	}
	if e.answer == "" {
		answer, err := e.begin(string(token))
		e.ended = err != nil
		return answer, nil, err
	}
	e.ended = true
	return e.finish(string(token))
}

func (e *exchange) begin(message string) ([]byte, error) {
	first, err := parseFirst(message)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", auth.ErrRefused, err)
	}
	e.first = first
	e.verifier, e.known = e.mechanism.verifier(first.user)
	e.nonce = first.nonce + rand.Text()
	e.answer = fmt.Sprintf("r=%s,s=%s,i=%d",
		e.nonce, base64.StdEncoding.EncodeToString(e.verifier.Salt), e.verifier.Iterations)
	return []byte(e.answer), nil
}

func (e *exchange) finish(message string) ([]byte, *auth.Login, error) {
	final, err := parseFinal(message, e.first.header)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", auth.ErrRefused, err)
	}
	signed := []byte(e.first.bare + "," + e.answer + "," + final.unproven)
	keys, proven := e.checkProof(final.proof, signed)
	// librdkafka before 2.6.1 puts its own nonce before ours once more.
	if !proven || !e.known || !strings.HasSuffix(final.nonce, e.nonce) {
		return nil, nil, fmt.Errorf("%w: invalid user or password", auth.ErrRefused)
	}
	signature := e.mac(keys.ServerKey, signed)
	authenticated := auth.PasswordLogin(e.client, e.verifiers, e.first.user, e.name, keys.StoredKey)
	return []byte("v=" + base64.StdEncoding.EncodeToString(signature)), authenticated, nil
}

// checkProof returns the keys of the password that the client has proven. It always tries
// both passwords, so the time does not tell whether a rotation is under way.
func (e *exchange) checkProof(proof, signed []byte) (keys auth.Keys, proven bool) {
	current := e.isProof(proof, signed, e.verifier.StoredKey)
	if e.isProof(proof, signed, e.verifier.Previous.StoredKey) {
		return e.verifier.Previous, true
	}
	return auth.Keys{StoredKey: e.verifier.StoredKey, ServerKey: e.verifier.ServerKey}, current
}

// isProof reports whether the proof hides the key whose hash is storedKey. No hash is empty, so
// nothing proves an empty storedKey.
func (e *exchange) isProof(proof, signed, storedKey []byte) bool {
	key := e.mac(storedKey, signed)
	if len(proof) != len(key) {
		return false
	}
	subtle.XORBytes(key, key, proof)
	return subtle.ConstantTimeCompare(e.sum(key), storedKey) == 1
}
