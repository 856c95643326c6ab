package cli_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestPatternsOfTopics(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create test-1 test-2 my-test-3 test", 0)
	sh.Expect("topics describe --regex test-.*", 0, "Topic: test-1", "Topic: test-2", "!my-test", "!Matched")
	sh.Expect("topics describe --regex -t test-1|test -o yaml", 0, "name: test-1", "!test-2")
	sh.Expect("topics describe test-.*", 1)

	sh.Stdin = "yes\n" // only a terminal can confirm
	const listed = "Matched 2 topics: test-1 test-2"
	sh.Expect("topics alter --regex test-.* -c retention.ms=1d", 1, listed, sh.Address, "--yes")
	sh.Expect("topics delete --regex test-.* test-1", 1, listed, "nothing was changed")
	sh.Expect("topics delete --regex test-.* --dry-run", 0, "test-1: would be deleted", "test-2: would be deleted")
	sh.Expect("topics delete --regex test-.* tset-.* --yes", 1, `no topic matches "tset-.*"`)
	sh.Expect("topics describe test-1 test-2", 0, "!retention.ms")

	sh.Expect("topics alter --regex test-.* -c retention.ms=1d --yes", 0, listed, "test-1: altered", "test-2: altered")
	sh.Expect("topics delete --regex test-.* --yes", 0, listed, "test-1: deleted", "test-2: deleted")
	sh.Expect("topics delete --regex test-.* --if-exists -o json", 0, `"results": []`)
	sh.Expect("topics list", 0, "my-test-3 1 1 0B test 1", "!test-1")
	for _, wrong := range []string{"describe --regex", "describe --regex -o yaml", "delete --regex * --yes", "delete --regex a)|(.* --yes", "delete --regex '' --yes", "restore --regex a"} {
		sh.Expect("topics "+wrong, 2)
	}
}

func TestPatternsSpareInternalTopics(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t, brokertest.Config("kaas.offsets.topic.enable", "true")).Addr())
	sh.Expect("topics create orders", 0)
	sh.Expect("groups reset-offsets billing -t orders --to 0", 0)
	sh.Await("topics list --internal", 0, "__consumer_offsets")
	sh.Expect("export", 0, "name: orders", "!consumer")
	sh.Expect("topics delete --regex .* --yes", 0, "orders: deleted", "!__consumer_offsets")
}

func TestPatternsOfGroups(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create eu-orders us-orders payments", 0)
	sh.Expect("groups reset-offsets tmp-1 --regex -t .*-orders --to 0", 1, "Matched 2 topics", "--yes")
	for _, group := range []string{"tmp-1", "tmp-2", "billing"} {
		sh.Expect("groups reset-offsets "+group+" --regex -t .*-orders --to 0 --yes", 0, "eu-orders-0", "us-orders-0", "!payments")
	}
	sh.Expect("groups reset-offsets billing --regex --to 0", 2, "--regex needs a pattern")
	sh.Expect("groups describe --regex tmp-.", 0, "Group: tmp-1", "Group: tmp-2", "!billing")
	sh.Expect("groups delete-offsets billing --regex -t us-.*|payments", 1, "Matched 1 topic", "--yes")
	sh.Expect("groups delete-offsets billing --regex -t us-.* --yes", 0, "us-orders-0: 0, removed", "!eu-orders")
	sh.Expect("groups delete --regex tmp-.", 1, "Matched 2 groups", "tmp-1 tmp-2", "--yes")
	sh.Expect("groups delete --regex tmp-. --yes", 0, "tmp-1: deleted", "tmp-2: deleted")
	sh.Expect("groups list", 0, "billing", "!tmp")
}

func TestPatternsOfAMirror(t *testing.T) {
	t.Parallel()
	source := brokertest.Start(t)
	clitest.NewShell(t, source.Addr()).Expect("topics create shop-1 shop-2 other", 0)
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("mirror create old --source-config "+write(t, "bootstrap.servers="+source.Addr()), 0)
	sh.Await("mirror describe old", 0, "other mirroring", "shop-1 mirroring", "shop-2 mirroring")
	sh.Expect("mirror promote old --regex --all", 2, "--regex needs a pattern")
	sh.Expect("mirror promote old --regex none", 1, "no topic matches")
	sh.Expect("mirror resync old --regex shop-.*", 1, "Matched 2 topics", "--yes")
	sh.Expect("mirror promote old --regex shop-.*", 1, "Matched 2 topics", "--yes")
	sh.Expect("mirror promote old --regex shop-.* --yes", 0, "shop-1: promoted", "shop-2: promoted", "!other:")
}

func TestRequestsDoNotGrowWithTheTopics(t *testing.T) {
	t.Parallel()
	broker := brokertest.Start(t)
	sh := clitest.NewShell(t, broker.Addr())
	const count = 30
	var names string
	for i := range count {
		names += fmt.Sprint(" t", i)
	}
	sh.Expect("topics create -p 2"+names, 0)
	for i := range count {
		sh.Expect(fmt.Sprintf("produce -t t%d record", i), 0)
	}
	for _, c := range []struct {
		line string
		want map[string]int
	}{
		{"topics describe" + names, map[string]int{"ListOffsets": 2, "DescribeConfigs": 1, "DescribeLogDirs": 1}},
		{"topics describe -o yaml" + names, map[string]int{"DescribeConfigs": 1}},
		{"topics create --if-not-exists -p 3 -c segment.ms=1d" + names, map[string]int{"CreateTopics": 1, "DescribeConfigs": 1}},
		{"topics alter -c retention.ms=1d -c retention.bytes=1GiB -p 3" + names, map[string]int{
			"DescribeConfigs": 2, "ListOffsets": 3, "DescribeLogDirs": 1, "CreatePartitions": 2, "IncrementalAlterConfigs": 1,
		}},
		{"groups reset-offsets g --to 1h --yes --regex -t t.*", map[string]int{"ListOffsets": 3, "OffsetCommit": 1}},
		{"groups delete-offsets g --yes --regex -t t.*", map[string]int{"OffsetDelete": 1}},
		{"topics delete --dry-run" + names, map[string]int{"ListOffsets": 2, "DeleteTopics": 1}},
		{"topics delete --yes --regex t.*", map[string]int{"ListOffsets": 2, "DeleteTopics": 1}},
	} {
		got := requestsOf(t, broker, sh, c.line, 0)
		for name, sent := range got {
			if want, pinned := c.want[name]; pinned && sent != want || sent >= count/2 {
				t.Errorf("%.60s sends %v, want %v", c.line, got, c.want)
			}
		}
	}
}

func TestRequestsDoNotGrowWithTheGroups(t *testing.T) {
	t.Parallel()
	broker := brokertest.Start(t)
	sh := clitest.NewShell(t, broker.Addr())
	const count = 20
	var oneByOne []string
	for i := range count {
		sh.Expect(fmt.Sprintf("topics create t%02d -p 2", i), 0)
		sh.Expect(fmt.Sprintf("produce -t t%02d -p 1 one two", i), 0)
		sh.Expect(fmt.Sprintf("groups reset-offsets g%02d -t t%02[1]d:%d --to 1", i, i%2), 0)
		oneByOne = append(oneByOne, sh.Expect(fmt.Sprintf("groups describe g%02d", i), 0).Stdout)
	}
	sh.Expect("groups describe g00 absent g01", 1, "Group: g00", "Group: g01", "absent: GROUP_ID_NOT_FOUND")
	if together := sh.Expect("groups describe --regex g.*", 0).Stdout; together != strings.Join(oneByOne, "\n") {
		t.Errorf("together the groups look different:\n%s", together)
	}
	for _, verb := range []string{"describe", "delete --dry-run", "delete --yes"} {
		got := requestsOf(t, broker, sh, "groups "+verb+" --regex g.*", 0)
		if got["DescribeGroups"] != 1 || got["OffsetFetch"] != 1 || slices.Max(slices.Collect(maps.Values(got))) >= count/2 {
			t.Errorf("groups %s sends %v", verb, got)
		}
	}
	sh.Expect("groups list", 0, "!g0")
}

func TestDryRunOfADeletionAnswersForEachTopic(t *testing.T) {
	t.Parallel()
	broker := brokertest.Start(t, brokertest.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		brokertest.Config("allow.everyone.if.no.acl.found", "true"))
	sh := clitest.NewShell(t, broker.Addr())
	sh.Expect("topics create a b c", 0)
	sh.Expect("acls create ANONYMOUS --allow 'describe topic b' --allow 'describe cluster'", 0)
	sh.Expect("topics delete a b c --dry-run", 1, "a: would be deleted", "c: would be deleted", "b: TOPIC_AUTHORIZATION_FAILED", "!b: would")
}

func TestDeleteRecordsBeforeATime(t *testing.T) {
	t.Parallel()
	broker := brokertest.Start(t)
	sh := clitest.NewShell(t, broker.Addr())
	sh.Expect("topics create orders -p 4 -c retention.ms=-1", 0)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addr()), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for partition, days := range [][]int{{1, 2, 10, 3}, {1, 2, 3}, {10, 11}} {
		for _, day := range days {
			record := &kgo.Record{Topic: "orders", Partition: int32(partition), Timestamp: time.Date(2020, 1, day, 0, 0, 0, 0, time.UTC)}
			if err := client.ProduceSync(t.Context(), record).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	sh.Expect("groups reset-offsets current -t orders --to latest", 0)
	sh.Expect("groups reset-offsets slow -t orders:0 --to 1", 0)

	const total = "orders loses 5 records from before 2020-01-10T00:00:00Z; group slow has not read 4 of them"
	sh.Expect("topics delete-records orders --before 2020-01-10 --dry-run", 0, "orders-0: would be trimmed", total, "!current")
	sh.Expect("topics delete-records orders --before 2999-01-10", 2, "in the future")
	sh.Expect("topics delete-records orders --before 01/10/2020", 2, "ambiguous")
	sh.Expect("topics delete-records orders --before 2020-01-01", 0, "!trimmed")
	sh.Expect("topics delete-records orders --before 2020-01-10", 0, total,
		"orders-0: trimmed start offset: 0 -> 2 orders-1: trimmed start offset: 0 -> 3 orders-2: unchanged orders-3: unchanged")
	if got := requestsOf(t, broker, sh, "topics delete-records orders --before 1h", 0); got["DeleteRecords"] != 1 {
		t.Errorf("four partitions take %v", got)
	}
	sh.Expect("consume -t orders --from-beginning -e", 0, "0 records read")
}
