package auth

import (
	"context"
	"crypto/tls"
	"errors"
	"net/netip"
	"time"
)

// Mechanism is a SASL authentication mechanism. A listener has a list of them.
type Mechanism interface {
	// Name is what clients ask for, such as "SCRAM-SHA-512".
	Name() string
	// Start begins an authentication exchange. It never blocks.
	Start(c Client) Exchange
}

// Client describes the client that wants to authenticate.
type Client struct {
	Listener string
	Addr     netip.Addr
	TLS      *tls.ConnectionState // nil on plaintext connections
}

// Exchange is one authentication attempt. It belongs to one connection and ends with the first
// Login or error.
type Exchange interface {
	// Step takes what the client has sent and returns what to answer. done is nil while more has to
	// come. Errors wrap ErrRefused when the client is to blame; the answer is then for the client,
	// too, where a mechanism has one.
	Step(ctx context.Context, token []byte) (answer []byte, done *Login, err error)
}

// ClaimedUser is the unverified name that the client of an exchange has sent, for audit logs. It is
// empty unless the exchange has the optional method User() string.
func ClaimedUser(e Exchange) string {
	if named, is := e.(interface{ User() string }); is {
		return named.User()
	}
	return ""
}

// Login is the result of a successful exchange.
type Login struct {
	Subject Subject
	Expires time.Time // when the credentials end; zero: never
	// Revoked reports whether the credentials have been removed since the exchange looked them up. It
	// may be nil, and never blocks. A server asks after it has listed the connection under its
	// ClaimedUser, so a concurrent removal of the user either finds the connection or fails the login.
	Revoked func() bool
}

// ErrRefused means that authentication failed: the credentials are wrong, or a message is
// malformed. The text of errors that wrap it may be shown to the client: it does not say which
// users exist, and holds no secret.
var ErrRefused = errors.New("authentication failed")
