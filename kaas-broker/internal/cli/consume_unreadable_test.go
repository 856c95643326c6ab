package cli_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// storeBatches sends each text as the records of a compressed batch that counts three. The broker
// checks only the first.
func storeBatches(t *testing.T, b *brokertest.Broker, topic string, batches ...string) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.MaxVersions(kversion.V3_7_0()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	now, builder := time.Now().UnixMilli(), batch.NewBuilder()
	builder.Compression = batch.Gzip
	for range 3 {
		builder.Add(now, nil, nil)
	}
	header, err := builder.Build()
	if err != nil {
		t.Fatal(err)
	}
	for _, records := range batches {
		sent, err := header.WithRemainder(nil, batch.Remainder{Records: []byte(records), Count: 3, BaseTimestamp: now, MaxTimestamp: now}, nil, batch.SiteTool)
		if err != nil {
			t.Fatal(err)
		}
		request := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 60_000, Topics: []kmsg.ProduceRequestTopic{
			{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: sent}}},
		}}
		response, err := request.RequestWith(t.Context(), client.SeedBrokers()[0])
		if err != nil || response.Topics[0].Partitions[0].ErrorCode != 0 {
			t.Fatalf("produce: %+v, %v", response, err)
		}
	}
}

// letters encodes a record for each letter, with offset deltas from 0.
func letters(values string) (records string) {
	for i := range values {
		records += string([]byte{14, 0, 0, byte(2 * i), 1, 2, values[i], 0})
	}
	return records
}

const valueBeyondItsRecord = "\x0e\x00\x00\x02\x01\x64x\x00"

func expectPrinted(t *testing.T, result clitest.Result, want string) {
	t.Helper()
	if result.Stdout != want {
		t.Errorf("printed %q, want %q", result.Stdout, want)
	}
}

func TestConsumeNamesAnUnreadableOffset(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	sh := clitest.NewShell(t, b.Addr())
	for topic, c := range map[string]struct {
		later           []string
		offset, printed string
	}{
		"in-the-middle":  {[]string{letters("d") + valueBeyondItsRecord + letters("x"), letters("ghi")}, "4", "d\n"},
		"at-the-end":     {[]string{valueBeyondItsRecord}, "3", ""},
		"too-few":        {[]string{letters("de"), letters("ghi")}, "5", "d\ne\n"},
		"too-many":       {[]string{letters("defx"), letters("ghi")}, "5", "d\ne\n"},
		"same-offsets":   {[]string{letters("d") + letters("e") + letters("f")}, "4", "d\n"},
		"header-count":   {[]string{"\x0e\x00\x00\x00\x01\x02d\x01"}, "3", ""},
		"nothing-inside": {[]string{"", letters("ghi")}, "3", ""},
	} {
		b.CreateTopic(topic, 1, nil)
		storeBatches(t, b, topic, append([]string{letters("abc")}, c.later...)...)
		result := sh.Expect("consume --from-beginning --timeout-ms 60000 -t "+topic, 1,
			"the record at offset "+c.offset+" is unreadable", "--partition 0 --offset 6", "!repair-partition")
		expectPrinted(t, result, "a\nb\nc\n"+c.printed)
	}
	expectPrinted(t, sh.Expect("consume -t in-the-middle --from-beginning --max-messages 4", 0), "a\nb\nc\nd\n")
	expectPrinted(t, sh.Expect("consume -t in-the-middle --partition 0 --offset 6 --max-messages 3", 0), "g\nh\ni\n")
}

func TestGroupsGetPastAnUnreadableRecord(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	b.CreateTopic("orders", 1, nil)
	storeBatches(t, b, "orders", letters("abc"), letters("d")+valueBeyondItsRecord+letters("x"), letters("ghi"))
	sh := clitest.NewShell(t, b.Addr())
	const consume, named = "consume -t orders --timeout-ms 60000 ", "the record at offset 4 is unreadable"

	expectPrinted(t, sh.Expect(consume+"-g g --from-beginning", 1, named, "reset-offsets GROUP --topic orders:0 --to 6"), "a\nb\nc\nd\n")
	expectPrinted(t, sh.Expect(consume+"-g g", 1, named), "")
	sh.Await("groups reset-offsets g --topic orders:0 --to 6", 0)
	expectPrinted(t, sh.Expect(consume+"-g g --max-messages 3", 0), "g\nh\ni\n")

	sh.Await("groups reset-offsets workers --share --topic orders --to earliest", 0)
	expectPrinted(t, sh.Expect(consume+"--share-group workers", 1, named, "offset 5", "delivery limit"), "a\nb\nc\nd\ng\nh\ni\n")
	expectPrinted(t, sh.Expect(consume+"--share-group workers", 1, named), "")
}
