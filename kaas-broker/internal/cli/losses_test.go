package cli_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

// keepAll turns the broker's retention and compaction off, so that a doomed record can still be counted.
func keepAll(more ...brokertest.Option) []brokertest.Option {
	return append(more, brokertest.Config("log.retention.check.interval.ms", "0"), brokertest.Config("log.cleaner.backoff.ms", "86400000"))
}

// produceAged writes a record for each age in days, with its own key.
func produceAged(sh *clitest.Shell, topic string, days ...int) clitest.Result {
	var lines strings.Builder
	for i, age := range days {
		fmt.Fprintf(&lines, `{"key":"k%d","value":"v","timestamp":%d}`+"\n", i, time.Now().AddDate(0, 0, -age).UnixMilli())
	}
	sh.Stdin = lines.String()
	return sh.Expect("produce --input json -t "+topic, 0)
}

// expectWarning requires a success with one warning, or with none if want is empty.
func expectWarning(t *testing.T, r clitest.Result, want string) {
	t.Helper()
	count := strings.Count(r.Stderr, "warning: ")
	if r.Code != 0 || count != min(len(want), 1) || !strings.Contains(r.Stderr, want) {
		t.Errorf("want the warning %q, got exit code %d and\n%s", want, r.Code, r.Stderr)
	}
}

func TestTopicChangesWarnAlike(t *testing.T) {
	t.Parallel()
	address := brokertest.Start(t, keepAll(brokertest.Config("log.retention.hours", "48"))...).Addr()
	for name, test := range map[string]struct {
		before, after string // overrides, separated by spaces
		partitions    int
		want          string
	}{
		"missing-unit":      {"", "retention.ms=7", 1, "all 3 records of TOPIC will expire, because retention.ms is 7ms"},
		"shorter":           {"retention.ms=30d", "retention.ms=4d", 1, "1 record of TOPIC will expire, because retention.ms is 4d"},
		"shorter-harmless":  {"retention.ms=30d", "retention.ms=20d", 1, ""},
		"longer":            {"retention.ms=1d", "retention.ms=2d", 1, ""},
		"removed-override":  {"retention.ms=30d", "", 1, "2 records of TOPIC will expire, because retention.ms is 2d"},
		"no-longer-forever": {"retention.ms=-1", "retention.ms=20d", 1, "all 3 records of TOPIC will expire, because retention.ms is 20d; none is that old yet"},
		"bytes":             {"", "retention.bytes=1", 1, "about 3 records of TOPIC"},
		"bytes-harmless":    {"", "retention.bytes=1MB", 1, ""},
		"compact-to-delete": {"cleanup.policy=compact", "cleanup.policy=delete", 1, "up to 3 records of TOPIC will expire, because retention.ms is 2d; 2 of them at once"},
		"removed-policy":    {"cleanup.policy=compact", "", 1, "up to 3 records of TOPIC will expire"},
		"delete-to-compact": {"", "cleanup.policy=compact", 1, "all but the last of each key, among all 3 records of TOPIC"},
		"unused-retention":  {"cleanup.policy=compact", "cleanup.policy=compact retention.ms=7", 1, ""},
		"compaction-lag":    {"cleanup.policy=compact min.compaction.lag.ms=9d", "cleanup.policy=compact", 1, "all but the last of each key"},
		"tombstones":        {"cleanup.policy=compact", "cleanup.policy=compact delete.retention.ms=1", 1, "the tombstones of TOPIC after 1ms"},
		"split":             {"cleanup.policy=compact", "cleanup.policy=compact", 2, "the keys of the compacted topic TOPIC will be split"},
		"more-partitions":   {"", "", 2, ""},
		"paused":            {"kaas.cleanup.paused=true", "kaas.cleanup.paused=true retention.bytes=1", 1, "once kaas.cleanup.paused is removed, about 3 records of TOPIC"},
		"resumed":           {"kaas.cleanup.paused=true", "kaas.cleanup.paused=false", 1, "2 records of TOPIC will expire"},
	} {
		t.Run(name, func(t *testing.T) {
			sh := clitest.NewShell(t, address)
			create, alter, overrides := "topics create "+name, fmt.Sprintf("topics alter %s -p %d", name, test.partitions), ""
			for _, pair := range strings.Fields(test.before) {
				create += " -c " + pair
				if key, _, _ := strings.Cut(pair, "="); !strings.Contains(test.after, key) {
					alter += " --delete-config " + key
				}
			}
			for _, pair := range strings.Fields(test.after) {
				alter += " -c " + pair
				overrides += strings.Replace(pair, "=", ": ", 1) + ", "
			}
			sh.Expect(create, 0)
			produceAged(sh, name, 5, 3, 0)
			sh.Stdin = fmt.Sprintf("apiVersion: kaas.rs/v1alpha1\nkind: KafkaTopic\nmetadata: {name: %s}\nspec: {partitions: %d, config: {%s}}\n",
				name, test.partitions, overrides)
			lines := []string{"apply -f - --dry-run", "apply -f - --dry-run -o json", alter + " --dry-run"}
			if strings.Contains(alter, "--delete-config") { // a manifest that omits the key does not remove it
				sh.Expect("apply -f -", 0, "unchanged", "keeps", "!warning")
				lines = lines[2:]
			} else if test.partitions == 1 {
				lines = append(lines, "config set --dry-run -t "+name+" "+test.after)
			}
			for _, line := range append(lines, alter) {
				expectWarning(t, sh.Run(line), strings.ReplaceAll(test.want, "TOPIC", name))
			}
		})
	}
}

func TestBrokerDefaultsWarnForTheTopicsThatInheritThem(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t, keepAll()...).Addr())
	sh.Expect("topics create own -c retention.ms=90d", 0)
	sh.Expect("config set log.retention.ms=90d", 0)
	produceAged(sh, "own", 10, 0)
	produceAged(sh, "heir", 10, 0)
	sh.Await("config describe -t heir retention.ms", 0, "7776000000")
	expectWarning(t, sh.Run("config set log.retention.ms=7 --dry-run"), "all 2 records of heir will expire")
	expectWarning(t, sh.Run("config set --broker 0 log.retention.ms=1d --dry-run"), "1 record of heir will expire")
	expectWarning(t, sh.Run("config unset log.retention.ms"), "1 record of heir will expire, because retention.ms is 7d")
}

func TestALossThatCannotBeCountedIsAWarning(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t, keepAll(brokertest.Config("authorizer.class.name", config.StandardAuthorizer),
		brokertest.Config("allow.everyone.if.no.acl.found", "true"))...)
	sh := clitest.NewShell(t, b.Addr())
	sh.Expect("topics create orders -c retention.ms=90d", 0)
	produceAged(sh, "orders", 10)
	sh.Expect("acls create admin --allow 'all cluster'", 0)
	sh.Await("acls list", 1)
	expectWarning(t, sh.Run("topics alter orders --delete-config retention.ms --dry-run"), "cannot tell whether this change deletes records of orders")
	expectWarning(t, sh.Run("topics alter orders -c retention.bytes=1 --dry-run"), "they cannot be counted")
}

func TestDeletionsAndResetsCountTheRecords(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create orders -p 2", 0)
	sh.Expect("produce -t orders -p 0 a b c d e", 0)
	sh.Expect("produce -t unread a b", 0)
	sh.Await("groups reset-offsets billing -t orders:0 --to 1", 0, "!warning")
	for _, step := range [][2]string{
		{"topics delete-records orders -p 0 --before 2", "orders-0 loses 2 records; group billing has not read 1 of them"},
		{"groups reset-offsets billing --to latest", "the group skips 3 unread records of orders"},
		{"groups reset-offsets billing --to earliest", ""},
		{"topics delete unread", "the deletion removes all 2 records of unread"},
		{"topics create hasty -c retention.ms=7", "retention.ms is 7ms; days are written as 7d"},
		{"topics create daily -c retention.ms=86400", "seconds are written as 86400s"},
		{"topics create brief -c retention.ms=90s", ""},
		{"topics create tiny -c retention.bytes=10", "gigabytes are written as 10GB"},
		{"groups delete-offsets billing -t brief", "none of the named offsets in brief"},
		{"topics create orders --if-not-exists -p 3 -c retention.ms=1d", "keeps its other values of partitions, retention.ms"},
		{"topics create orders --if-not-exists -p 2", ""},
	} {
		expectWarning(t, sh.Run(step[0]+" --dry-run"), step[1])
		expectWarning(t, sh.Run(step[0]), step[1])
	}
	sh.Expect("produce -t orders -p 1 f", 0)
	expectWarning(t, sh.Run("groups reset-offsets billing --to earliest"), "orders:1 have no committed offset")
	sh.Stdin = "billing,orders,0,2\naudit,orders,0,3\n"
	expectWarning(t, sh.Run("groups reset-offsets billing --from-file -"), "other groups are not used: audit")
	sh.Expect("topics delete orders", 0, "warning: these groups lose their offsets in orders: billing")
}

func TestProduceWarnsOfRecordsWithoutEffect(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t, keepAll()...).Addr())
	sh.Expect("topics create people -p 4 -c cleanup.policy=compact", 0)
	sh.Expect("topics create stamped -c message.timestamp.type=LogAppendTime", 0)
	expectWarning(t, produceAged(sh, "orders", 9, 8, 0), "2 records will expire")
	expectWarning(t, produceAged(sh, "people", 9), "")
	expectWarning(t, produceAged(sh, "stamped", 9), "1 record got the broker's time")
	for line, want := range map[string]string{
		"-t people -k ada --tombstone":                                "1 tombstone will delete nothing in other partitions",
		"-t people -k ada -Z ''":                                      "1 tombstone will delete nothing in other partitions",
		"-t people -k ada --tombstone -p 1":                           "",
		"-t orders -k ada --tombstone":                                "cleanup.policy of orders lacks compact",
		`-t people --input json {"key":"ada","value":null}`:           "1 tombstone will delete nothing in other partitions",
		`-t people --input json {"key":"a","value":"","partition":9}`: "1 record went to another partition",
	} {
		expectWarning(t, sh.Run("produce "+line), want)
	}
}

func TestApplyWarnsOfSkippedInputAndRemovedRights(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	const head = "apiVersion: kaas.rs/v1alpha1\nmetadata: {name: ada}\n"
	folder := t.TempDir()
	must.Succeed(t, os.WriteFile(filepath.Join(folder, "ada.yaml"), []byte(head+"kind: KafkaTopic\n"), 0o600))
	for _, name := range []string{"shop", ".git"} {
		must.Succeed(t, os.Mkdir(filepath.Join(folder, name), 0o700))
	}
	expectWarning(t, sh.Run("apply -f '"+folder+"'"), "shop is not read")
	sh.Stdin = head + "kind: KafkaTopic\nspec: {readers: [shop]}\n"
	expectWarning(t, sh.Run("apply -f -"), "spec.readers: it has no effect")
	sh.Expect("quotas set --user ada producer_byte_rate=1MB", 0)
	sh.Await("quotas", 0, "ada")
	sh.Stdin = head + "kind: KafkaUser\n"
	expectWarning(t, sh.Run("apply -f - --dry-run"), "User:ada loses the ACLs and quotas that its manifest lacks: producer_byte_rate")
}
