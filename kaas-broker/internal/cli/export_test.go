package cli_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

// exportedFile is also applied to a Kubernetes API server, by kaas-k8s/tests/schema.
const exportedFile = "testdata/export.yaml"

func startWithAuthorizer(t *testing.T, options ...brokertest.Option) (*brokertest.Broker, *clitest.Shell) {
	t.Helper()
	options = append(options, brokertest.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		brokertest.Config("super.users", "User:ANONYMOUS"))
	broker := brokertest.Start(t, options...)
	return broker, clitest.NewShell(t, broker.Addr())
}

func addPasswords(t *testing.T, sh *clitest.Shell, names ...string) {
	t.Helper()
	file := write(t, "a long and new password")
	for _, name := range names {
		sh.Expect("users add "+name+" --password-file "+file, 0)
	}
}

// fillCluster gives a cluster something of each kind, without manifests.
func fillCluster(t *testing.T, sh *clitest.Shell) {
	t.Helper()
	for _, line := range []string{
		"topics create orders -p 3 -c retention.ms=7d -c cleanup.policy=compact,delete -c min.cleanable.dirty.ratio=0.25",
		"topics create Orders_V1 orders_v2 1e3 null yes __custom",
		"acls create ada --allow 'read,write topic orders' --allow 'read group billing-*' --allow 'describe-configs cluster'",
		"acls create ada --deny 'write topic orders' --host 10.0.0.0/8",
		"acls create 'User:*' --allow 'describe topic *'",
		"acls create Group:ops --allow 'all cluster' --allow 'write transactional-id true'",
		"acls create 'User:CN=Bob, O=Example' --allow 'read group a\u202eb\x1b[2J'",
		"quotas set --user ada producer_byte_rate=10GiB controller_mutation_rate=0.5",
		"quotas set --user batch request_percentage=12.5",
		"quotas set --user batch --client-id 'night: 1' consumer_byte_rate=1024",
		"quotas set --default user producer_byte_rate=1MiB",
		"quotas set --default client-id consumer_byte_rate=2MiB",
		"quotas set --ip 10.0.0.1 connection_creation_rate=5",
		"acls create batch --allow 'read topic orders'",
		"config set log.retention.ms=30d message.max.bytes=2MiB",
		"config set --broker 0 log.cleaner.backoff.ms=20000",
		"config set --group Billing consumer.session.timeout.ms=50000",
	} {
		sh.Expect(line, 0)
	}
	addPasswords(t, sh, "ada", "Carol")
}

func TestExportRecreatesTheCluster(t *testing.T) {
	t.Parallel()
	_, source := startWithAuthorizer(t)
	fillCluster(t, source)
	want, err := os.ReadFile(exportedFile)
	if err != nil {
		t.Fatal(err)
	}
	if got := source.Expect("export", 0); got.Stdout != string(want) || got.Stderr != "" {
		t.Fatalf("the export differs from %s:\n%s%s", exportedFile, got.Stdout, got.Stderr)
	}
	source.Expect("diff -f "+exportedFile, 0, "!:")
	source.Expect("apply -f "+exportedFile, 0, "! changed", "!warning")

	_, target := startWithAuthorizer(t)
	target.Expect("apply --dry-run -f "+exportedFile, 0, "all brokers would be changed")
	target.Expect("export", 0, "items: []")
	target.Expect("apply -f "+exportedFile, 0, "Carol has no password yet")
	target.Expect("diff -f "+exportedFile, 1, "User:Carol: only in "+exportedFile, "+ password: (hidden)", "!topic", "!quota")
	addPasswords(t, target, "ada", "Carol")
	target.Expect("diff -f "+exportedFile+" -o json", 0, `"differences": []`)
	if got := target.Expect("export", 0).Stdout; got != string(want) {
		t.Errorf("the copy has\n%s", got)
	}
}

func TestExportHasTheSettingsOfEachBroker(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.StartCluster(t, 2).Bootstrap()[0])
	const document = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {annotations: {kaas.rs/broker: '%d'}}, data: {log.cleaner.backoff.ms: %d}}\n"
	sh.Stdin = fmt.Sprintf(document+document, 1, 10, 2, 11)
	sh.Expect("apply -f -", 0, "broker 1 changed", "broker 2 changed")
	sh.Await("diff -f -", 0)
	sh.Expect("export", 0, `broker: "1" data: log.cleaner.backoff.ms: "10"`, `broker: "2" data: log.cleaner.backoff.ms: "11"`)
}

func TestDiffShowsEachDrift(t *testing.T) {
	t.Parallel()
	_, sh := startWithAuthorizer(t)
	fillCluster(t, sh)
	sh.Stdin = sh.Expect("export", 0).Stdout
	for _, c := range []struct{ drift, shown, undo string }{
		{"topics alter orders -c retention.ms=8d", "- retention.ms: 691200000 + retention.ms: 604800000", "apply -f -"},
		{"topics alter yes -c retention.ms=-1", "- retention.ms: -1", "topics alter yes --delete-config retention.ms"},
		{"topics create extra", "topic extra: only in the cluster - partitions: 1", "topics delete extra"},
		{"topics delete null", "+ partitions: 1", "apply -f -"},
		{"acls delete ada --allow 'write topic orders'", "+ acl: allow write topic orders", "apply -f -"},
		{"acls create eve --allow 'all topic *'", "User:eve: only in the cluster - acl: allow all topic *", "acls delete eve --all"},
		{"quotas set --user ada consumer_byte_rate=7", "- consumer_byte_rate: 7", "apply -f -"},
		{"quotas delete --default user", "+ producer_byte_rate: 1048576", "apply -f -"},
		{"config set message.max.bytes=3MiB", "- message.max.bytes: 3145728 + message.max.bytes: 2097152", "apply -f -"},
		{"config set log.cleaner.backoff.ms=9", "- log.cleaner.backoff.ms: 9", "apply -f -"},
		{"config unset --group Billing consumer.session.timeout.ms", "+ consumer.session.timeout.ms: 50000", "apply -f -"},
	} {
		sh.Expect(c.drift, 0)
		shown := sh.Expect("diff -f -", 1, c.shown).Stdout
		if objects := strings.Count(shown, ": only in ") + strings.Count(shown, ": differs from "); objects != 1 {
			t.Errorf("after %s, %d objects differ:\n%s", c.drift, objects, shown)
		}
		sh.Expect(c.undo, 0)
		sh.Expect("diff -f -", 0)
	}
	sh.Expect("topics alter orders -p 4", 0)
	sh.Expect("diff -f - -o json", 1, `"object": "topic orders", "in": "both"`, `"key": "partitions", "cluster": "4", "files": "3"`)
	sh.Expect("diff -f - --only users,settings", 0)
}

func TestDiffReadsValuesAsKafkaDoes(t *testing.T) {
	t.Parallel()
	_, sh := startWithAuthorizer(t)
	sh.Expect("topics create orders -p 2 -c retention.ms=1d -c cleanup.policy=compact,delete -c kaas.cleanup.paused=true", 0)
	sh.Expect("quotas set --user ada producer_byte_rate=1024", 0)
	sh.Stdin = `{apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: orders}, spec: {replicas: 3, config: {retentionMs: 24h, cleanup.policy: "compact, delete"}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {annotations: {kaas.rs/user: ada}}, data: {producer_byte_rate: 1KiB}}
---
{apiVersion: kaas.rs/v1alpha1, kind: KafkaUser, metadata: {name: nobody}}
`
	sh.Expect("diff -f -", 0, "!:")
}

func TestExportOfAnEmptyClusterShowsLaterDrift(t *testing.T) {
	t.Parallel()
	_, sh := startWithAuthorizer(t)
	sh.Stdin = sh.Expect("export", 0).Stdout
	sh.Expect("apply -f -", 0)
	sh.Expect("diff -f -", 0)
	sh.Expect("topics create orders", 0)
	sh.Expect("diff -f -", 1, "orders")
}

func TestDiffFailuresAreNoDifferences(t *testing.T) {
	t.Parallel()
	broker, sh := startWithAuthorizer(t)
	sh.Stdin = "kind: Pod"
	for _, line := range []string{"diff", "diff -f -", "diff -f absent.yaml", "diff -f " + exportedFile + " --only acls", "diff -f " + exportedFile + " -b " + nowhere(t)} {
		sh.Expect(line, 2)
	}
	broker.Intercept(int16(kmsg.DescribeACLs), 2, brokertest.Fail(kerr.ClusterAuthorizationFailed.Code))
	sh.Expect("diff -f "+exportedFile, 2, "read the users", "--only topics,settings")
	sh.Expect("topics create orders", 0)
	sh.Expect("export", 1, "read the users", "!kind")
	sh.Expect("export --only topics", 0, "name: orders")
}

func TestSecretsAreNeitherExportedNorRemoved(t *testing.T) {
	t.Parallel()
	_, sh := startWithAuthorizer(t)
	const head = "{apiVersion: v1, kind: ConfigMap, metadata: {annotations: {kaas.rs/broker: '0'}}, data: "
	sh.Stdin = head + "{listener.name.clients.ssl.key.password: hunter2, log.retention.ms: 30d, log.cleaner.backoff.ms: 9}}"
	sh.Expect("diff -f -", 1, "+ listener.name.clients.ssl.key.password: (hidden)", "!hunter2")
	sh.Expect("apply -f - -o json", 0, "(hidden)", "!hunter2")
	sh.Expect("diff -f -", 0)
	sh.Stdin = head + "{}}"
	sh.Expect("apply -f -", 0, "log.cleaner.backoff.ms 9 → default", "keeps log.retention.ms=2592000000", "!password")
	sh.Expect("export", 0, "leave out the secret listener.name.clients.ssl.key.password of broker 0", `log.retention.ms: "2592000000"`, "!hunter2", "!backoff")
}

func TestTheSettingThatKafkaGivesItselfIsNoDrift(t *testing.T) {
	t.Parallel()
	_, sh := startWithAuthorizer(t)
	sh.Stdin = "{apiVersion: v1, kind: ConfigMap, metadata: {annotations: {kaas.rs/broker: all}}}"
	sh.Expect("config set min.insync.replicas=1", 0)
	sh.Expect("apply -f -", 0, "all brokers unchanged", "keeps min.insync.replicas=1")
	sh.Expect("diff -f -", 0)
	sh.Expect("config set min.insync.replicas=2", 0)
	sh.Expect("diff -f -", 1, "- min.insync.replicas: 2")
}

func TestApplyOfAShorterDefaultKeepsAndWarns(t *testing.T) {
	t.Parallel()
	_, sh := startWithAuthorizer(t)
	sh.Expect("topics create ledger -c retention.ms=7d", 0)
	sh.Expect("topics create clicks", 0)
	sh.Expect("produce -t clicks one two", 0)
	sh.Stdin = `{apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: ledger}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {annotations: {kaas.rs/broker: all}}, data: {log.retention.ms: 10m}}
`
	sh.Expect("apply -f - --dry-run", 0, "keeps retention.ms=604800000", "all 2 records of clicks will expire")
}

func TestExportNamesTheACLsThatItLeavesOut(t *testing.T) {
	t.Parallel()
	broker, sh := startWithAuthorizer(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addr()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	request := kmsg.NewPtrCreateACLsRequest()
	for kind, name := range map[kmsg.ACLResourceType]string{kmsg.ACLResourceTypeDelegationToken: "t", kmsg.ACLResourceTypeCluster: "kafka-cluster"} {
		request.Creations = append(request.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kind, ResourceName: name, ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed,
			Principal: "User:ada", Host: "*", Operation: kmsg.ACLOperationDescribe, PermissionType: kmsg.ACLPermissionTypeAllow,
		})
	}
	if _, err := request.RequestWith(t.Context(), client); err != nil {
		t.Fatal(err)
	}
	sh.Stdin = sh.Expect("export", 0, `"allow describe delegation-token t*" of User:ada is left out`, "resource: {type: cluster}").Stdout
	sh.Expect("diff -f -", 0, "is left out")
}

func TestApplyGrantsNothingAfterAFailedDenial(t *testing.T) {
	t.Parallel()
	broker, sh := startWithAuthorizer(t)
	sh.Stdin = manyObjects(0, 5000) + `---
{apiVersion: kaas.rs/v1alpha1, kind: KafkaUser, metadata: {name: eve}, spec: {authorization: {type: simple, acls: [{resource: {type: topic, name: t0}, operations: [Read], type: deny}]}}}
`
	broker.InterceptFunc(func(request kmsg.Request) brokertest.Action {
		if create, is := request.(*kmsg.CreateACLsRequest); is && create.Creations[0].PermissionType == kmsg.ACLPermissionTypeDeny {
			return brokertest.Fail(kerr.InvalidRequest.Code)
		}
		return brokertest.Action{}
	})
	if r := sh.Run("apply -f -"); !r.Matches(1, []string{"not everything was changed"}) {
		t.Errorf("apply exits with %d: %s", r.Code, r.Stderr)
	}
	sh.Expect("acls list", 0, "!User:")
}

func TestApplySplitsWhatAControllerWouldRefuse(t *testing.T) {
	t.Parallel()
	_, sh := startWithAuthorizer(t)
	sh.Stdin = strings.ReplaceAll(manyObjects(3, 0), "partitions: 1", "partitions: 4000")
	sh.Expect("apply -f - --dry-run", 0, "t2 would be created")
}

// manyObjects returns manifests of topics, and of users with ten ACLs and a quota.
func manyObjects(topics, acls int) string {
	var text strings.Builder
	for i := range topics {
		fmt.Fprintf(&text, "---\n{apiVersion: kaas.rs/v1alpha1, kind: KafkaTopic, metadata: {name: t%d}, spec: {partitions: 1, config: {retention.ms: 30d}}}\n", i)
	}
	for i := range acls / 10 {
		fmt.Fprintf(&text, "---\n{apiVersion: kaas.rs/v1alpha1, kind: KafkaUser, metadata: {name: u%d}, spec: {quotas: {producerByteRate: 1024}, authorization: {type: simple, acls: [", i)
		for j := range 10 {
			fmt.Fprintf(&text, "{resource: {type: topic, name: t%d}, operations: [Read]},", j)
		}
		text.WriteString("]}}}\n")
	}
	return text.String()
}

// requestsOf runs a line, and counts its requests by name. It leaves out those that the client library
// sends by itself, at times of its own: ApiVersions, and Metadata without a topic's name.
func requestsOf(t *testing.T, broker *brokertest.Broker, sh *clitest.Shell, line string, code int) map[string]int {
	t.Helper()
	var mutex sync.Mutex
	counts := map[string]int{}
	interception := broker.InterceptFunc(func(request kmsg.Request) brokertest.Action {
		if metadata, is := request.(*kmsg.MetadataRequest); is && len(metadata.Topics) == 0 || request.Key() == int16(kmsg.ApiVersions) {
			return brokertest.Action{}
		}
		mutex.Lock()
		defer mutex.Unlock()
		counts[kmsg.NameForKey(request.Key())]++
		return brokertest.Action{}
	})
	defer interception.Stop()
	if r := sh.Run(line + " --timeout 10m"); r.Code != code {
		// The result has thousands of rows, which would hide the errors.
		errorRows := regexp.MustCompile(`(?m)^  error .*$`).FindAllString(r.Stdout, -1)
		t.Fatalf("kaas %s exits with %d and %d errors: %.2000s\n%.2000s", line, r.Code, len(errorRows), strings.Join(errorRows, "\n"), r.Stderr)
	}
	mutex.Lock()
	defer mutex.Unlock()
	return maps.Clone(counts)
}

// It runs alone, because its broker would otherwise keep those of other tests from answering probes.
func TestExportTakesAFixedNumberOfRequests(t *testing.T) {
	want := map[string]int{"DescribeConfigs": 3, "DescribeACLs": 1, "DescribeClientQuotas": 1, "DescribeUserSCRAMCredentials": 1, "ListConfigResources": 1}
	for _, size := range []struct{ topics, acls, applyRequests int }{{1, 10, 9}, {5000, 10_000, 16}} {
		// 5,000 partitions would fill the default volume.
		broker, sh := startWithAuthorizer(t, brokertest.Memory(512<<20))
		sh.Stdin = manyObjects(size.topics, size.acls)
		applied, total := requestsOf(t, broker, sh, "apply -f -", 0), 0
		for _, count := range applied {
			total += count
		}
		if total != size.applyRequests {
			t.Errorf("%+v: apply sends %v", size, applied)
		}
		for _, line := range []string{"export", "diff -f -"} {
			if got := requestsOf(t, broker, sh, line, 0); !maps.Equal(got, want) {
				t.Errorf("%+v: %s sends %v, want %v", size, line, got, want)
			}
		}
		sh.Stdin = sh.Expect("export --timeout 10m", 0).Stdout
		requestsOf(t, broker, sh, "diff -f -", 0)
	}
}
