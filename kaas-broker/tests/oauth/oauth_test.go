package oauth

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func kaas(t *testing.T, address, line string) harness.Command {
	return harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", address)}
}

// await repeats a command until it prints a text. It must never print the secret.
func await(t *testing.T, address, line, want string) {
	t.Helper()
	harness.Eventually(t, mirrorcli.Timeout, func() error {
		result := kaas(t, address, line).Try(t)
		output := result.Output + result.Errors
		if strings.Contains(output, secret) {
			t.Fatalf("kaas %s prints the secret:\n%s", line, output)
		}
		if !strings.Contains(output, want) {
			return fmt.Errorf("kaas %s does not print %q:\n%s", line, want, output)
		}
		return nil
	})
}

func TestClientsOutliveTheirTokens(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	tokens := startIssuer(t)
	for name, start := range map[string]func(*testing.T) (*harness.Broker, string){"kaas": tokens.startKaas, "Kafka": tokens.startKafka} {
		t.Run(name, func(t *testing.T) {
			remote, guarded := start(t)
			local := harness.Start(t, harness.Options{})
			here, right, wrong := local.Bootstrap(), tokens.properties(t, guarded, secret), tokens.properties(t, guarded, secret+"x")
			const refusal = "HTTP status 401 and invalid_client; check the client id, the client secret"
			await(t, guarded, "topics --command-config "+wrong, refusal)
			await(t, guarded, "produce -t in x --command-config "+wrong, refusal)
			await(t, here, "mirror create old --source-config "+wrong, refusal)
			await(t, here, "mirror push --topics out --target-config "+wrong, refusal)

			await(t, guarded, "topics create in --if-not-exists --command-config "+right, "in: ")
			kaas(t, here, "topics create out").Run(t)
			kaas(t, here, "mirror create old --topics in --source-config "+right).Run(t)
			ignore := func(string) {}
			producer := harness.Launch(t, kaas(t, guarded, "produce -t in --command-config "+right), ignore)
			consumer := harness.Launch(t, kaas(t, guarded, "consume -t in --from-beginning -n 2 --command-config "+right), ignore)
			push := harness.Launch(t, kaas(t, here, "mirror push --follow --topics out --target-config "+right), ignore)
			copies := func(value string) {
				producer.Say(t, value)
				kaas(t, here, "produce -t out "+value).Run(t)
				await(t, here, "consume -e -t in", value)
				await(t, remote.Bootstrap(), "consume -e -t out", value)
			}
			copies("before-expiry")
			tokens.awaitExpiry()
			copies("after-expiry")
			producer.Finish(t, mirrorcli.Timeout)
			consumer.Wait(t, mirrorcli.Timeout)
			push.Terminate(t, mirrorcli.Timeout)

			await(t, here, "mirror describe old -o json", guarded)
			if log := local.Log() + push.Errors(); strings.Contains(log, secret) {
				t.Errorf("the secret is in the log:\n%s", log)
			}
			if name == "Kafka" {
				await(t, remote.Bootstrap(), "clients", "it runs Apache Kafka")
			}
		})
	}
}

// The Secret of a KafkaMirror reaches the broker as it was written, without the command line.
func TestDeclaredMirror(t *testing.T) {
	harness.NeedKaas(t)
	tokens := startIssuer(t)
	source, guarded := tokens.startKaas(t)
	kaas(t, source.Bootstrap(), "produce -t orders first-value").Run(t)
	c, err := config.Load(config.Input{Args: []string{"--data-dir", t.TempDir(), "--listeners", "PLAINTEXT://127.0.0.1:0", "--health-addr", "off"}})
	if err != nil {
		t.Fatal(err)
	}
	terms := make(chan declare.Term, 1)
	target, err := broker.Open(t.Context(), broker.Options{Config: c, Elected: func(ctx context.Context, term declare.Term) {
		terms <- term
		<-ctx.Done()
	}})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = target.Run(t.Context()) })
	term := <-terms
	apply := func(url, secret string) error {
		return term.DeclareMirror(t.Context(), declare.DeclaredMirror{Name: "old", Source: []byte(strings.Join([]string{
			"\uFEFFbootstrap.servers=" + guarded, "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER ", "sasl.login.read.timeout.ms=1",
			"sasl.oauthbearer.token.endpoint.url=" + url, "sasl.oauthbearer.client.credentials.client.id=shop",
			"sasl.oauthbearer.client.credentials.client.secret=" + secret,
		}, "\r\n"))})
	}
	harness.Eventually(t, mirrorcli.Timeout, func() error { return apply(tokens.URL+"/token", secret) })
	await(t, target.Addr("PLAINTEXT").String(), "consume -e -t orders", "first-value")
	if got := fmt.Sprint(apply(tokens.URL+"/token", secret+"x")); !strings.Contains(got, "invalid_client") || strings.Contains(got, secret) {
		t.Errorf("with a wrong secret: %s", got)
	}
	if err := apply("file://"+t.TempDir()+"/token", secret); !errors.Is(err, declare.ErrRefused) {
		t.Errorf("with a token file: %v", err)
	}
}
