package user

import (
	"crypto/rand"
	"encoding/json"
	"reflect"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
)

// stateKey holds a passwordState in the user's Secret.
const stateKey = "kaas.state"

// passwordState is what the operator remembers of a user's password.
type passwordState struct {
	Credential auth.Credential `json:"credential"`
	// Newest is the password of Credential, and Published the one that applications see. They differ
	// until the brokers accept Newest. Both are empty for a verifier from the spec.
	Newest    string `json:"newest,omitempty"`
	Published string `json:"published,omitempty"`
	// NewestSource and PublishedSource are nil in a state that v0.0.5 or an earlier release wrote.
	NewestSource    *passwordSource `json:"newestSource,omitempty"`
	PublishedSource *passwordSource `json:"publishedSource,omitempty"`
	// OverlapEnd is when the password before Published stops working. Zero: no overlap is running.
	OverlapEnd time.Time `json:"overlapEnd,omitzero"`
}

// readState returns the zero state if a Secret has none that can be read.
func readState(data secretData) passwordState {
	var state passwordState
	if json.Unmarshal(data[stateKey], &state) != nil {
		return passwordState{}
	}
	return state
}

// setVerifier gives the credential a new revision if it changes.
func (s *passwordState) setVerifier(mechanism string, verifier auth.Verifier) {
	if s.Credential.Mechanism != mechanism || !reflect.DeepEqual(s.Credential.Verifier, verifier) {
		s.Credential = auth.Credential{Revision: rand.Text(), Mechanism: mechanism, Verifier: verifier}
	}
}

// setPassword starts a rotation if the password is a new one. The first password of a mechanism is
// published at once, because no other one works.
func (s *passwordState) setPassword(mechanism, password string, source *passwordSource) (err error) {
	s.NewestSource = source
	if password == s.Published {
		s.PublishedSource = source
	}
	verifier := s.Credential.Verifier
	switch {
	case s.Published == "" || s.Credential.Mechanism != mechanism:
		verifier, err = scram.NewVerifier(mechanism, auth.Secret(password), 0)
		s.Published, s.PublishedSource = password, source
	case password == s.Newest:
		return nil
	default:
		if s.Newest != s.Published { // Newest was never published, so it is the one to drop
			verifier.StoredKey, verifier.ServerKey = verifier.Previous.StoredKey, verifier.Previous.ServerKey
		}
		verifier, err = scram.Rotate(mechanism, verifier, auth.Secret(password))
	}
	s.setVerifier(mechanism, verifier)
	s.Newest, s.OverlapEnd = password, time.Time{}
	return err
}

// publish shows the newest password and starts the overlap, if the brokers have applied it.
func (s *passwordState) publish(appliedRevision string, overlap time.Duration) {
	if s.awaitsBrokers() && appliedRevision == s.Credential.Revision {
		s.Published, s.PublishedSource, s.OverlapEnd = s.Newest, s.NewestSource, time.Now().Add(overlap).UTC()
	}
}

// expire drops the previous password if the overlap is over, and reports whether it did.
func (s *passwordState) expire() bool {
	if s.OverlapEnd.IsZero() || time.Now().Before(s.OverlapEnd) {
		return false
	}
	verifier := s.Credential.Verifier
	verifier.Previous, s.OverlapEnd = auth.Keys{}, time.Time{}
	s.setVerifier(s.Credential.Mechanism, verifier)
	return true
}

// awaitsBrokers reports whether a rotation has begun and its password is not published yet.
func (s *passwordState) awaitsBrokers() bool {
	return s.Credential.Verifier.Previous.StoredKey != nil && s.OverlapEnd.IsZero()
}
