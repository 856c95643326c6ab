package scram

import (
	"crypto/rand"

	"github.com/kaas-rs/kaas/kaas-auth"
)

type mechanism struct {
	algorithm
	verifiers auth.Verifiers
	salt      func() []byte
	spare     []byte // the secret while salt has none
}

// New returns the server side of a mechanism, [auth.ScramSHA256] or [auth.ScramSHA512]. The error
// is [ErrMechanism] for any other name.
//
// salt returns the secret from which the salts of unknown users are derived. It must be constant
// and the same on all servers of a cluster: a salt that changes reveals that its user does not
// exist. If salt is nil, the mechanism uses a random secret of its own. If verifiers is nil, no
// user exists.
func New(name string, verifiers auth.Verifiers, salt func() []byte) (auth.Mechanism, error) {
	algorithm, err := find(name)
	if err != nil {
		return nil, err
	}
	spare := make([]byte, 32)
	_, _ = rand.Read(spare) // never fails
	if salt == nil {
		salt = func() []byte { return spare }
	}
	return &mechanism{algorithm: algorithm, verifiers: verifiers, salt: salt, spare: spare}, nil
}

func (m *mechanism) Name() string { return m.name }

func (m *mechanism) Start(client auth.Client) auth.Exchange {
	return &exchange{mechanism: m, client: client}
}

// verifier returns a fake one for unknown users, which no password matches. It computes the fake
// for known users too, so that the timing reveals nothing.
func (m *mechanism) verifier(user string) (auth.Verifier, bool) {
	secret := m.salt()
	if len(secret) == 0 {
		secret = m.spare
	}
	invented := auth.Verifier{
		Salt:       formatSalt(m.mac(secret, []byte(m.name+" salt "+user))),
		StoredKey:  m.mac(secret, []byte(m.name+" key "+user)),
		ServerKey:  m.spare,
		Iterations: DefaultIterations,
	}
	if m.verifiers == nil {
		return invented, false
	}
	if verifier, known := m.verifiers.Verifier(user, m.name); known {
		return verifier, true
	}
	return invented, false
}
