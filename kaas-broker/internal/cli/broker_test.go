package cli_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// serve runs a broker until the test ends or stop is called. It sends its controller terms to terms.
func serve(t *testing.T, terms chan<- declare.Term, in config.Input) (b *broker.Broker, stop func()) {
	t.Helper()
	return serveWith(t, broker.Options{Elected: func(ctx context.Context, term declare.Term) {
		select {
		case terms <- term:
		case <-ctx.Done():
		}
		<-ctx.Done()
	}}, in)
}

func serveWith(t *testing.T, o broker.Options, in config.Input) (b *broker.Broker, stop func()) {
	t.Helper()
	in.Args = append(in.Args, "--health-addr", "off", "--listeners", "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0")
	c, err := config.Load(in)
	if err != nil {
		t.Fatal(err)
	}
	o.Config = c
	o.MayCreateCluster = func(context.Context) error { return nil }
	b, err = broker.Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := b.Run(ctx); err != nil {
			t.Error(err)
		}
	}()
	stop = func() {
		cancel()
		<-ended
	}
	t.Cleanup(stop)
	return b, stop
}

func softDelete(t *testing.T, term declare.Term, name string) uuid.UUID {
	t.Helper()
	topic, found := term.Assignment().Named(name)
	if !found {
		t.Fatalf("no topic %s", name)
	}
	if err := term.Keep(t.Context(), topic.ID, time.Hour); err != nil {
		t.Fatal(err)
	}
	return topic.ID
}

func TestRestore(t *testing.T) {
	t.Parallel()
	terms := make(chan declare.Term)
	b, _ := serve(t, terms, config.Input{})
	term, sh := <-terms, clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Expect("topics create orders -c retention.ms=60000000", 0)
	sh.Expect("produce -t orders first", 0)
	sh.Expect("topics restore orders", 1, "not among the soft-deleted topics")
	first := admin.FormatTopicID(softDelete(t, term, "orders"))
	sh.Expect("topics list --deleted", 0, "orders "+first+" 1 ")
	sh.Await("__complete topics restore ''", 0, "orders :4")
	sh.Expect("topics clone orders", 2, "name two topics")
	sh.Expect("topics clone orders copy --snapshot=", 2, "invalid snapshot name")
	sh.Expect("topics restore orders --dry-run", 0, "would be restored")
	sh.Expect("topics restore other --id "+first, 1, "no soft-deleted topic has this name")
	sh.Expect("topics list", 0, "!orders", "!other")

	sh.Expect("produce -t orders second", 0)
	sh.Expect("topics restore orders --dry-run", 1, "TOPIC_ALREADY_EXISTS")
	sh.Expect("topics restore orders", 1, "TOPIC_ALREADY_EXISTS")
	second := softDelete(t, term, "orders")
	sh.Expect("topics restore orders", 1, "choose one with --id", first, admin.FormatTopicID(second))
	sh.Expect("topics restore orders --id "+first, 0, "orders: restored")
	sh.Expect("topics restore orders --id "+first, 1, "TOPIC_ALREADY_EXISTS")
	sh.Expect("consume -t orders --from-beginning --max-messages 1", 0, "first")
	sh.Expect("config -t orders", 0, "retention.ms topic 60000000", "!kaas.restore")
	sh.Expect("topics list --deleted -o json", 0, `"id": "`+second.String())
	sh.Expect("topics describe orders", 0, "Id: "+first)
	sh.Expect("topics list --deleted", 0, "!"+first)
	sh.Expect("topics delete orders", 0)
	sh.Expect("topics restore orders --id "+second.String(), 0, "orders: restored")
}

func TestCredentialsFromTheEnvironment(t *testing.T) {
	t.Parallel()
	terms := make(chan declare.Term)
	b, _ := serve(t, terms, config.Input{
		Args: []string{"--override", "authorizer.class.name=" + config.StandardAuthorizer, "--override", "super.users=User:ANONYMOUS"},
		// A broker that is started from a client's shell ignores these.
		Environ: []string{
			"KAAS_CLIENT_USERNAME=a", "KAAS_CLIENT_PASSWORD=b", "KAAS_CLIENT_SASL_MECHANISM=PLAIN", "KAAS_CLIENT_SECURITY_PROTOCOL=SSL",
			"KAAS_CLIENT_SSL_TRUSTSTORE_LOCATION=/none", "KAAS_COMMAND_CONFIG=/none",
		},
	})
	term, admin := <-terms, clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	const password = `a "b" \ ${c}`
	passwordFile := write(t, password)
	admin.Expect("users add ada --allow 'all topic orders' --password-file '"+passwordFile+"'", 0)
	admin.Expect("topics create orders secret", 0)
	with := func(variables ...string) *clitest.Shell {
		sh := clitest.NewShell(t, b.Addr("SASL_PLAINTEXT").String())
		sh.Environ = slices.Concat(sh.Environ, variables)
		return sh
	}
	ada := with("KAAS_CLIENT_USERNAME=ada", "KAAS_CLIENT_PASSWORD="+password)
	ada.Await("topics describe orders secret", 1, "Topic: orders", "secret: TOPIC_AUTHORIZATION_FAILED")
	ada.Await("status", 0, "Warning: the volumes were not checked", "problems are unknown", "!No problems")
	b.SetProblems("test", []declare.Problem{{Topic: "orders", Message: "orders is odd"}, {Topic: "secret", Message: "secret is odd"}})
	admin.Expect("acls create ada --allow 'describe,describe-configs cluster'", 0)
	ada.Await("status", 1, "Problem: broker 0: orders is odd", "details need Describe on that topic", "!secret")
	admin.Expect("acls delete ada --allow 'describe,describe-configs cluster'", 0)
	admin.Expect("acls list system:web", 0, "write User:system:web")
	admin.Expect("acls delete system:web --all", 1, "write User:system:web")
	ada.Expect("produce -t orders hello", 0)
	ada.Expect("topics delete orders --dry-run", 0, "would be deleted")
	admin.Expect("acls create ada --allow 'read topic secret' --allow 'read group billing'", 0)
	admin.Await("groups reset-offsets billing -t orders --to 0", 0)
	ada.Await("topics delete secret --dry-run", 1, "do not allow Delete on the topic", "!would be")
	ada.Await("groups delete billing --dry-run", 1, "do not allow Delete on the group", "!would be")
	consumer, err := kgo.NewClient(kgo.SeedBrokers(b.Addr("PLAINTEXT").String()),
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.ServerSideBalancer())
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	ada.Await("groups describe billing", 0, "Group type: consumer")
	ada.Expect("groups delete billing --dry-run", 1, "do not allow Delete on the group")
	for _, line := range []string{"topics", "produce -t orders hello"} {
		ada.Expect(line+" -b "+b.Addr("PLAINTEXT").String(), 1, "does not use SASL")
	}
	with("KAAS_CLIENT_SECURITY_PROTOCL=SSL").Expect("topics", 1, "is unknown")
	with("KAAS_CLIENT_SECURITY_PROTOCOL=PLAINTEXT", "KAAS_CLIENT_SSL_TRUSTSTORE_TYPE=PEM").Expect("topics", 1, "would ignore")
	with("KAAS_CLIENT_USERNAME=ada").Expect("topics", 1, "set both")
	with("KAAS_CLIENT_USERNAME=ada", "KAAS_CLIENT_PASSWORD=wrong").Expect("topics", 1, "SASL_AUTHENTICATION_FAILED")

	file := write(t, admin.Expect("users password ada -o properties --password-file '"+passwordFile+"'", 0).Stdout)
	with("KAAS_COMMAND_CONFIG="+file, "KAAS_CLIENT_USERNAME=eve", "KAAS_CLIENT_PASSWORD=x").Expect("topics", 0, "orders")

	id := softDelete(t, term, "orders")
	ada.Expect("topics list --deleted", 1, "CLUSTER_AUTHORIZATION_FAILED")
	ada.Expect("topics restore orders --id "+id.String(), 1, "needs Alter on the cluster")
}

func write(t *testing.T, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestVolumesDryRun(t *testing.T) {
	t.Parallel()
	b, _ := serve(t, nil, config.Input{Args: []string{"--data-dir", t.TempDir(), "--log-dirs", "gold=" + t.TempDir() + ":reserved"}})
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Expect("produce -t orders hello", 0)
	sh.Await("volumes move -t orders gold --dry-run", 0, "orders-0 would move to gold", "1 partition would move")
	sh.Await("volumes drain default --to gold --dry-run -o json", 0, `"to": "gold"`)
	sh.Await("volumes", 0, "default 1 ", "gold 0 ", "!moves")
}

// No broker lists the partition, but the controller knows that it is on another volume.
func TestDrainBesideAMissingVolume(t *testing.T) {
	t.Parallel()
	data, old := t.TempDir(), "old="+t.TempDir()+":cordoned"
	b, stop := serve(t, nil, config.Input{Args: []string{"--data-dir", data, "--log-dirs", old + ",gold=" + t.TempDir()}})
	clitest.NewShell(t, b.Addr("PLAINTEXT").String()).Await("topics create orders --config kaas.volumes=gold", 0)
	stop()
	b, _ = serve(t, nil, config.Input{Args: []string{"--data-dir", data, "--log-dirs", old}})
	clitest.NewShell(t, b.Addr("PLAINTEXT").String()).Await("volumes drain old --timeout 2s", 0, "old is empty")
}

func TestDrainDryRun(t *testing.T) {
	t.Parallel()
	b, _ := serve(t, nil, config.Input{})
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Expect("brokers drain 0", 1)
	sh.Expect("brokers drain 0 --dry-run", 1, "no other broker")
	sh.Expect("brokers drain 7 --dry-run", 1, "not running")
}
