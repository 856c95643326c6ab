package readme

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// Groups of the migration. A sink of Connect has a group that MirrorMaker skips by default.
const (
	drainedGroup = "billing"
	laggingGroup = "connect-archive"
)

// kafkaRetention is a default of the source that kaas lacks.
const kafkaRetention = "2592000000"

var migratedSettings = map[string]map[string]string{
	"orders": {"retention.ms": "-1", "max.message.bytes": "4000000"},
	"payments": {
		"cleanup.policy": "compact", "message.timestamp.type": "LogAppendTime",
		"message.timestamp.before.max.ms": "1000", "retention.ms": kafkaRetention,
	},
}

func TestRecipeMigration(t *testing.T) {
	kaas, old, moved := startMigration(t)
	moveIn(t, kaas, old, moved)
	goBack(t, kaas, moved, old)
}

// startMigration returns an empty kaas, and clients of a populated Kafka and of kaas.
func startMigration(t *testing.T) (kaas securedKaas, old, moved *client) {
	needJVMs(t)
	settings := authorizing()
	settings["group.initial.rebalance.delay.ms"] = "0"
	kaas = startSecuredKaas(t, settings)
	ofKafka := maps.Clone(settings)
	ofKafka["log.retention.ms"] = kafkaRetention
	old = connect(t, harness.StartApache(t, harness.Options{Overrides: ofKafka}).Bootstrap())
	populate(old)
	return kaas, old, connect(t, kaas.Bootstrap())
}

// moveIn follows the migration with a mirror.
func moveIn(t *testing.T, kaas securedKaas, old, moved *client) {
	const sections = "#Create the mirror#Copy ACLs and users#Cut over#Move one application at a time"
	r := openPage(t, "migrate/from-kafka.md"+sections, "localhost:19092", old.address)
	r.env = append(r.env, "KAAS_BOOTSTRAP_SERVER="+kaas.sasl, "KAAS_COMMAND_CONFIG=admin.properties")
	r.write("admin.properties", kaas.admin)
	r.write("shop.password", "as-before\n")
	r.shell("kaas users add shop --password-file shop.password --command-config= -b " + old.address).Run(t)

	r.run("mirror create")
	old.produce("orders", "during", 20)
	old.consume(drainedGroup, "orders", 20)
	r.repeat("describe old\n")
	r.repeat("--groups")
	r.run("copy-acls", "users add", "promote", "mirror delete")

	compare(t, old, moved, map[string]string{"message.timestamp.after.max.ms": "9223372036854775807"})
	for topic := range migratedSettings {
		must.Succeed(moved.t, equal("offsets of "+topic, offsets(moved.log(topic)), offsets(old.log(topic))))
	}
	must.Succeed(moved.t, equal("unread offsets", offsets(moved.unread(laggingGroup, "orders")), offsets(old.unread(laggingGroup, "orders"))))
	shop := connect(t, kaas.sasl, kgo.SASL(scram.Auth{User: "shop", Pass: "as-before"}.AsSha512Mechanism()))
	continues(t, old, moved, shop.produce("orders", "on-kaas", 10))
	denied := shop.ProduceSync(t.Context(), &kgo.Record{Topic: "payments", Key: []byte("k")}).FirstErr()
	if !errors.Is(denied, kerr.TopicAuthorizationFailed) {
		t.Errorf("a write against a DENY ACL: %v", denied)
	}
}

// goBack follows the way back.
func goBack(t *testing.T, kaas securedKaas, moved, old *client) {
	r := openPage(t, "migrate/go-back.md#Go back", "localhost:19092", old.address)
	r.env = append(r.env, "KAAS_BOOTSTRAP_SERVER="+kaas.sasl, "KAAS_COMMAND_CONFIG=kaas.properties")
	r.write("kaas.properties", "bootstrap.servers="+kaas.sasl+"\n"+kaas.admin)
	r.write("old.properties", "bootstrap.servers="+old.address+"\n")
	r.shell("kaas acls delete shop --all --command-config= -b " + old.address).Run(t)
	moved.transact("payments", "on-kaas", kgo.TryCommit)
	moved.transact("orders", "on-kaas-aborted", kgo.TryAbort)
	moved.produce("orders", "unread", 4)

	r.run("type=CreateTime")
	r.repeat("--dry-run")
	follower := r.start("--follow")
	moved.produce("orders", "late", 4)
	moved.consume(drainedGroup, "orders", 8)
	harness.Eventually(t, recipeTimeout, func() error { return equal("ends of orders", old.ends("orders"), moved.ends("orders")) })
	follower.Terminate(t, recipeTimeout)
	follower.Succeeded(t)
	r.run("push --target-config old.properties\n", "type=LogAppendTime", "copy-acls")

	for topic := range migratedSettings {
		must.Succeed(old.t, equal("records of "+topic, contents(old.log(topic)), contents(moved.log(topic))))
		must.Succeed(old.t, equal("offsets of "+topic, offsets(old.log(topic)), offsets(moved.log(topic))))
	}
	harness.Eventually(t, recipeTimeout, func() error { return equal("ACLs", old.acls(), moved.acls()) })
	must.Succeed(old.t, equal("unread offsets", offsets(old.unread(laggingGroup, "orders")), offsets(moved.unread(laggingGroup, "orders"))))
	continues(t, moved, old, old.produce("orders", "back", 10))
}

func TestRecipeMirrorMaker(t *testing.T) {
	kaas, old, moved := startMigration(t)
	r := openRecipe(t, "mirrormaker.md")
	r.write("old.properties", "bootstrap.servers="+old.address+"\n")
	r.write("new.properties", "bootstrap.servers="+kaas.sasl+"\n"+kaas.admin)
	onKaas := " -b " + kaas.Bootstrap()
	r.shell("kaas config set --broker all log.retention.ms=" + kafkaRetention + onKaas).Run(t)
	mirror := startMirrorMaker(r)
	r.repeat("Cutover.java check")

	// The check notices settings and records that MirrorMaker has not copied.
	mirror.Terminate(t, recipeTimeout)
	r.shell("kaas config set -t payments retention.ms=604800000" + onKaas).Run(t)
	awaitProblems(r, "topic payments: retention.ms is 604800000, not "+kafkaRetention)
	r.shell("kaas config set -t payments retention.ms=" + kafkaRetention + onKaas).Run(t)
	old.produce("orders", "late", 4)
	awaitProblems(r, "partition orders-0: records are missing", "partition orders-1: records are missing")

	mirror = startMirrorMaker(r)
	old.consume(drainedGroup, "orders", 4)
	r.repeat("Cutover.java check")
	mirror.Terminate(t, recipeTimeout)
	r.run("Cutover.java copy")
	r.shell("kaas config unset -t orders min.insync.replicas" + onKaas).Run(t) // MirrorMaker copies it, and a mirror does not
	compare(t, old, moved, nil)
	continues(t, old, moved, moved.produce("orders", "on-kaas", 10))
}

// populate gives Kafka what a migration can get wrong: deleted, aborted and large records, settings
// that MirrorMaker excludes, and ACLs that it drops or changes.
func populate(c *client) {
	c.t.Helper()
	orders := maps.Clone(migratedSettings["orders"])
	orders["flush.messages"], orders["min.insync.replicas"] = "10000", "1" // must stay behind
	c.createTopic("orders", orders)
	payments := maps.Clone(migratedSettings["payments"])
	delete(payments, "retention.ms")
	c.createTopic("payments", payments)
	c.produce("orders", "deleted", 10)
	c.deleteRecords("orders", 5)
	c.produce("orders", "before", 40)
	c.transact("orders", "aborted", kgo.TryAbort)
	c.produce("orders", strings.Repeat("large", 400_000), 1)
	c.transact("orders", "committed", kgo.TryCommit)
	c.transact("payments", "paid", kgo.TryCommit)
	c.consume(drainedGroup, "orders", len(c.log("orders")))
	c.consume(drainedGroup, "payments", 2)
	c.consume(laggingGroup, "orders", len(c.log("orders")))
	c.createACLs(
		"User:shop * ALLOW WRITE TOPIC LITERAL orders",
		"User:shop * ALLOW ALL TOPIC PREFIXED pay",
		"User:shop * DENY WRITE TOPIC LITERAL payments",
		"User:shop * ALLOW WRITE TRANSACTIONAL_ID PREFIXED shop-",
		"User:billing 127.0.0.1 ALLOW READ GROUP LITERAL billing",
		"User:CN=reports,O=example * ALLOW READ TOPIC LITERAL *",
		"User:* * ALLOW DESCRIBE CLUSTER LITERAL kafka-cluster",
		"User:ops * ALLOW DESCRIBE DELEGATION_TOKEN LITERAL *",
	)
	c.setQuota("shop", "producer_byte_rate", 1e7)
}

func startMirrorMaker(r *recipe) *harness.Process {
	r.t.Helper()
	r.run("s/^/old./", "s/^/new./")
	return r.start("connect-mirror-maker.sh")
}

// awaitProblems repeats the page's check until it fails with exactly these lines.
func awaitProblems(r *recipe, lines ...string) {
	r.t.Helper()
	harness.Eventually(r.t, recipeTimeout, func() error {
		result := r.shell(r.find("Cutover.java check").command).Try(r.t)
		if result.Status != 1 || result.Output != strings.Join(lines, "\n")+"\n" {
			return errors.New("the check printed\n" + result.Output + result.Errors)
		}
		return nil
	})
}

// compare checks records, settings, ACLs and quotas after a cutover.
// inherited are the further defaults of the source that have become each topic's own settings.
func compare(t *testing.T, from, to *client, inherited map[string]string) {
	t.Helper()
	for topic, own := range migratedSettings {
		want := maps.Clone(own)
		maps.Copy(want, inherited)
		if got, want := contents(to.log(topic)), contents(from.log(topic)); !slices.Equal(got, want) {
			t.Errorf("%s has\n%s\nwant\n%s", topic, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		// Apache Kafka applies a change after it has answered.
		harness.Eventually(t, recipeTimeout, func() error { return equal("settings of "+topic, to.settings(topic), want) })
	}
	harness.Eventually(t, recipeTimeout, func() error {
		return errors.Join(equal("ACLs", to.acls(), from.acls()), equal("quotas", to.quotas(), from.quotas()))
	})
	if len(to.acls()) != 8 || len(to.quotas()) != 1 {
		t.Errorf("ACLs %v and quotas %v, want 8 and 1", to.acls(), to.quotas())
	}
}

// continues checks both groups after a cutover and the production of fresh records.
func continues(t *testing.T, from, to *client, fresh []*kgo.Record) {
	t.Helper()
	got := contents(to.consume(drainedGroup, "orders", len(fresh)))
	if want := contents(fresh); !slices.Equal(got, want) {
		t.Errorf("%s continued with %q, want %q", drainedGroup, got, want)
	}
	unread, offered := contents(from.unread(laggingGroup, "orders")), contents(to.unread(laggingGroup, "orders"))
	if len(unread) == 0 {
		t.Errorf("%s has no lag", laggingGroup)
	}
	for _, record := range unread {
		if !slices.Contains(offered, record) {
			t.Errorf("%s skips %s", laggingGroup, record)
		}
	}
	t.Logf("%s reads %d records again", laggingGroup, len(offered)-len(unread)-len(fresh))
}
