package clitest

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// BrokerSettings are those that RunScenarios needs.
func BrokerSettings() map[string]string {
	return map[string]string{
		"authorizer.class.name":            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users":                      "User:ANONYMOUS",
		"group.initial.rebalance.delay.ms": "0",
	}
}

// RunScenarios runs every command that uses only Kafka's API against a cluster of one broker.
func RunScenarios(t *testing.T, address string) {
	t.Run("topics", func(t *testing.T) { topics(NewShell(t, address)) })
	t.Run("groups", func(t *testing.T) { groups(NewShell(t, address)) })
	t.Run("replay", func(t *testing.T) { replay(NewShell(t, address)) })
	t.Run("saved offsets", func(t *testing.T) { savedOffsets(NewShell(t, address)) })
	t.Run("active group", func(t *testing.T) { activeGroup(t, address) })
	t.Run("console group", func(t *testing.T) { consoleGroup(t, address) })
	t.Run("small batches", func(t *testing.T) { smallBatches(NewShell(t, address)) })
	t.Run("transactions", func(t *testing.T) { transactions(t, address) })
	t.Run("acls", func(t *testing.T) { acls(NewShell(t, address)) })
	t.Run("users", func(t *testing.T) { users(NewShell(t, address)) })
	t.Run("quotas", func(t *testing.T) { quotas(NewShell(t, address)) })
	t.Run("config", func(t *testing.T) { config(NewShell(t, address)) })
	t.Run("status", func(t *testing.T) {
		sh := NewShell(t, address)
		sh.Await("status", 0, "BROKER ADDRESS STATE", " up ", "VOLUME PARTITIONS", "No problems.", "!Controller: -")
		sh.Await("status -b 'PLAINTEXT://"+address+", my_listener://"+address+",'", 0)
		sh.Expect("consume -t invoices --timeout-ms 1 -b PLAINTEXT://"+address, 0)
		sh.Await("status -o json", 0, `"healthy": true`, `"problems": []`)
	})
}

func topics(sh *Shell) {
	sh.Expect("topics create orders -p 2 --dry-run", 0, "orders: would be created (dry run) partitions: 2")
	sh.Expect("topics create orders -p 2 -c retention.ms=60000000", 0, "orders: created")
	sh.Expect("topics create -t orders --if-not-exists", 0, "orders: unchanged")
	sh.Expect("topics create orders sales -o json", 1, `"name": "sales", "action": "created", "done": true`, "orders: TOPIC_ALREADY_EXISTS")
	sh.Await("topics", 0, "orders 2 1 0B sales 1 1 0B")
	sh.Expect("produce -t sales one two -o json", 0, `"records": 2`)
	sh.Expect("consume -t sales --from-beginning --max-messages 1 -o json", 0, `"value":"one"`)
	sh.Await("topics describe sales -o json", 0, `"startOffset": 0, "endOffset": 2`)
	sh.Await("topics describe orders ordres", 1, "Config: retention.ms=60000000", "ordres: UNKNOWN_TOPIC_OR_PARTITION", "did you mean orders?")

	sh.Expect("topics alter orders -p 5 -c retention.ms=5 --dry-run", 0, "retention.ms: 60000000 -> 5 partitions: 2 -> 5")
	sh.Expect("topics alter orders -p 1 -c retention.ms=6", 1, "INVALID_PARTITIONS")
	sh.Expect("topics alter orders -p 4 -c retention.ms=never", 1, "INVALID_CONFIG")
	sh.Expect("topics alter orders -p 3 --delete-config retention.ms", 0, "orders: altered retention.ms: 60000000, removed partitions: 2 -> 3")
	sh.Await("topics describe -t orders -o json", 0, `"partition": 2`, `!"partition": 3`, "!retention.ms")

	sh.Await("topics delete sales --dry-run", 0, "would be deleted", "records: 2")
	sh.Expect("topics delete sales absent", 1, "sales: deleted", "absent: UNKNOWN_TOPIC_OR_PARTITION")
	sh.Await("topics list", 0, "orders", "!sales")
	sh.Expect("topics delete sales --if-exists", 0, "sales: unchanged")
	sh.Expect("topics restore sales --id 11111111-1111-4111-8111-111111111111", 1)
	sh.Expect("topics list", 0, "!sales")
	sh.Await("__complete topics describe or", 0, "orders :4")
}

func groups(sh *Shell) {
	sh.Expect("topics create invoices", 0)
	sh.Expect("produce -t other -t invoices a", 2, "--topic is repeated")
	sh.Expect("produce -t invoices a b c d e", 0, "written to invoices")
	sh.Expect("consume -t invoices -g billing --from-beginning --max-messages 2", 0, "a b")
	sh.Await("groups", 0, "billing Empty classic")
	sh.Expect("groups list -o json", 0, `"protocolType": "consumer"`, `"type": "classic", "lag": 3`)
	sh.Expect("groups describe billing", 0, "Lag: 3", "invoices 0 2 5 3")
	sh.Expect("groups describe biling", 1, "did you mean billing?")
	sh.Expect("groups reset-offsets billing --to earliest --dry-run", 0, "would be altered", "invoices-0: 2 -> 0")
	for _, step := range [][2]string{
		{"latest", "2 -> 5"}, {"-2", "5 -> 3"}, {"+9223372036854775807", "3 -> 5"}, {"24h", "5 -> 0"}, {"2999-01-01T00:00:00Z", "0 -> 5"}, {"1", "5 -> 1"},
	} {
		sh.Expect("groups reset-offsets billing --to "+step[0], 0, "billing: altered invoices-0: "+step[1])
	}
	sh.Expect("groups reset-offsets billing -t invoices:0,7 --to latest", 1, "no partition 7", "nothing was changed")
	sh.Expect("groups describe billing -t invoices -o json", 0, `"committedOffset": 1, "endOffset": 5, "lag": 4`)
	sh.Expect("groups describe billing -t invoces", 1, "did you mean invoices?", "!Lag")
	sh.Expect("groups reset-offsets billing --to 1d12h --dry-run", 0, "1 -> 0")
	sh.Expect("groups reset-offsets billing --to 2999-01-01 --dry-run", 0, "1 -> 5")
	sh.Expect("groups reset-offsets billing --to 6 --dry-run", 0, "1 -> 5", "warning: invoices-0: offset 6 is above the end")
	sh.Expect("groups reset-offsets billing --to -2 --dry-run -o json", 0, `"warnings"`, "warning: invoices-0: offset -1 is below the start")
	sh.Expect("groups reset-offsets billing --to latest --dry-run", 0, "warning: the group skips 4 unread records", "!above the end")
	for _, stamp := range []string{"1767225600000", "1767225600", "1767225600000000", "20260101000000", "20260101"} {
		sh.Expect("groups reset-offsets billing --to "+stamp, 1, "--to 2026-01-01T00:00:00Z", "nothing was changed")
	}
	sh.Expect("groups reset-offsets billing --to 999999999999999 --dry-run", 0, "1 -> 5", "warning")
	sh.Expect("groups reset-offsets fresh -t invoices --to 4", 0, "fresh: created invoices-0: 4")
	sh.Await("__complete groups delete bi", 0, "billing :4")
	sh.Expect("groups delete billing --dry-run", 0, "would be deleted")
	sh.Expect("groups delete billing nobody", 1, "billing: deleted", "nobody: GROUP_ID_NOT_FOUND")
	sh.Await("groups list", 0, "fresh", "!billing")
}

func newClient(t *testing.T, address string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(address))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func activeGroup(t *testing.T, address string) {
	sh := NewShell(t, address)
	sh.Expect("topics create clicks", 0)
	sh.Expect("produce -t clicks a", 0)
	newClient(t, address, kgo.ConsumerGroup("live"), kgo.ConsumeTopics("clicks"), kgo.DisableAutoCommit(), kgo.ClientID("tracker"))
	sh.Await("groups describe live", 0, "State: Stable", "Members: 1", "Group type: classic", "clicks 0 - 1 1 tracker", "!epoch")
	sh.Expect("groups describe live -o json", 0, `"type": "classic", "lag": 1, "assignment": { "clicks": [ 0 ] } }`, "!epoch")
	sh.Expect("groups reset-offsets live -t clicks --to latest --dry-run", 1, "stop its consumers first")
	sh.Expect("groups delete-offsets live -t clicks --dry-run", 1, "GROUP_SUBSCRIBED_TO_TOPIC")
	sh.Expect("groups delete live", 1, "NON_EMPTY_GROUP")
}

func transactions(t *testing.T, address string) {
	sh := NewShell(t, address)
	sh.Expect("topics create payments", 0)
	sh.Await("topics describe payments", 0)
	producer := newClient(t, address, kgo.TransactionalID("pay-1"), kgo.TransactionTimeout(10*time.Minute), kgo.DefaultProduceTopic("payments"))
	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := producer.ProduceSync(t.Context(), kgo.StringRecord("open")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	sh.Expect("transactions abort -t payments --partition 0 --start-offset 0", 1, `"pay-1"; abort that id instead`)
	sh.Expect("transactions abort pay-1 --dry-run", 0, "would be aborted", "warning: the abort discards", "payments:0")
	sh.Expect("transactions list --open", 0, "pay-1 Ongoing")
	sh.Expect("transactions describe pay-1 pay-2", 1, "Timeout: 10m0s", "Partitions: payments:0", "pay-2: TRANSACTIONAL_ID_NOT_FOUND")
	sh.Expect("transactions abort pay-1", 0, "pay-1: aborted")
	sh.Expect("transactions list --open", 0, "!pay-1")
	sh.Expect("transactions abort pay-1", 0, "pay-1: unchanged", "!warning")
	if err := producer.EndTransaction(t.Context(), kgo.TryCommit); err == nil {
		t.Error("the producer committed an aborted transaction")
	}
}

func acls(sh *Shell) {
	sh.Expect("acls create eve --allow 'read topic *' --dry-run", 0, "would be created")
	sh.Expect("acls create ada --allow 'read,write topic orders-*' --deny 'read group hr'", 0, "User:ada deny read group hr: created")
	sh.Await("acls", 0, "User:ada ALLOW READ TOPIC orders- PREFIXED *", "WRITE", "DENY READ GROUP hr LITERAL", "!eve")
	sh.Expect("acls list -t orders-eu -o json", 0, `"name": "orders-"`, "!GROUP")
	sh.Expect("acls list User:bob", 0, "!ada")
	sh.Expect("acls delete ada --allow 'read topic orders'", 1, "nothing was deleted")
	sh.Expect("acls delete ada --all --dry-run", 0, "would be deleted")
	sh.Expect("acls delete ada --allow 'write topic orders-*'", 0, "allow write topic orders-*: deleted")
	sh.Await("acls list ada", 0, "ALLOW READ", "DENY", "!WRITE")
	sh.Expect("acls delete ada --all", 0)
	sh.Await("acls list", 0, "!ada")
}

func users(sh *Shell) {
	sh.Expect("users add bob --dry-run", 0, "bob would be created")
	sh.Expect("users add bob --allow 'read topic news'", 0, "bob can now authenticate")
	sh.Await("users remove bob --dry-run", 0, "bob would be removed (dry run) allow read topic news")
	sh.Await("users -o json list", 0, "SCRAM-SHA-256", "SCRAM-SHA-512", "allow read topic news")
}

func quotas(sh *Shell) {
	sh.Expect("quotas set --user eve producer_byte_rate=1 --dry-run", 0, "would be altered")
	sh.Expect("quotas set --user ada producer_byte_rate=10485760 consumer_byte_rate=2048", 0, "user=ada: altered")
	sh.Expect("quotas set --user ada --default client-id request_percentage=12.5", 0)
	sh.Expect("quotas set --user ada speed=1", 1, "INVALID_REQUEST")
	sh.Await("quotas", 0, "user=ada producer_byte_rate 10485760", "user=ada, default client-id request_percentage 12.5", "!eve")
	sh.Expect("quotas delete --user ada --dry-run", 0, "consumer_byte_rate: 2048, removed", "!request_percentage")
	sh.Expect("quotas delete --user ada prodcer", 1, "no quota key prodcer")
	sh.Expect("quotas delete --user ada controller_mutation_rate", 0, "unchanged")
	sh.Expect("quotas delete --user ada producer_byte_rate", 0, "10485760, removed")
	sh.Await("quotas list --user ada -o json", 0, `"consumer_byte_rate": 2048`, `"client-id": null`, "!producer_byte_rate")
}

func config(sh *Shell) {
	sh.Expect("topics create audit", 0)
	sh.Await("config set -t audit retention.ms=7 --dry-run", 0, "would be altered")
	sh.Expect("config set -t audit cleanup.policy=compact,delete", 0, "topic audit: altered cleanup.policy: delete -> compact,delete")
	sh.Await("config -t audit", 0, "cleanup.policy topic compact,delete", "!retention.ms")
	sh.Expect("config describe -t audit retention.sm", 1, "did you mean retention.ms?")
	sh.Expect("topics alter audit --delete-config retention.mz", 1, "did you mean retention.ms?")
	sh.Expect("config describe --broker all message.max.bytes", 0, "!message.max.bytes")
	sh.Expect("config unset -t audit bogus", 1, "no setting bogus")
	sh.Expect("config unset bogus", 1, "no setting bogus")
	sh.Expect("config unset -t audit retention.ms", 0, "unchanged")
	sh.Expect("config unset message.max.bytes", 0, "unchanged")
	sh.Expect("config set message.max.bytes=2000000", 0, "all brokers: altered")
	sh.Await("config", 0, "message.max.bytes cluster 2000000")
	sh.Await("config describe -t audit max.message.bytes -o json", 0, `"value": "2000000", "source": "cluster"`)
	sh.Await("config unset --broker all message.max.bytes --dry-run", 0, "2000000, removed")
	sh.Expect("config unset message.max.bytes", 0, "2000000, removed")
	sh.Await("config describe --all", 0, "message.max.bytes default")
}
