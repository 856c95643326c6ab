package auth

import "bytes"

// The names of the mechanisms that a Verifier is made for.
const (
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
)

// Verifier is what a server keeps instead of a password (RFC 5802, section 3). An attacker who has
// it can impersonate the server, and guess passwords offline.
type Verifier struct {
	Salt       []byte `json:"salt"`
	StoredKey  []byte `json:"storedKey"`
	ServerKey  []byte `json:"serverKey"`
	Iterations int    `json:"iterations"`
	// Previous is set during a rotation, while the password before this one is still accepted. SCRAM
	// sends the salt before it sees a proof, so both passwords share Salt and Iterations.
	Previous Keys `json:"previous,omitzero"`
}

// Keys are the part of a Verifier that depends on the password.
type Keys struct {
	StoredKey []byte `json:"storedKey"`
	ServerKey []byte `json:"serverKey"`
}

// Credential is a verifier that another system, such as an operator, manages for a user.
type Credential struct {
	// Revision changes whenever the rest does. It must tell nothing about the password.
	Revision  string   `json:"revision"`
	Mechanism string   `json:"mechanism"`
	Verifier  Verifier `json:"verifier"`
}

// Verifiers finds what a user's password is checked against, for a mechanism's name. It never
// blocks.
type Verifiers interface {
	Verifier(user, mechanism string) (Verifier, bool)
}

// PasswordLogin is the login of a user who has proven the password with this stored key. It is
// revoked once the user's verifier for the mechanism no longer has that key.
func PasswordLogin(client Client, verifiers Verifiers, user, mechanism string, storedKey []byte) *Login {
	return &Login{
		Subject: Subject{Principal: "User:" + user, Addr: client.Addr},
		Revoked: func() bool {
			now, known := verifiers.Verifier(user, mechanism)
			return !known || !bytes.Equal(now.StoredKey, storedKey) && !bytes.Equal(now.Previous.StoredKey, storedKey)
		},
	}
}
