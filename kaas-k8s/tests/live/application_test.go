package live

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// credentials is the content of a user's Secret. An application needs nothing else.
type credentials map[string][]byte

// credentialsOf is empty if the user has no Secret.
func (n *namespace) credentialsOf(user string) (l credentials) {
	json.Unmarshal([]byte(n.get("secret/"+user, "{.data}")), &l)
	return l
}

// refusals ends a context at the first refused authentication, which the client would try again.
type refusals context.CancelCauseFunc

func (r refusals) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if errors.Is(err, kerr.SaslAuthenticationFailed) {
		r(err)
	}
}

// produce authenticates on new connections and writes one record. It repeats that until a broker
// takes the record or denies access.
func (l credentials) produce(topic string) error {
	err := l.tryProduce(topic)
	for deadline := time.Now().Add(waitTimeout); err != nil && !isDenial(err) && len(l) > 0 && time.Now().Before(deadline); {
		time.Sleep(200 * time.Millisecond)
		err = l.tryProduce(topic)
	}
	return err
}

// isDenial tells a broker's answer about access from a failure on the way to it.
func isDenial(err error) bool {
	return errors.Is(err, kerr.SaslAuthenticationFailed) || errors.Is(err, kerr.TopicAuthorizationFailed) ||
		errors.Is(err, kerr.ClusterAuthorizationFailed)
}

// tryProduce gives up well before those who wait for it, so one stuck client fails no test.
func (l credentials) tryProduce(topic string) error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout/6)
	defer cancel()
	ctx, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	options, err := l.options()
	if err != nil {
		return err
	}
	options = append(options, kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(-1), kgo.WithHooks(refusals(refuse)))
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	err = client.ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr()
	return errors.Join(err, context.Cause(ctx))
}

// options connect a client as this user.
func (l credentials) options() ([]kgo.Opt, error) {
	encryption, err := l.tlsConfig()
	if err != nil {
		return nil, err
	}
	dialer := &tls.Dialer{NetDialer: tcpDialer, Config: encryption}
	options := []kgo.Opt{kgo.SeedBrokers(strings.Split(string(l["bootstrap.servers"]), ",")...), retryMissingNames(dialer.DialContext)}
	password := scram.Auth{User: string(l["username"]), Pass: string(l["password"])}
	switch string(l["sasl.mechanism"]) {
	case "SCRAM-SHA-512":
		options = append(options, kgo.SASL(password.AsSha512Mechanism()))
	case "SCRAM-SHA-256":
		options = append(options, kgo.SASL(password.AsSha256Mechanism()))
	}
	return options, nil
}

// tlsConfig has the user's certificate, unless the user has a password.
func (l credentials) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(l["ssl.truststore.crt"])
	if len(l["sasl.mechanism"]) > 0 {
		return config, nil
	}
	certificate, err := tls.X509KeyPair(l["user.crt"], l["user.key"])
	config.Certificates = []tls.Certificate{certificate}
	return config, err
}

func (l credentials) isRefused() bool {
	return errors.Is(l.tryProduce(string(l["username"])), kerr.SaslAuthenticationFailed)
}

// authLoop is an application that starts again and again, each time with the present Secret.
type authLoop struct {
	n         *namespace
	user      string
	succeeded atomic.Int64
	end       func()
}

// startAuthLoop fails the test if a single authentication is refused.
func (n *namespace) startAuthLoop(user string) *authLoop {
	var ended atomic.Bool
	var work sync.WaitGroup
	l := &authLoop{n: n, user: user}
	l.end = sync.OnceFunc(func() {
		ended.Store(true)
		work.Wait()
		n.t.Logf("%d clients have logged in and written a record", l.succeeded.Load())
	})
	n.t.Cleanup(l.end)
	work.Go(func() {
		for ; !ended.Load(); time.Sleep(250 * time.Millisecond) {
			switch err := n.credentialsOf(user).tryProduce(user); {
			case err == nil:
				l.succeeded.Add(1)
			case errors.Is(err, kerr.SaslAuthenticationFailed):
				n.t.Errorf("the password in the Secret is refused: %v", err)
			default:
				n.t.Logf("a client has given up: %v", err)
			}
		}
	})
	return l
}

// goOn waits for authentications that begin from now on.
func (l *authLoop) goOn() {
	l.n.t.Helper()
	before := l.succeeded.Load()
	l.n.eventually("clients log in", func() bool { return l.succeeded.Load() > before+5 })
}
