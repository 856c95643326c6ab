package clitest

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func consoleGroup(t *testing.T, address string) {
	sh := NewShell(t, address)
	sh.Expect("topics create visits -p 2", 0)
	sh.Expect("produce -t visits old", 0)
	sh.Expect("consume -t visits -g late --timeout-ms 1", 0, "0 records read")
	sh.Expect("produce -t visits new", 0)
	sh.Expect("consume -t visits -g late --max-messages 1 --timeout-ms 10000", 0, "new 1 record read")

	producer := newClient(t, address, kgo.TransactionalID("visits"), kgo.DefaultProduceTopic("visits"))
	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := producer.ProduceSync(t.Context(), kgo.StringRecord("committed")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if err := producer.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	sh.Await("groups describe late", 0, "Lag: 2") // the record and its marker
	sh.Expect("consume -t visits -g late --max-messages 1", 0, "committed 1 record read")
	sh.Expect("groups describe late", 0, "Lag: 0")

	// The default assignors of kcat, and those of franz-go.
	for group, balancers := range map[string][]kgo.GroupBalancer{
		"eager": {kgo.RangeBalancer(), kgo.RoundRobinBalancer()}, "cooperative": {kgo.CooperativeStickyBalancer()},
	} {
		other := newClient(t, address, kgo.ConsumerGroup(group), kgo.ConsumeTopics("visits"), kgo.Balancers(balancers...),
			kgo.HeartbeatInterval(pollInterval))
		sh.Await("groups describe "+group, 0, "State: Stable", "Members: 1")
		sh.Expect("consume -t visits --timeout-ms 1 -g "+group, 0, "!rebalance")
		other.Close()
	}
}

func smallBatches(sh *Shell) {
	sh.Expect("topics create small -c max.message.bytes=100000", 0)
	sh.Await("config -t small", 0, "100000")
	sh.Stdin = strings.Repeat(strings.Repeat("x", 100)+"\n", 20_000)
	sh.Expect("produce -t small", 0, "20000 records written")
	sh.Stdin = "first\n" + strings.Repeat("x", 99_000) + "\n" + strings.Repeat("x", 100_000) + "\nlast\n"
	sh.Expect("produce -t small", 1, "record 3: MESSAGE_TOO_LARGE", "2 records written")
	sh.Expect("topics describe small -o json", 0, `"endOffset": 20002`)
	sh.Stdin = strings.Repeat("x", 1_040_000)
	sh.Expect("produce -t large", 0, "1 record written")
}
