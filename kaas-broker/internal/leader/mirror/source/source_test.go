package source

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
)

// fakeDialer allows 192.0.2.0/24, and resolves every name to the given addresses.
func fakeDialer(dial func(context.Context, string, string) (net.Conn, error), resolved string) Dialer {
	return Dialer{
		Allowed: netip.MustParsePrefix("192.0.2.0/24").Contains, Dial: dial,
		Lookup: func(context.Context, string, string) (found []netip.Addr, _ error) {
			for address := range strings.FieldsSeq(resolved) {
				found = append(found, netip.MustParseAddr(address))
			}
			return found, nil
		},
	}
}

func TestDialsOnlyAllowedAddresses(t *testing.T) {
	for name, test := range map[string]struct {
		host, resolved, dialed string
		want                   error
	}{
		"allowed":         {"192.0.2.1", "", "192.0.2.1:9", syscall.ECONNREFUSED},
		"refused":         {"198.51.100.1", "", "", ErrNotAllowed},
		"refused name":    {"old.test", "198.51.100.1", "", ErrNotAllowed},
		"partly allowed":  {"old.test", "198.51.100.1 ::ffff:192.0.2.1 192.0.2.2", "192.0.2.1:9 192.0.2.2:9", syscall.ECONNREFUSED},
		"not a host name": {"a\x1bb", "192.0.2.1", "", ErrMalformed},
	} {
		var dialed []string
		_, err := fakeDialer(func(_ context.Context, _, address string) (net.Conn, error) {
			dialed = append(dialed, address)
			return nil, syscall.ECONNREFUSED
		}, test.resolved).connect(t.Context(), test.host+":9", nil)
		if !errors.Is(err, test.want) || !slices.Equal(dialed, strings.Fields(test.dialed)) {
			t.Errorf("%s: dialed %v: %v", name, dialed, err)
		}
	}
}

// The certificate must be for the host's name, although its address is dialed.
func TestVerifiesHostName(t *testing.T) {
	text, err := (&clientconfig.File{Path: "testdata/tls.properties"}).Inline(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	config, _ := clientconfig.ParseInline(text)
	config.TLS.Time = func() time.Time { return config.TLS.Certificates[0].Leaf.NotBefore.Add(time.Hour) }
	host := memnet.New().Host("192.0.2.1")
	listener, _ := host.Listen(t.Context(), "192.0.2.1:9")
	defer host.Kill()
	for name, want := range map[string]string{"localhost": "<nil>", "old.test": "for another host name"} {
		go func() {
			if conn, err := listener.Accept(); err == nil {
				tls.Server(conn, config.TLS).Handshake()
			}
		}()
		if _, err := fakeDialer(host.Dial, "192.0.2.1").connect(t.Context(), name+":9", config.TLS); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %s", name, err, want)
		}
	}
}

func TestExplainQuotesNothing(t *testing.T) {
	for _, cause := range []error{errors.ErrUnsupported, kerr.SaslAuthenticationFailed, syscall.ECONNRESET, ErrNotAllowed} {
		if err := Explain(fmt.Errorf("private: %w", cause)); strings.Contains(err.Error(), "private") || !errors.Is(err, cause) {
			t.Errorf("%v: %v", cause, err)
		}
	}
}

// FuzzFetchReply compares the decoder with kmsg's.
func FuzzFetchReply(f *testing.F) {
	row := kmsg.FetchResponseTopicPartition{
		Partition: 1, HighWatermark: 9, LogStartOffset: 2, RecordBatches: []byte("records"),
		AbortedTransactions: make([]kmsg.FetchResponseTopicPartitionAbortedTransaction, 2),
	}
	topic := kmsg.FetchResponseTopic{Topic: "t", TopicID: [16]byte{1}, Partitions: []kmsg.FetchResponseTopicPartition{row, {}}}
	for version := range uint8(3) {
		for topics := range 4 {
			response := kmsg.FetchResponse{Version: fetchOldest + int16(version), Topics: slices.Repeat([]kmsg.FetchResponseTopic{topic}, topics)}
			f.Add(version, response.AppendTo(nil))
		}
	}
	f.Fuzz(func(t *testing.T, version uint8, data []byte) {
		reference := kmsg.FetchResponse{Version: fetchOldest + int16(version%3)}
		reply := FetchReply{FetchResponse: reference, limit: 4}
		err := reply.ReadFrom(data)
		if reference.ReadFrom(data) != nil {
			return
		}
		var want []Fetched
		for _, topic := range reference.Topics {
			for _, p := range topic.Partitions {
				want = append(want, Fetched{topic.Topic, topic.TopicID, p.Partition, p.ErrorCode, p.HighWatermark, p.LogStartOffset, p.RecordBatches})
			}
		}
		fits := max(len(want), len(reference.Topics)) <= reply.limit
		if fits != (err == nil) || fits && fmt.Sprint(reply.Partitions) != fmt.Sprint(want) {
			t.Errorf("%v, %v, want %v", reply.Partitions, err, want)
		}
	})
}

func TestTokenEndpointMustBeAllowed(t *testing.T) {
	for resolved, want := range map[string]error{"198.51.100.1": ErrNotAllowed, "192.0.2.1": syscall.ECONNREFUSED} {
		dial := func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }
		client, err := fakeDialer(dial, resolved).Open("bootstrap.servers=192.0.2.1:9\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n" +
			"sasl.oauthbearer.token.endpoint.url=https://localhost/token\nsasl.jaas.config=x required clientId=a clientSecret=b;")
		if err != nil {
			t.Fatal(err)
		}
		_, _, err = client.config.SASL.Authenticate(t.Context(), "")
		if got := fmt.Sprint(Explain(err)); !strings.HasSuffix(got, "token from localhost: cannot connect to localhost:443: "+want.Error()) {
			t.Errorf("%s: %s", resolved, got)
		}
		client.Close()
	}
}
