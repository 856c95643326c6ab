package cli_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestDeleteRecords(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create orders", 0)
	sh.Expect("produce -t orders one two three", 0)
	sh.Expect("topics delete-records orders --before 2 --dry-run", 0, "orders-0: would be trimmed (dry run) start offset: 0 -> 2")
	sh.Expect("topics delete-records orders --before 4", 1, "ends at offset 3")
	sh.Expect("topics delete-records orders --before 1 -o json", 0, `"action": "trimmed", "done": true`, `"from": "0", "to": "1"`)
	sh.Expect("topics delete-records orders --before 1", 0, "orders-0: unchanged")
	sh.Expect("consume -t orders --from-beginning --max-messages 1", 0, "two")

	sh.Expect("topics alter orders -p 2", 0)
	sh.Expect("topics delete-records orders --before 2", 1, "choose one with --partition")
	sh.Expect("topics delete-records orders --before end --partition 0 --partition 2", 1, "no partition 2")
	sh.Expect("topics delete-records orders --before end --partition 1", 0, "orders-1: unchanged", "!orders-0")
	sh.Expect("topics delete-records orders --before end", 0, "orders-0: trimmed start offset: 1 -> 3 orders-1: unchanged")
	sh.Expect("topics describe orders -o json", 0, `"startOffset": 3`)

	sh.Expect("topics create table -c cleanup.policy=compact", 0)
	sh.Expect("topics delete-records table --before end --dry-run", 1, "cleanup.policy lacks delete", "!mirror")
	sh.Expect("topics delete-records ordres --before end", 1, "did you mean orders?")
	for _, wrong := range []string{"orders", "orders --before=-1", "orders --before 1 --before 2", "orders table --before end"} {
		sh.Expect("topics delete-records "+wrong, 2)
	}
}

func TestFormatLevel(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("format-level", 0, "Format level: 5 Supported: 5 to 5")
	sh.Expect("format-level -o json", 0, `"level": 5`)
	sh.Expect("format-level set 3 --dry-run", 1, "cannot be lowered")
	sh.Expect("format-level set 9", 1, "only at format level 5")
	sh.Expect("format-level set 5", 0, "unchanged")
	sh.Expect("format-level set latest", 2, "not a format level")
}

func TestUnregister(t *testing.T) {
	t.Parallel()
	cluster := brokertest.StartCluster(t, 2)
	sh := clitest.NewShell(t, cluster.Broker(1).Addr())
	sh.Expect("brokers unregister 2", 1, "stop it")
	cluster.Broker(2).Stop()
	sh.Await("brokers unregister 2 --dry-run", 0, "would be unregistered")
	sh.Await("__complete brokers unregister ''", 0, "1 2 :4")
	sh.Await("brokers unregister 2", 0, "broker 2: unregistered")
	sh.Await("brokers", 0, "!fenced")
	sh.Expect("brokers unregister 7", 1, "BROKER_ID_NOT_REGISTERED")
	sh.Expect("brokers unregister 7 --dry-run", 1, "BROKER_ID_NOT_REGISTERED")
}

func TestReplicationFactorWarns(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create orders -r 3", 0, "warning: the replication factor adds no copies")
	sh.Expect("topics create sales -r 1", 0, "!warning")
}
