package protocol_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

type authenticatorFunc func(*protocol.Conn) (string, error)

func (f authenticatorFunc) Begin(_ context.Context, c *protocol.Conn) (string, error) { return f(c) }

// requireSASL is an Authenticator that knows no client by its transport.
func requireSASL() protocol.Authenticator {
	return authenticatorFunc(func(*protocol.Conn) (string, error) { return "", nil })
}

// ownSASL are a program's handlers of SaslHandshake and SaslAuthenticate. The token "ada" starts a
// session without an end, "expired" one that has already ended, and any other token fails.
func ownSASL(beforeAuth bool) []protocol.API {
	start := func(_ context.Context, r *protocol.Request) protocol.FinishFunc {
		return func(context.Context) (protocol.Reply, error) {
			response := r.Message.ResponseKind()
			if request, is := r.Message.(*kmsg.SASLAuthenticateRequest); is {
				switch string(request.SASLAuthBytes) {
				case "ada":
					r.Conn.Authenticate("User:ada", time.Time{})
				case "expired":
					r.Conn.Authenticate("User:ada", time.Unix(1, 0))
				default:
					response.(*kmsg.SASLAuthenticateResponse).ErrorCode = 58
				}
			}
			return protocol.Reply{Message: response}, nil
		}
	}
	return []protocol.API{{Key: 17, BeforeAuth: beforeAuth, Start: start}, {Key: 36, BeforeAuth: beforeAuth, Start: start}}
}

func serveWithAuthenticator(t *testing.T, a protocol.Authenticator, apis ...protocol.API) *protocol.Server {
	t.Helper()
	return serve(t, protocol.Config{APIs: apis, Listeners: []protocol.Listener{
		{Name: "PLAINTEXT", Address: "127.0.0.1:0", Authenticator: a},
	}})
}

func TestAuthenticatorNamesTheClientCertificate(t *testing.T) {
	root, asked := newAuthority(t), make(chan string, 1)
	files := root.issue(t, "broker").write(t, t.TempDir())
	files.ClientAuth = protocol.ClientAuthRequested
	byCertificate := authenticatorFunc(func(c *protocol.Conn) (string, error) {
		if len(c.TLS().PeerCertificates) == 0 {
			return "User:ignored", errors.New("no certificate")
		}
		return "User:" + c.TLS().PeerCertificates[0].Subject.CommonName, nil
	})
	server := serve(t, protocol.Config{APIs: []protocol.API{principals(asked)}, Listeners: []protocol.Listener{
		{Name: "SSL", Address: "127.0.0.1:0", TLS: files, Authenticator: byCertificate},
	}})

	alice := dialTLS(t, server, &tls.Config{Certificates: []tls.Certificate{root.issue(t, "alice").pair(t)}})
	call[*kmsg.MetadataResponse](alice, metadataRequest())
	if got := <-asked; got != "User:alice" {
		t.Errorf("principal %q", got)
	}
	dialTLS(t, server, &tls.Config{}).closed()
}

func TestAuthenticatorRefusesRequests(t *testing.T) {
	own := serveWithAuthenticator(t, requireSASL(), append(ownSASL(true), metadata())...)
	none := serveWithAuthenticator(t, requireSASL(), metadata())
	for name, test := range map[string]struct {
		server *protocol.Server
		token  string
	}{
		"before authentication":       {own, ""},
		"after failed authentication": {own, "mallory"},
		"after the session":           {own, "expired"},
		"without SASL handlers":       {none, "ada"},
	} {
		t.Run(name, func(t *testing.T) {
			client := dial(t, test.server)
			if test.token != "" {
				client.handshake(1, "PLAIN")
				client.authenticate(test.token)
			}
			call[*kmsg.ApiVersionsResponse](client, kmsg.NewPtrApiVersionsRequest())
			client.send(metadataRequest())
			client.closed()
		})
	}
	t.Run("frame above 512 KiB", func(t *testing.T) {
		client := dial(t, own)
		client.write([]byte{0, 8, 0, 1})
		client.closed()
	})
	t.Run("SASL handler without BeforeAuth", func(t *testing.T) {
		client := dial(t, serveWithAuthenticator(t, requireSASL(), ownSASL(false)...))
		client.send(token("ada"))
		client.closed()
	})
}

func TestOwnSASLHandlersAuthenticate(t *testing.T) {
	asked := make(chan string, 1)
	server := serveWithAuthenticator(t, requireSASL(), append(ownSASL(true), principals(asked))...)
	for name, tokens := range map[string][]string{"once": {"ada"}, "again after the session": {"expired", "ada"}} {
		t.Run(name, func(t *testing.T) {
			client := dial(t, server)
			if got := client.handshake(1, "PLAIN"); got.ErrorCode != 0 {
				t.Fatalf("handshake: error %d", got.ErrorCode)
			}
			// Metadata is sent before the tokens have been answered.
			for _, text := range tokens {
				client.send(token(text))
			}
			want := client.send(metadataRequest())
			for range tokens {
				client.receive()
			}
			if got, _ := client.receive(); got != want {
				t.Fatalf("response %d, want %d", got, want)
			}
			if got := <-asked; got != "User:ada" {
				t.Errorf("principal %q", got)
			}
		})
	}
}

func TestConflictingAuthenticationIsRefused(t *testing.T) {
	early := metadata()
	early.BeforeAuth = true
	badge := mechanisms(badges{name: "BADGE"})
	named := func(*x509.Certificate) (string, error) { return "User:ada", nil }
	for name, test := range map[string]struct {
		listener protocol.Listener
		apis     []protocol.API
		want     string
	}{
		"BeforeAuth on Metadata":       {protocol.Listener{}, []protocol.API{early}, "before authentication"},
		"SASL handlers and Mechanisms": {protocol.Listener{Mechanisms: badge}, ownSASL(true), "by the server itself"},
		"Authenticator and Mechanisms": {protocol.Listener{Authenticator: requireSASL(), Mechanisms: badge}, nil, "excludes"},
		"Authenticator and Principal":  {protocol.Listener{Authenticator: requireSASL(), Principal: named}, nil, "excludes"},
	} {
		t.Run(name, func(t *testing.T) {
			test.listener.Name, test.listener.Address = "PLAINTEXT", "127.0.0.1:0"
			_, err := protocol.New(protocol.Config{APIs: test.apis, Listeners: []protocol.Listener{test.listener}})
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v, want an error with %q", err, test.want)
			}
		})
	}
}

func TestConnWithoutServerHasASession(t *testing.T) {
	now := time.Unix(1000, 0)
	if protocol.NewConn(protocol.ConnInfo{}).Authenticated(now) || new(protocol.Conn).Authenticated(now) {
		t.Error("authenticated without a principal")
	}
	conn := protocol.NewConn(protocol.ConnInfo{Principal: "User:ada"})
	if !conn.Authenticated(now) || conn.Principal() != "User:ada" {
		t.Errorf("principal %q, authenticated %t", conn.Principal(), conn.Authenticated(now))
	}
	conn.Authenticate("User:bob", now.Add(time.Second))
	if !conn.Authenticated(now) || conn.Principal() != "User:bob" {
		t.Errorf("principal %q, authenticated %t", conn.Principal(), conn.Authenticated(now))
	}
	if conn.Authenticated(now.Add(time.Second)) {
		t.Error("authenticated after the session has expired")
	}
}
