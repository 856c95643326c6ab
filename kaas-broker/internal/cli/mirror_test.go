package cli_test

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func sourceConfig(t *testing.T, address string) string {
	t.Helper()
	return " --source-config '" + write(t, "bootstrap.servers="+address) + "'"
}

// A planned promotion takes ten seconds, so tests/readme completes one.
func TestMirror(t *testing.T) {
	t.Parallel()
	source := brokertest.Start(t)
	old, sh := clitest.NewShell(t, source.Addr()), clitest.NewShell(t, brokertest.Start(t).Addr())
	file := sourceConfig(t, source.Addr())
	old.Expect("topics create orders clicks audit scratch", 0)
	old.Expect("produce -t orders one two", 0)
	old.Await("groups reset-offsets billing -t orders --to 1", 0)
	sh.Expect("topics create clicks", 0)
	sh.Expect("produce -t audit mine", 0)

	sh.Expect("mirror create old --dry-run"+file, 0, "would be created")
	sh.Expect("mirror -o json", 0, `"mirrors": []`)
	sh.Expect("mirror create old --exclude-topics scratch"+file, 0, "mirroring 1 topic of cluster "+source.ClusterID(), "1 group", "2 topics cannot")
	sh.Expect("mirror describe old", 0, "!lists no group")
	sh.Await("mirror describe old", 0, "orders mirroring 0", "clicks blocked - -", "--exclude-topics 'scratch'")
	sh.Await("mirror describe old --groups", 0, "billing current 1")
	sh.Await("__complete mirror pause ''", 0, "old :4")
	sh.Await("__complete mirror promote old clicks ''", 0, "audit orders :4")

	sh.Expect("mirror list", 0, "old blocked 3 - -", "2 topics blocked")
	sh.Expect("mirror resync old --empty --dry-run", 0, "clicks: would be resynced", "!audit")
	sh.Expect("mirror resync old --empty", 0, "clicks: resynced", "!audit")
	sh.Expect("mirror resync old audit --dry-run", 0, "would be resynced", "records: 1, removed")
	sh.Expect("topics list --deleted", 0, "clicks", "!audit")
	sh.Expect("mirror resync old audit", 0, "audit: resynced", "warning: the resync soft-deletes 1 record of audit")
	sh.Expect("mirror alter old --max-bytes-per-second 5000000"+file, 0, "0 -> 5000000", "source: (hidden)")
	sh.Expect("mirror pause old", 0, "old: paused")
	sh.Expect("mirror list", 0, "old paused 3")
	sh.Expect("mirror resume old", 0, "old: resumed")
	sh.Expect("mirror delete old", 1, "promote")

	sh.Expect("mirror promote old ordres", 1, "did you mean orders?")
	sh.Await("mirror promote old orders --timeout 500ms", 1, "the promotion goes on")
	sh.Expect("mirror promote old orders --cancel", 0, "promotion of orders: canceled")
	sh.Await("mirror promote old orders --force --dry-run", 0, "would be promoted by force", "last known lag: 0 records",
		"received since is unknown", "not asked for new topics and partitions")
	sh.Expect("mirror promote old orders --force -o json", 0, `"done": true`, `"lagRecords": 0`, "warning: orders lacks the records")
	sh.Expect("produce -t orders three", 0)
	sh.Expect("mirror promote old --all --force", 0, "audit: promoted by force", "orders: unchanged")
	sh.Expect("mirror describe old --watch", 0, "old (promoted)", "!left behind")
	sh.Expect("mirror describe old --watch -o json", 0, `{"name":"old",`)
	sh.Expect("mirror delete old", 0, "old: deleted")
	sh.Expect("mirror describe old", 1, "old")
}

func TestMirrorSendsNoCredentialsToKafka(t *testing.T) {
	t.Parallel()
	var sent atomic.Bool
	watch := func(api protocol.API) protocol.API {
		api = ignoreOperations(api)
		start := api.Start
		api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			if bytes.Contains(r.Message.AppendTo(nil), []byte("bootstrap.servers")) {
				sent.Store(true)
			}
			return start(ctx, r)
		}
		return api
	}
	kafka, _ := serveWith(t, broker.Options{WrapAPI: watch}, config.Input{})
	clitest.NewShell(t, kafka.Addr("PLAINTEXT").String()).Expect("mirror create old"+sourceConfig(t, nowhere(t)), 1, "must name the kaas")
	if sent.Load() {
		t.Error("the command sent the source's properties")
	}
}

func TestMirrorCopyACLs(t *testing.T) {
	t.Parallel()
	authorizer := []brokertest.Option{
		brokertest.Config("authorizer.class.name", config.StandardAuthorizer), brokertest.Config("super.users", "User:ANONYMOUS"),
	}
	source, target, open := brokertest.Start(t, authorizer...), brokertest.Start(t, authorizer...), brokertest.Start(t)
	old, sh := clitest.NewShell(t, source.Addr()), clitest.NewShell(t, target.Addr())
	old.Expect("users add shop --allow 'write topic pay*'", 0)
	old.Expect("acls create shop --deny 'write topic payroll'", 0)
	old.Expect("quotas set --user shop producer_byte_rate=1000 consumer_byte_rate=2000", 0)
	sh.Expect("acls create ada --allow 'read topic mine'", 0)
	sh.Expect("quotas set --user shop producer_byte_rate=5000", 0)
	line := "mirror copy-acls" + sourceConfig(t, source.Addr())

	sh.Expect(line+" --dry-run", 0, "+ User:shop allow write topic pay*", "+ user=shop consumer_byte_rate=2000", "would add 2 ACLs and 1 quota")
	target.Intercept(int16(kmsg.CreateACLs), 1, brokertest.Fail(kerr.PolicyViolation.Code))
	sh.Expect(line, 1, `create the ACL "deny write topic payroll"`, "repeat the command")
	sh.Expect("acls", 0, "!shop")
	sh.Expect(line, 0, "added 2 ACLs and 1 quota", "(kaas users add): shop", "producer_byte_rate stays 5000")
	sh.Expect("acls", 0, "mine", "payroll", "pay ")
	sh.Expect("quotas", 0, "producer_byte_rate 5000", "consumer_byte_rate 2000")
	sh.Expect("users add shop", 0)
	sh.Expect(line+" -o json", 0, `{ "acls": [], "quotas": [], "needPassword": [],`)

	clitest.NewShell(t, open.Addr()).Expect(line, 1, "no authorizer")
	sh.Expect("mirror copy-acls"+sourceConfig(t, open.Addr()), 0, "the source has no authorizer")
	sh.Expect("mirror copy-acls"+sourceConfig(t, nowhere(t)), 1, "cannot connect to the source")
}

func TestMirrorPromotionNamesBlockedTopics(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	source, target := brokertest.Start(t), brokertest.Start(t)
	source.CreateTopic("orders", 1, nil)
	target.CreateTopic("orders", 1, nil)
	sh := clitest.NewShell(t, target.Addr())
	sh.Expect("mirror create old"+sourceConfig(t, source.Addr()), 0)
	sh.Await("mirror promote old --all --timeout 500ms", 1, "the promotion goes on")
	sh.Expect("mirror promote old --all --force", 0, "orders: unchanged", "records were not copied")
}

// A broker that is killed may have accepted a connection, and then answers nothing.
func TestMirrorStatusOutlastsLostConnections(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	b.Intercept(kmsg.DescribeConfigs.Int16(), 3, brokertest.Drop())
	clitest.NewShell(t, b.Addr()).Expect("mirror -o json", 0, `"mirrors": []`)
}

func TestMirrorAdvice(t *testing.T) {
	t.Parallel()
	source, target := brokertest.Start(t), brokertest.Start(t)
	source.CreateTopic("orders", 1, nil)
	file := sourceConfig(t, source.Addr())
	expect := func(name, line string, code int, texts ...string) {
		t.Run(name, func(t *testing.T) { clitest.NewShell(t, target.Addr()).Expect(line, code, texts...) })
	}
	expect("create without topics", "mirror create none --topics typo"+file, 0, "no topic of the source")
	expect("promote without topics", "mirror promote none --all", 1, "has no topics")
	expect("create without groups", "mirror create old"+file, 0, "lists no group")
	expect("describe without groups", "mirror describe old", 0, "lists no group")
	expect("produce", "produce -t orders one", 1, "read-only", "kaas mirror promote old orders")
	t.Run("stop waiting", func(t *testing.T) {
		clitest.NewShell(t, target.Addr()).Await("mirror promote old orders --timeout 500ms", 1, "kaas mirror promote old orders --cancel ends it")
	})
	expect("cancel", "mirror promote old --cancel", 0, "promotion of all topics: canceled")
	expect("promote without groups", "mirror promote old orders --force", 0, "lists no group")
	expect("resync a promoted topic", "mirror resync old orders", 1, "already promoted", "new mirror")
	expect("create a new mirror", "mirror create again"+file, 0)
	expect("resync in the new mirror", "mirror resync again orders", 0, "orders: resynced")
}
