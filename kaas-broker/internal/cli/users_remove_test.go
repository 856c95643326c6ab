package cli_test

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

const (
	testPassword = "long-enough-password"
	callTimeout  = 30 * time.Second
)

// deniedUser starts a cluster in which everybody may read all topics, but eve not the topic secret.
// Its leader is not the controller. The shell is that of the super user ada.
func deniedUser(t *testing.T, options ...brokertest.Option) (sh *clitest.Shell, leader string) {
	t.Helper()
	c := brokertest.StartCluster(t, 2, append(options, brokertest.Authorization(), brokertest.Config("super.users", "User:ada"))...)
	other := c.Broker(3 - c.Controller().ID())
	for _, topic := range []string{"secret", "quiet"} {
		c.CreateTopic(topic, 1, nil)
		c.MoveLeader(topic, 0, other)
	}
	for _, user := range []string{"ada", "bob", "eve"} {
		c.CreateUser(user, testPassword)
	}
	c.Allow("*", brokertest.Topic("*"), brokertest.Read)
	c.Deny("eve", brokertest.Topic("secret"), brokertest.Read)
	sh = clitest.NewShell(t, c.Controller().Addr())
	sh.Environ = append(sh.Environ, "KAAS_CLIENT_USERNAME=ada", "KAAS_CLIENT_PASSWORD="+testPassword)
	sh.Expect("produce -t secret classified", 0)
	return sh, other.Addr()
}

// beginLogin takes the first step of SCRAM, and returns the second.
func beginLogin(t *testing.T, address, user string) (conn *rawconn.Conn, finish func() error) {
	t.Helper()
	conn, err := rawconn.Dial(address, "", callTimeout)
	must.Succeed(t, err)
	t.Cleanup(func() { conn.Close() })
	_, err = conn.Call(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "SCRAM-SHA-512"}, callTimeout)
	must.Succeed(t, err)
	session, token, err := scram.Auth{User: user, Pass: testPassword}.AsSha512Mechanism().Authenticate(t.Context(), "")
	must.Succeed(t, err)
	step := func() error {
		response, err := conn.Call(&kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: token}, callTimeout)
		if err != nil {
			return err
		}
		answer := response.(*kmsg.SASLAuthenticateResponse)
		if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
			return err
		}
		_, token, err = session.Challenge(answer.SASLAuthBytes)
		return err
	}
	must.Succeed(t, step())
	return conn, step
}

func logIn(t *testing.T, address, user string) *rawconn.Conn {
	t.Helper()
	conn, finish := beginLogin(t, address, user)
	must.Succeed(t, finish())
	return conn
}

func fetchOf(topic string, wait time.Duration) *kmsg.FetchRequest {
	return &kmsg.FetchRequest{
		Version: 4, ReplicaID: -1, MinBytes: 1, MaxBytes: 1 << 20, MaxWaitMillis: int32(wait.Milliseconds()),
		Topics: []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{{PartitionMaxBytes: 1 << 20}}}},
	}
}

// readSecret returns nil if the connection may read that topic.
func readSecret(conn *rawconn.Conn) error {
	response, err := conn.Call(fetchOf("secret", 0), callTimeout)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.(*kmsg.FetchResponse).Topics[0].Partitions[0].ErrorCode)
}

func isClosed(err error) bool {
	return err != nil && !errors.Is(err, os.ErrDeadlineExceeded) && !errors.As(err, new(*kerr.Error))
}

func TestRemovedUserNeverReadsADeniedTopic(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(*testing.T, *clitest.Shell){
		"command": func(_ *testing.T, sh *clitest.Shell) {
			sh.Expect("users remove eve", 0, "!deny read", "eve has no open connections", "the DENY ACLs of eve stay")
		},
		"ACLs first": func(_ *testing.T, sh *clitest.Shell) { sh.Expect("acls delete eve --all", 0) },
		"manifest": func(_ *testing.T, sh *clitest.Shell) {
			sh.Stdin = "{apiVersion: kaas.rs/v1alpha1, kind: KafkaUser, metadata: {name: eve}, spec: {authorization: {type: simple, acls: []}}}"
			sh.Expect("apply -f -", 0, "rule removed")
		},
		"password first": func(t *testing.T, sh *clitest.Shell) {
			admin := logIn(t, sh.Address, "ada")
			for _, mechanism := range []int8{1, 2} {
				deletions := []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "eve", Mechanism: mechanism}}
				_, err := admin.Call(&kmsg.AlterUserSCRAMCredentialsRequest{Deletions: deletions}, callTimeout)
				must.Succeed(t, err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			sh, leader := deniedUser(t)
			busy, parked, bob := logIn(t, leader, "eve"), logIn(t, leader, "eve"), logIn(t, leader, "bob")
			_, finishLogin := beginLogin(t, leader, "eve")
			must.Succeed(t, parked.Send(fetchOf("quiet", time.Hour)))
			if err := readSecret(busy); !errors.Is(err, kerr.TopicAuthorizationFailed) {
				t.Fatalf("before the removal: %v", err)
			}
			removed, outcome := make(chan struct{}), make(chan error, 1)
			go func() {
				for last := false; ; {
					select {
					case <-removed:
						last = true
					default:
					}
					if err := readSecret(busy); last || !errors.Is(err, kerr.TopicAuthorizationFailed) {
						outcome <- err
						return
					}
				}
			}()
			remove(t, sh)
			close(removed)

			if err := <-outcome; !isClosed(err) {
				t.Fatalf("the fetch of the denied topic returned %v, want a closed connection", err)
			}
			if _, err := parked.Receive(callTimeout); !isClosed(err) {
				t.Errorf("the parked fetch returned %v, want a closed connection", err)
			}
			if finishLogin() == nil {
				t.Error("a login that began before the removal succeeded")
			}
			must.Succeed(t, readSecret(bob))
		})
	}
}

// A password in a JAAS entry stands for any credential that kaas cannot revoke, such as a certificate.
func TestRemovedUserWithASecondCredentialStaysDenied(t *testing.T) {
	t.Parallel()
	const entry = `org.apache.kafka.common.security.plain.PlainLoginModule required user_eve="second";`
	sh, leader := deniedUser(t, brokertest.Config("listener.name.sasl_plaintext.plain.sasl.jaas.config", entry))
	sh.Expect("users remove eve", 0)

	conn, err := rawconn.Dial(leader, "", callTimeout)
	must.Succeed(t, err)
	defer conn.Close()
	_, err = conn.Call(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"}, callTimeout)
	must.Succeed(t, err)
	_, err = conn.Call(&kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: []byte("\x00eve\x00second")}, callTimeout)
	must.Succeed(t, err)
	if err := readSecret(conn); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("the fetch of the denied topic returned %v", err)
	}
}

func TestRemovalThatCannotLockAUserOut(t *testing.T) {
	t.Parallel()
	sh, leader := deniedUser(t)
	sh.Expect("acls create CN=reports --allow 'write topic quiet' --deny 'read topic secret'", 0)
	sh.Expect("users remove CN=reports", 0, "allow write topic quiet", "!deny read", "the DENY ACLs of CN=reports stay")
	sh.Expect("acls list CN=reports", 0, "DENY READ TOPIC secret", "!ALLOW WRITE")
	sh.Expect("users remove ada", 1, "this command authenticates as ada", "nothing was changed")

	// A new password keeps the open connections, but ends a login with the old one.
	open := logIn(t, leader, "bob")
	_, finishLogin := beginLogin(t, leader, "bob")
	sh.Expect("users password bob", 0)
	must.Succeed(t, readSecret(open))
	if err := finishLogin(); !errors.Is(err, kerr.SaslAuthenticationFailed) {
		t.Errorf("the login with the old password returned %v", err)
	}
}
