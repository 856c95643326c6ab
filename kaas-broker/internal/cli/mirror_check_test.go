package cli_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestMirrorCheckAndManifests(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	source := brokertest.Start(t, brokertest.Config("log.retention.hours", "720"),
		brokertest.Config("authorizer.class.name", config.StandardAuthorizer), brokertest.Config("allow.everyone.if.no.acl.found", "true"))
	old, sh := clitest.NewShell(t, source.Addr()), clitest.NewShell(t, brokertest.Start(t).Addr())
	old.Expect("topics create orders metrics __offsets", 0)
	old.Expect("config set -t orders segment.ms=60000", 0)
	old.Expect("users add shop --allow 'write topic payments'", 0)
	old.Expect("quotas set --user shop producer_byte_rate=1000", 0)
	old.Await("groups reset-offsets workers --share -t orders --to 0", 0)
	old.Expect("config set --group workers share.auto.offset.reset=earliest", 0)
	const retention = "the default of retention.ms is 2592000000 on the source, and 604800000 here"

	sh.Expect("mirror create old"+sourceConfig(t, source.Addr()), 0, retention, "(__offsets)")
	sh.Expect("mirror alter old --exclude-topics ''", 0)
	sh.Await("mirror check old", 0, retention+" (__offsets, metrics, orders)", "!begin with __", "!could not be checked",
		"allow.everyone.if.no.acl.found is true on the source", "(User:shop)", "(shop)", "(user=shop)", "share.auto.offset.reset=earliest is not copied")
	sh.Expect("mirror pause old", 0)
	sh.Expect("mirror check old -o json", 1, `"kind": "SourceNotRead", "severity": "error"`)
	sh.Expect("mirror promote old orders --exclude-topics metrics", 2, "needs --all")
	sh.Expect("mirror promote old --all --force --exclude-topics metrics", 0, retention, "orders: promoted by force", "unknown", "metrics: unchanged")
	sh.Expect("mirror promote old metrics --force", 0, "metrics: promoted by force")
	sh.Await("mirror delete old", 0)

	manifest := write(t, "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata: {name: orders}\nspec: {partitions: 1}\n")
	sh.Expect("apply -f '"+manifest+"'", 0, "segment.ms", "!retention.ms")
	sh.Expect("config -t orders", 0, "2592000000")
}

func TestMirrorCreateDoesNotWarnOfSettingsThatItCopies(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	source := brokertest.Start(t)
	old, sh := clitest.NewShell(t, source.Addr()), clitest.NewShell(t, brokertest.Start(t).Addr())
	old.Expect("topics create orders dlq.orders", 0)
	old.Expect("produce -t orders one two", 0)
	old.Await("groups reset-offsets workers --share -t orders --to 1", 0)
	old.Expect("config set --group workers errors.deadletterqueue.topic.name=dlq.orders share.auto.offset.reset=earliest", 0)
	sh.Expect("mirror create old"+sourceConfig(t, source.Addr()), 0, "share.auto.offset.reset=earliest is not copied", "!dlq.orders is not copied")
	sh.Expect("config --group workers", 0, "dlq.orders")
}

func TestMirrorResyncAll(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	source := brokertest.Start(t)
	old, sh := clitest.NewShell(t, source.Addr()), clitest.NewShell(t, brokertest.Start(t).Addr())
	old.Expect("topics create orders clicks fresh", 0)
	old.Expect("produce -t orders one two", 0)
	sh.Expect("topics create orders clicks mine", 0)
	sh.Expect("produce -t orders uno dos", 0)
	sh.Expect("mirror create old"+sourceConfig(t, source.Addr()), 0)
	const listed = "orders: partition 0 has 2 records only here, at offsets 0 to 1"

	sh.Expect("mirror resync old --all orders", 2, "exclude each other")
	sh.Await("mirror resync old --all", 1, listed, "clicks: the source has all its records", "--yes", "!fresh", "!mine")
	sh.Await("mirror resync old --all --dry-run -o json", 0, `"from": 0, "to": 2`, `!"done": true`)
	sh.Expect("topics list --deleted", 0, "!orders")
	sh.Expect("mirror resync old --all --yes", 0, listed, "clicks: resynced", "orders: resynced", "warning: the resync soft-deletes records of orders", "!records of clicks")
	sh.Expect("mirror resync old --all", 0, "no topic here needs a resync")
}
