package clients

import (
	"context"
	"crypto/tls"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	kafka "github.com/segmentio/kafka-go"
	kafkasasl "github.com/segmentio/kafka-go/sasl"
	kafkaplain "github.com/segmentio/kafka-go/sasl/plain"
	kafkascram "github.com/segmentio/kafka-go/sasl/scram"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	xdg "github.com/xdg-go/scram"
)

// roundTrip writes records to a topic and returns what it reads there.
type roundTrip func(t *testing.T, topic string, records []record) []record

// roundTrips are the clients with the mechanisms that they know. Java's two SCRAM mechanisms are
// one class, and a start of Java takes seconds: each version has one of them.
func (g guarded) roundTrips() map[string]roundTrip {
	trips := map[string]roundTrip{
		"java 3.7 " + scramSHA512:              g.java(java37, scramSHA512),
		"java 3.7 " + plainText:                g.java(java37, plainText),
		"java 3.7 " + oauthBearer:              g.java(java37, oauthBearer),
		"sarama with tokens of their own form": g.sarama(plainText, sarama.SASLHandshakeV0),
	}
	for _, mechanism := range []string{scramSHA256, scramSHA512, plainText, oauthBearer} {
		trips["java 4.3 "+mechanism] = g.java(java43, mechanism)
		trips["franz-go "+mechanism] = g.franz(mechanism)
		trips["sarama "+mechanism] = g.sarama(mechanism, sarama.SASLHandshakeV1)
		trips["confluent-kafka "+mechanism] = g.confluent(mechanism)
		trips["kafka-python "+mechanism] = g.kafkaPython(mechanism)
		trips["kafkajs "+mechanism] = g.kafkaJS(mechanism)
		if mechanism != oauthBearer { // kcat's librdkafka is built without it, kafka-go has only that of a cloud
			trips["kcat "+mechanism] = g.kcat(mechanism)
			trips["kafka-go "+mechanism] = g.kafkaGo(mechanism)
		}
	}
	return trips
}

func (g guarded) kcat(mechanism string) roundTrip {
	return func(t *testing.T, topic string, records []record) []record {
		credentials := []string{
			"-X", "security.protocol=SASL_SSL", "-X", "ssl.ca.location=" + g.trusted,
			"-X", "sasl.mechanism=" + mechanism, "-X", "sasl.username=" + user, "-X", "sasl.password=" + password,
		}
		kcatProduce(t, g.address, topic, records, credentials...)
		output := kcat(t, g.address, append(credentials, "-C", "-t", topic, "-p", "0", "-o", "beginning", "-e", "-q", "-K", "\t")...).Run(t)
		return fromTabSeparated(t, output)
	}
}

// properties is a file that has Java clients authenticate.
func (g guarded) properties(t *testing.T, version, mechanism string) string {
	t.Helper()
	const security = "org.apache.kafka.common.security."
	lines := []string{"security.protocol=SASL_SSL", "ssl.truststore.type=PEM", "ssl.truststore.location=" + g.trusted, "sasl.mechanism=" + mechanism}
	credentials := fmt.Sprintf(`username="%s" password="%s";`, user, password)
	switch mechanism {
	case plainText:
		lines = append(lines, "sasl.jaas.config="+security+"plain.PlainLoginModule required "+credentials)
	case oauthBearer:
		lines = append(lines, "sasl.oauthbearer.token.endpoint.url="+g.tokens.URL+"/token",
			"sasl.login.callback.handler.class="+security+option(version, "oauthbearer.secured.", "oauthbearer.")+"OAuthBearerLoginCallbackHandler",
			"sasl.jaas.config="+security+`oauthbearer.OAuthBearerLoginModule required clientId="`+user+`" clientSecret="any";`)
	default:
		lines = append(lines, "sasl.jaas.config="+security+"scram.ScramLoginModule required "+credentials)
	}
	file := filepath.Join(t.TempDir(), "client.properties")
	writeFile(t, file, strings.Join(lines, "\n"))
	return file
}

func (g guarded) java(version, mechanism string) roundTrip {
	return func(t *testing.T, topic string, records []record) []record {
		credentials := g.properties(t, version, mechanism)
		produce := shellTool(t, version, "kafka-console-producer", "--bootstrap-server", g.address, "--topic", topic,
			option(version, "--producer.config", "--command-config"), credentials, option(version, "--property", "--reader-property"), "parse.key=true")
		produce.Input = tabSeparated(records)
		produce.Env = append(produce.Env, g.allowTokens())
		produce.Run(t)
		consume := shellTool(t, version, "kafka-console-consumer", "--bootstrap-server", g.address, "--topic", topic,
			option(version, "--consumer.config", "--command-config"), credentials, "--partition", "0", "--offset", "earliest",
			"--max-messages", strconv.Itoa(len(records)), "--timeout-ms", "30000",
			option(version, "--property", "--formatter-property"), "print.key=true")
		consume.Env = append(consume.Env, g.allowTokens())
		return fromTabSeparated(t, consume.Run(t))
	}
}

// allowTokens lets Java 4 ask the issuer for tokens.
func (g guarded) allowTokens() string {
	return "JAVA_TOOL_OPTIONS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + g.tokens.URL + "/token"
}

func (g guarded) franz(mechanism string) roundTrip {
	mechanisms := map[string]sasl.Mechanism{
		scramSHA256: scram.Auth{User: user, Pass: password}.AsSha256Mechanism(),
		scramSHA512: scram.Auth{User: user, Pass: password}.AsSha512Mechanism(),
		plainText:   plain.Auth{User: user, Pass: password}.AsMechanism(),
		oauthBearer: oauth.Oauth(func(context.Context) (oauth.Auth, error) {
			token, err := g.tokens.token(user)
			return oauth.Auth{Token: token}, err
		}),
	}
	return func(t *testing.T, topic string, records []record) []record {
		credentials := []kgo.Opt{kgo.DialTLSConfig(&tls.Config{RootCAs: g.pool}), kgo.SASL(mechanisms[mechanism])}
		franzProduce(t, g.address, topic, records, credentials...)
		return franzConsume(t, g.address, topic, len(records), credentials...)
	}
}

// sarama authenticates by the handshake of Kafka 0.10, whose tokens have no headers, or by that of
// 1.0.
func (g guarded) sarama(mechanism string, handshake int16) roundTrip {
	return func(t *testing.T, topic string, records []record) []record {
		config := saramaConfig(sarama.DefaultVersion)
		config.Net.TLS.Enable, config.Net.TLS.Config = true, &tls.Config{RootCAs: g.pool}
		credentials := &config.Net.SASL
		credentials.Enable, credentials.Mechanism, credentials.Version = true, sarama.SASLMechanism(mechanism), handshake
		credentials.User, credentials.Password, credentials.TokenProvider = user, password, g.tokens
		credentials.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &saramaSCRAM{mechanism: mechanism} }
		config.ApiVersionsRequest = handshake != sarama.SASLHandshakeV0 // it has no more than one of them
		saramaProduce(t, g.address, topic, records, config)
		return saramaConsume(t, g.address, topic, len(records), config)
	}
}

// saramaSCRAM is what applications give to sarama, which has no SCRAM of its own.
type saramaSCRAM struct {
	*xdg.ClientConversation

	mechanism string
}

// Begin implements sarama.SCRAMClient.
func (s *saramaSCRAM) Begin(name, secret, authorization string) error {
	hash := xdg.SHA256
	if s.mechanism == scramSHA512 {
		hash = xdg.SHA512
	}
	client, err := hash.NewClient(name, secret, authorization)
	if err == nil {
		s.ClientConversation = client.NewConversation()
	}
	return err
}

func (g guarded) kafkaGo(mechanism string) roundTrip {
	return func(t *testing.T, topic string, records []record) []record {
		var credentials kafkasasl.Mechanism = kafkaplain.Mechanism{Username: user, Password: password}
		if hash, is := map[string]kafkascram.Algorithm{scramSHA256: kafkascram.SHA256, scramSHA512: kafkascram.SHA512}[mechanism]; is {
			var err error
			if credentials, err = kafkascram.Mechanism(hash, user, password); err != nil {
				t.Fatal(err)
			}
		}
		writer := kafka.Writer{
			Addr: kafka.TCP(g.address), Topic: topic, RequiredAcks: kafka.RequireAll, BatchTimeout: 10 * time.Millisecond,
			Transport: &kafka.Transport{TLS: &tls.Config{RootCAs: g.pool}, SASL: credentials},
		}
		defer writer.Close()
		for _, r := range records {
			if err := writer.WriteMessages(t.Context(), kafka.Message{Key: []byte(r.Key), Value: []byte(r.Value)}); err != nil {
				t.Fatal(err)
			}
		}
		return franzConsume(t, g.Bootstrap(), topic, len(records))
	}
}

func (g guarded) confluent(mechanism string) roundTrip {
	credentials := []string{"security.protocol=SASL_SSL", "ssl.ca.location=" + g.trusted, "sasl.mechanism=" + mechanism}
	if mechanism == oauthBearer {
		credentials = append(credentials, "sasl.oauthbearer.method=oidc", "sasl.oauthbearer.token.endpoint.url="+g.tokens.URL+"/token",
			"sasl.oauthbearer.client.id="+user, "sasl.oauthbearer.client.secret=any")
	} else {
		credentials = append(credentials, "sasl.username="+user, "sasl.password="+password)
	}
	return confluentScript().roundTrip(g.address, func(*testing.T) []string { return credentials })
}

func (g guarded) kafkaPython(mechanism string) roundTrip {
	return kafkaPythonScript().roundTrip(g.address, func(t *testing.T) []string {
		credentials := []string{"security_protocol=SASL_SSL", "ssl_cafile=" + g.trusted, "sasl_mechanism=" + mechanism}
		if mechanism == oauthBearer {
			return append(credentials, "token="+g.newToken(t))
		}
		return append(credentials, "sasl_plain_username="+user, "sasl_plain_password="+password)
	})
}

func (g guarded) kafkaJS(mechanism string) roundTrip {
	return kafkaJSScript().roundTrip(g.address, func(t *testing.T) []string {
		credentials := []string{"ca=" + g.trusted, "mechanism=" + strings.ToLower(mechanism)}
		if mechanism == oauthBearer {
			return append(credentials, "token="+g.newToken(t))
		}
		return append(credentials, "user="+user, "password="+password)
	})
}

func (g guarded) newToken(t *testing.T) string {
	t.Helper()
	token, err := g.tokens.token(user)
	if err != nil {
		t.Fatal(err)
	}
	return token
}

// roundTrip has the script authenticate with arguments of its own.
func (s script) roundTrip(address string, credentials func(t *testing.T) []string) roundTrip {
	return func(t *testing.T, topic string, records []record) []record {
		s.produce(t, address, topic, records, credentials(t)...)
		return s.consume(t, address, topic, len(records), credentials(t)...)
	}
}
