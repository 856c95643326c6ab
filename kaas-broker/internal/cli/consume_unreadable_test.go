package cli_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster/unchecked"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// serveBatches starts a broker whose topics have each text as the records of a compressed batch
// that counts three.
func serveBatches(t *testing.T, topics map[string][]string) *clitest.Shell {
	t.Helper()
	dir := t.TempDir()
	input := config.Input{Args: []string{"--data-dir", dir, "--override", "group.initial.rebalance.delay.ms=0"}}
	b, stop := serve(t, nil, input)
	for topic := range topics {
		clitest.NewShell(t, b.Addr("PLAINTEXT").String()).Await("topics create --if-not-exists "+topic, 0)
	}
	stop()
	now := time.Now().UnixMilli()
	builder := batch.NewBuilder()
	builder.Compression = batch.Gzip
	for range 3 {
		builder.Add(now, nil, nil)
	}
	header, err := builder.Build()
	must.Succeed(t, err)
	for topic, texts := range topics {
		var batches []batch.Batch
		for _, records := range texts {
			remainder := batch.Remainder{Records: []byte(records), Count: 3, BaseTimestamp: now, MaxTimestamp: now}
			malformed, err := header.WithRemainder(nil, remainder, nil, batch.SiteTool)
			must.Succeed(t, err)
			batches = append(batches, malformed)
		}
		unchecked.Append(t, dir, topic, batches...)
	}
	b, _ = serve(t, nil, input)
	return clitest.NewShell(t, b.Addr("PLAINTEXT").String())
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
	cases := map[string]struct {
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
	}
	topics := map[string][]string{}
	for topic, c := range cases {
		topics[topic] = append([]string{letters("abc")}, c.later...)
	}
	sh := serveBatches(t, topics)
	for topic, c := range cases {
		result := sh.Expect("consume --from-beginning --timeout-ms 60000 -t "+topic, 1,
			"the record at offset "+c.offset+" is unreadable", "--partition 0 --offset 6", "!repair-partition")
		expectPrinted(t, result, "a\nb\nc\n"+c.printed)
	}
	expectPrinted(t, sh.Expect("consume -t in-the-middle --from-beginning --max-messages 4", 0), "a\nb\nc\nd\n")
	expectPrinted(t, sh.Expect("consume -t in-the-middle --partition 0 --offset 6 --max-messages 3", 0), "g\nh\ni\n")
}

func TestGroupsGetPastAnUnreadableRecord(t *testing.T) {
	t.Parallel()
	sh := serveBatches(t, map[string][]string{"orders": {letters("abc"), letters("d") + valueBeyondItsRecord + letters("x"), letters("ghi")}})
	const consume, named = "consume -t orders --timeout-ms 60000 ", "the record at offset 4 is unreadable"

	expectPrinted(t, sh.Expect(consume+"-g g --from-beginning", 1, named, "reset-offsets GROUP --topic orders:0 --to 6"), "a\nb\nc\nd\n")
	expectPrinted(t, sh.Expect(consume+"-g g", 1, named), "")
	sh.Await("groups reset-offsets g --topic orders:0 --to 6", 0)
	expectPrinted(t, sh.Expect(consume+"-g g --max-messages 3", 0), "g\nh\ni\n")

	sh.Await("groups reset-offsets workers --share --topic orders --to earliest", 0)
	expectPrinted(t, sh.Expect(consume+"--share-group workers", 1, named, "offset 5", "delivery limit"), "a\nb\nc\nd\ng\nh\ni\n")
	expectPrinted(t, sh.Expect(consume+"--share-group workers", 1, named), "")
}
