package cli_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster/clustertest"
)

// expectOnSite is clitest.Shell.Expect for a cluster in virtual time, where each failure has code
// 1.
func expectOnSite(s *clustertest.Site, line string, code int, texts ...string) {
	s.T.Helper()
	output, succeeded := s.Try(line)
	if succeeded != (code == 0) || !(clitest.Result{Stdout: output}).Matches(0, texts) {
		s.T.Errorf("kaas %s: want exit code %d and %q, got success %t and\n%s", line, code, texts, succeeded, output)
	}
}

// connectToEach opens one idle connection to each broker.
func connectToEach(s *clustertest.Site, options ...kgo.Opt) {
	for _, seed := range s.NewClient(append(options, kgo.ConnIdleTimeout(10*time.Minute))...).SeedBrokers() {
		_, err := kmsg.NewPtrMetadataRequest().RequestWith(s.T.Context(), seed)
		must.Succeed(s.T, err)
	}
}

func TestClientsOfAllBrokers(t *testing.T) {
	clustertest.Play(t, testcluster.Options{Brokers: 3}, func(s *clustertest.Site) {
		expectOnSite(s, "clients -o json", 0, `"count": 0, "connections": [], "failedBrokers": []`)
		s.Kaas("topics create orders")
		s.Kaas("quotas set --client-id greedy producer_byte_rate=100")
		connectToEach(s, kgo.ClientID("idle"), kgo.SoftwareNameAndVersion("old-lib", "0.9"), kgo.Dialer(s.Client(7)))
		connectToEach(s, kgo.ClientID("odd\n\t\x1b[2J\xff"+strings.Repeat("x", 245)), kgo.Dialer(s.Client(8)))
		plain := kgo.ProducerBatchCompression(kgo.NoCompression())
		must.Succeed(s.T, s.NewClient(kgo.ClientID("greedy"), plain).ProduceSync(s.T.Context(), &kgo.Record{Topic: "orders", Value: make([]byte, 9000)}).FirstErr())
		busy := s.NewClient(kgo.ClientID("busy"), plain)
		for range 120 {
			busy.Produce(s.T.Context(), &kgo.Record{Topic: "orders", Value: make([]byte, 1000)}, nil)
			time.Sleep(100 * time.Millisecond)
		}

		expectOnSite(s, "clients", 0, fmt.Sprintf("THROTTLED %d ANONYMOUS 10.100.0.1:", s.Leader("orders", 0)),
			"PLAINTEXT idle old-lib 0.9 12s 0 B 0 B 0 0%", `odd\n\t\x1b[2J`, "xx...", "!\x1b")
		expectOnSite(s, "clients list --group-by client-id", 0, "THROTTLED busy ", "100%", "idle 3 0 B")
		expectOnSite(s, "clients list --client-id greedy -o json", 0, `"throttledPercent": 100`, "!busy")
		expectOnSite(s, "clients list --group-by library -o json", 0, `"name": "old-lib/0.9", "connections": 3`)
		expectOnSite(s, "clients list --group-by user --library old-lib --listener plaintext --broker 1,3", 0, "ANONYMOUS 2 ")
		expectOnSite(s, "clients list --listener other", 0, "!ANONYMOUS")
		expectOnSite(s, "clients list --broker 9", 1, "there is no broker 9")

		expectOnSite(s, "clients close --address 10.100.0.7 --dry-run", 0, "3 connections would be closed")
		expectOnSite(s, "clients close --address 10.100.0.7:1", 0, "0 connections closed")
		expectOnSite(s, "clients close --client-id idle --user ada", 0, "0 connections closed")
		expectOnSite(s, "clients close --address 10.100.0.8/30", 0, "3 connections closed", "!idle")
		expectOnSite(s, "clients close --client-id idle", 0, "3 connections closed")
		expectOnSite(s, "clients", 0, "busy", "!idle", "!odd")
	})
}

func TestClientsBesideAFailedBroker(t *testing.T) {
	clustertest.Play(t, testcluster.Options{Brokers: 3}, func(s *clustertest.Site) {
		failed := s.Process(s.Controller()%3 + 1)
		connectToEach(s)
		// Another broker forwards the request, on a connection that matches the filter.
		heal := s.Inject(s.Cut(testcluster.Clients, failed.Node))
		expectOnSite(s, "clients close --user ANONYMOUS", 0, "3 connections closed")
		heal()

		connectToEach(s, kgo.ClientID("shop"))
		failed.Freeze(true)
		defer failed.Freeze(false)
		name := fmt.Sprint("broker ", failed.Node)
		expectOnSite(s, "clients list --group-by client-id", 1, "shop 2 ", name+" are missing")
		time.Sleep(20 * time.Second)
		expectOnSite(s, "clients close --client-id shop", 1, "2 connections closed", name+" may still have such connections: it is fenced")
	})
}

func TestCutOffAUserWhosePasswordHasLeaked(t *testing.T) {
	t.Parallel()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must.Succeed(t, err)
	t.Cleanup(func() { log.Close() })
	b, _ := serveWith(t, broker.Options{Logger: zerolog.New(log)}, config.Input{Args: []string{
		"--override", "authorizer.class.name=" + config.StandardAuthorizer, "--override", "super.users=User:ANONYMOUS",
	}})
	admin, ada := clitest.NewShell(t, b.Addr("PLAINTEXT").String()), clitest.NewShell(t, b.Addr("SASL_PLAINTEXT").String())
	admin.Stdin = "long-enough-password"
	ada.Environ = append(ada.Environ, "KAAS_CLIENT_USERNAME=ada", "KAAS_CLIENT_PASSWORD="+admin.Stdin)
	admin.Expect("topics create orders", 0)
	admin.Expect("users add ada --password-file -", 0, "!connection")
	admin.Expect("users add 'the shop' --password-file - --allow 'write topic orders'", 0)
	shop, err := kgo.NewClient(kgo.SeedBrokers(ada.Address), kgo.DisableIdempotentWrite(), kgo.RecordRetries(1), kgo.ConnIdleTimeout(10*time.Minute),
		kgo.SASL(scram.Auth{User: "the shop", Pass: admin.Stdin}.AsSha512Mechanism()))
	must.Succeed(t, err)
	defer shop.Close()
	produce := func(ctx context.Context) error { return shop.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr() }
	admin.Expect("produce -t orders first", 0)
	must.Succeed(t, produce(t.Context()))

	ada.Expect("clients", 1, "do not allow DescribeConfigs", "!shop")
	admin.Expect("acls create ada --allow 'describe-configs cluster'", 0)
	ada.Expect("clients list --user 'User:the shop'", 0, "0 the shop 127.0.0.1:", "SASL_PLAINTEXT kgo kgo")
	const closeShop = "clients close --user 'the shop'"
	ada.Expect(closeShop, 1, "do not allow Alter")
	ada.Expect(closeShop+" --dry-run", 1, "do not allow Alter")
	admin.Expect("acls create ada --allow 'alter cluster'", 0)
	ada.Expect("users password 'the shop' -o json", 0, `"connections": `, "the shop still has ", "run kaas "+closeShop)
	ada.Expect(closeShop+" --dry-run", 0, "would be closed")
	must.Succeed(t, produce(t.Context()))

	ada.Expect(closeShop, 0, "connections closed")
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if produce(ctx) == nil {
		t.Error("the old password still writes")
	}
	shop.Close()
	admin.Await("clients list --listener SASL_PLAINTEXT -o json", 0, `"count": 0`)
	ada.Expect("users password ada", 0, "ada has no open connections")
	admin.Expect("users remove 'the shop'", 0, "the shop has no open connections")

	lines, _ := os.ReadFile(log.Name())
	const record = `"principal":"User:ada","address":"127.0.0.1","client_id":"kaas","operation":"CloseConnections","resource":"BROKER:0"`
	if strings.Count(string(lines), "CloseConnections") != 1 || !strings.Contains(string(lines), record) {
		t.Errorf("the log has:\n%s", lines)
	}
	for line, want := range map[string]string{
		"close": "whose connections?", "close --user= --client-id a": "--user is empty", "close --address host": "want an IP address",
		"close --address ::1 --address ::2": "repeated", "close ada": "unexpected argument", "list --group-by topic": "want user, ",
	} {
		admin.Expect("clients "+line, 2, want)
	}
}
