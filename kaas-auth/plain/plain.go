package plain

import (
	"context"
	"fmt"
	"net/netip"
	"runtime"
	"strings"
	"unicode/utf8"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
)

type mechanism struct {
	verifiers auth.Verifiers
	turns     chan struct{} // holds one for each password that is being hashed
	lines     lines         // before the turns
}

// New returns the mechanism PLAIN. Share one among all listeners: it hashes passwords on at most
// half of the processors, so that the other half remains for authenticated clients. The same limit
// applies to each address in the shared queue, so a client that tries many passwords mostly delays
// itself. If verifiers is nil, no user exists.
func New(verifiers auth.Verifiers) auth.Mechanism {
	most := max(1, runtime.GOMAXPROCS(0)/2)
	return &mechanism{
		verifiers: verifiers,
		turns:     make(chan struct{}, most),
		lines:     lines{most: most, of: make(map[netip.Addr]*line)},
	}
}

func (m *mechanism) Name() string { return "PLAIN" }

func (m *mechanism) Start(client auth.Client) auth.Exchange {
	return &exchange{mechanism: m, client: client}
}

type exchange struct {
	*mechanism
	client auth.Client
	user   string
	ended  bool
}

func (e *exchange) User() string { return e.user }

// Step waits for its turn. The error is the context's when that ends first.
func (e *exchange) Step(ctx context.Context, token []byte) ([]byte, *auth.Login, error) {
	if e.ended {
		return nil, nil, fmt.Errorf("%w: the SASL exchange has ended", auth.ErrRefused)
	}
	e.ended = true
	user, password, err := parse(string(token))
	if err != nil {
		return nil, nil, err
	}
	e.user = user
	from := origin(e.client.Addr)
	own := e.lines.join(from)
	defer e.lines.leave(from)
	for _, turns := range []chan struct{}{own, e.turns} {
		select {
		case turns <- struct{}{}:
			defer func() { <-turns }()
		case <-ctx.Done():
			return nil, nil, fmt.Errorf("wait to check a password: %w", context.Cause(ctx))
		}
	}
	login := e.login(user, password)
	if login == nil {
		return nil, nil, fmt.Errorf("%w: invalid user or password", auth.ErrRefused)
	}
	return nil, login, nil
}

// parse reads an authorization id, which may be missing, the user's name and the password, with
// null characters between them.
func parse(message string) (user string, password auth.Secret, err error) {
	parts := strings.SplitN(message, "\x00", 4)
	switch {
	case len(parts) != 3 || !utf8.ValidString(message):
		return "", "", fmt.Errorf("%w: the message is not one of PLAIN", auth.ErrRefused)
	case parts[1] == "" || parts[2] == "":
		return "", "", fmt.Errorf("%w: user or password is missing", auth.ErrRefused)
	case parts[0] != "" && parts[0] != parts[1]:
		return "", "", fmt.Errorf("%w: the authorization id is not the user's name", auth.ErrRefused)
	}
	return parts[1], auth.Secret(parts[2]), nil
}

// login tries the verifiers of both mechanisms, and returns nil for a wrong password. Before that it
// hashes the password once for each, even if the user lacks one or does not exist. The timing thus
// reveals nothing, as long as users have scram.DefaultIterations.
func (e *exchange) login(user string, password auth.Secret) *auth.Login {
	if e.verifiers == nil {
		return nil
	}
	var missing []string
	for _, name := range []string{auth.ScramSHA512, auth.ScramSHA256} {
		verifier, known := e.verifiers.Verifier(user, name)
		if !known {
			missing = append(missing, name)
		} else if scram.Matches(name, verifier, password) {
			return auth.PasswordLogin(e.client, e.verifiers, user, name, verifier.StoredKey)
		}
	}
	// With GODEBUG=fips140=only, a salt below 16 bytes would be refused at once.
	unknownUser := auth.Verifier{Salt: []byte("the salt of an unknown user"), Iterations: scram.DefaultIterations}
	for _, name := range missing {
		scram.Matches(name, unknownUser, password)
	}
	return nil
}
