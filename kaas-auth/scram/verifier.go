package scram

import (
	"cmp"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"errors"
	"fmt"
	"hash"
	"math/big"
	"slices"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// The bounds of iterations are Kafka's
// (org.apache.kafka.common.security.scram.internals.ScramMechanism), and so is the default, which
// its tools take.
const (
	MinIterations     = 4096
	MaxIterations     = 16384
	DefaultIterations = 4096
)

// Why a verifier cannot be made, or a mechanism.
var (
	// ErrMechanism is UNSUPPORTED_SASL_MECHANISM (33) in Kafka.
	ErrMechanism = errors.New("unknown SCRAM mechanism")
	// ErrUnacceptable is UNACCEPTABLE_CREDENTIAL (93) in Kafka.
	ErrUnacceptable = errors.New("unacceptable credential")
)

// NewVerifier returns what a server keeps of a password, with a new salt. name is a mechanism's,
// [auth.ScramSHA256] or [auth.ScramSHA512]; zero iterations mean [DefaultIterations]. It takes some
// milliseconds of a processor.
func NewVerifier(name string, password auth.Secret, iterations int) (auth.Verifier, error) {
	random := make([]byte, sha256.Size)
	_, _ = rand.Read(random) // never fails
	return derive(name, password, formatSalt(random), cmp.Or(iterations, DefaultIterations))
}

// Rotate returns a verifier that accepts both the new password and the newest one of old. Clear
// its field Previous to end the rotation.
func Rotate(name string, old auth.Verifier, password auth.Secret) (auth.Verifier, error) {
	verifier, err := derive(name, password, old.Salt, old.Iterations)
	if err != nil {
		return auth.Verifier{}, err
	}
	verifier.Previous = auth.Keys{StoredKey: old.StoredKey, ServerKey: old.ServerKey}
	return verifier, nil
}

func derive(name string, password auth.Secret, salt []byte, iterations int) (auth.Verifier, error) {
	algorithm, err := find(name)
	if err != nil {
		return auth.Verifier{}, err
	}
	if password == "" {
		return auth.Verifier{}, fmt.Errorf("%w: the password is empty", ErrUnacceptable)
	}
	if err := checkIterations(iterations); err != nil {
		return auth.Verifier{}, err
	}
	salted, err := algorithm.saltPassword(password, salt, iterations)
	if err != nil {
		return auth.Verifier{}, err
	}
	return FromSalted(name, salt, salted, iterations)
}

// Check tells whether a verifier that was made elsewhere fits a mechanism. The error wraps
// [ErrMechanism] or [ErrUnacceptable].
func Check(name string, verifier auth.Verifier) error {
	algorithm, err := find(name)
	if err != nil {
		return err
	}
	size := algorithm.hash().Size()
	if len(verifier.Salt) == 0 || len(verifier.StoredKey) != size || len(verifier.ServerKey) != size {
		return fmt.Errorf("%w: %s needs a salt and two keys of %d bytes", ErrUnacceptable, name, size)
	}
	return checkIterations(verifier.Iterations)
}

// FromSalted returns the verifier of a password that the client has salted and hashed itself, as
// KIP-554 sends it.
func FromSalted(name string, salt, saltedPassword []byte, iterations int) (auth.Verifier, error) {
	algorithm, err := find(name)
	if err != nil {
		return auth.Verifier{}, err
	}
	if err := checkIterations(iterations); err != nil {
		return auth.Verifier{}, err
	}
	if len(salt) == 0 {
		return auth.Verifier{}, fmt.Errorf("%w: the salt is empty", ErrUnacceptable)
	}
	if size := algorithm.hash().Size(); len(saltedPassword) != size {
		return auth.Verifier{}, fmt.Errorf("%w: a salted password of %s has %d bytes, this one has %d",
			ErrUnacceptable, name, size, len(saltedPassword))
	}
	return algorithm.verifier(salt, saltedPassword, iterations), nil
}

// Matches reports whether the verifier, which was made for the mechanism, accepts the password.
// It takes some milliseconds of a processor, in proportion to the iterations.
func Matches(name string, verifier auth.Verifier, password auth.Secret) bool {
	algorithm, err := find(name)
	if err != nil {
		return false
	}
	salted, err := algorithm.saltPassword(password, verifier.Salt, verifier.Iterations)
	if err != nil {
		return false
	}
	made := algorithm.verifier(verifier.Salt, salted, verifier.Iterations)
	return subtle.ConstantTimeCompare(made.StoredKey, verifier.StoredKey)|
		subtle.ConstantTimeCompare(made.StoredKey, verifier.Previous.StoredKey) == 1
}

func checkIterations(iterations int) error {
	if iterations < MinIterations || iterations > MaxIterations {
		return fmt.Errorf("%w: %d iterations, it must be between %d and %d",
			ErrUnacceptable, iterations, MinIterations, MaxIterations)
	}
	return nil
}

// formatSalt writes random bytes as org.apache.kafka.clients.admin.UserScramCredentialUpsertion
// does: 130 bits as a number to the base of 36. Were ours any different, salts would tell who made a
// user, and which users are invented.
func formatSalt(random []byte) []byte {
	number := new(big.Int).SetBytes(random)
	mask := new(big.Int).Lsh(big.NewInt(1), 130)
	return number.Mod(number, mask).Append(nil, 36)
}

// algorithm has the functions of RFC 5802, section 3, over the hash of one mechanism.
type algorithm struct {
	name string
	hash func() hash.Hash
}

func find(name string) (algorithm, error) {
	switch name {
	case auth.ScramSHA256:
		return algorithm{name, sha256.New}, nil
	case auth.ScramSHA512:
		return algorithm{name, sha512.New}, nil
	default:
		return algorithm{}, fmt.Errorf("%w %q: there are %s and %s",
			ErrMechanism, name, auth.ScramSHA256, auth.ScramSHA512)
	}
}

func (a algorithm) saltPassword(password auth.Secret, salt []byte, iterations int) ([]byte, error) {
	return pbkdf2.Key(a.hash, string(password), salt, iterations, a.hash().Size())
}

func (a algorithm) verifier(salt, salted []byte, iterations int) auth.Verifier {
	return auth.Verifier{
		Salt:       salt,
		StoredKey:  a.sum(a.mac(salted, []byte("Client Key"))),
		ServerKey:  a.mac(salted, []byte("Server Key")),
		Iterations: iterations,
	}
}

// minKeyBytes is the shortest key for which HMAC does not panic with GODEBUG=fips140=only.
const minKeyBytes = 14

// mac accepts short keys, such as the empty one of a verifier without a previous password. HMAC
// pads every key with zeros, so the padding here does not change the result.
func (a algorithm) mac(key, message []byte) []byte {
	if len(key) < minKeyBytes {
		key = slices.Concat(key, make([]byte, minKeyBytes))
	}
	mac := hmac.New(a.hash, key)
	mac.Write(message)
	return mac.Sum(nil)
}

func (a algorithm) sum(message []byte) []byte {
	sum := a.hash()
	sum.Write(message)
	return sum.Sum(nil)
}
