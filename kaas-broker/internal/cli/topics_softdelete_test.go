package cli_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestUndoOfAClientsDeletion(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t, brokertest.Config("kaas.topic.soft.delete.ms", "3600000")).Addr())
	sh.Expect("topics create orders -c retention.bytes=123456", 0)
	sh.Expect("produce -t orders first", 0)
	sh.Expect("consume -t orders --group shop --from-beginning --max-messages 1", 0, "first")
	sh.Expect("produce -t orders second", 0)

	sh.Expect("topics delete orders", 0)
	sh.Expect("topics list", 0, "!orders")
	sh.Expect("topics delete orders", 1)
	sh.Expect("topics list --deleted", 0, "orders")

	sh.Expect("topics restore orders", 0, "are OFF", "--delete-config kaas.cleanup.paused orders")
	sh.Expect("topics describe orders", 0, "123456")
	sh.Expect("consume -t orders --group shop --from-beginning --max-messages 1", 0, "second")
}
