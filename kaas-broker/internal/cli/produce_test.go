package cli_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestProduceKeysAndTombstones(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t)
	b.CreateTopic("t", 3, nil)
	sh := clitest.NewShell(t, b.Addr())
	const (
		parsed = "--property parse.key=true --property key.separator=: "
		read   = "consume -t t -p 2 -e --property print.key=true --property key.separator=: --last "
	)
	for _, tc := range []struct{ flags, stdin, count, want string }{
		{"-k a one ''", "", "2", "a:one\na:\n"},
		{"-k a", "one\n\n", "2", "a:one\na:\n"},
		{"-k '' one", "", "1", ":one\n"},
		{"-k a -Z one ''", "", "2", "a:one\na:null\n"},
		{"-k b --tombstone", "unread\n", "1", "b:null\n"},
		{"--tombstone a b", "", "2", "a:null\nb:null\n"},
		{"--tombstone", "c\r\nd\r\n", "2", "c:null\nd:null\n"},
		{"--tombstone", "c\nd\n\n \r\n", "2", "c:null\nd:null\n"},
		{"--tombstone", " \nd", "2", " :null\nd:null\n"},
		{"--tombstone --file -", "c\nd", "1", "c\nd:null\n"},
		{"-k a -Z --file -", "", "1", "a:null\n"},
		{parsed, "a:one\n\n", "1", "a:one\n"},
		{parsed + "--tombstone e: f", "", "2", "e:null\nf:null\n"},
		{parsed + "-Z", "a:one\nb:\n", "2", "a:one\nb:null\n"},
		{parsed, "b:\n", "1", "b:\n"},
	} {
		sh.Stdin = tc.stdin
		sh.Expect("produce -t t -p 2 "+tc.flags, 0, tc.count+" record")
		expectPrinted(t, sh.Expect(read+tc.count, 0), tc.want)
	}
	sh.Expect("produce -t t -p 2 -k a --tombstone -H h=1 -H h=", 0)
	expectPrinted(t, sh.Expect(read+"1 --property print.headers=true", 0), "h:1,h::a:null\n")
	sh.Expect("produce -t t --tombstone a '' b", 1, "line 2 is empty", "1 record written")
	sh.Stdin = "a \n\nb\n"
	sh.Expect("produce -t t --tombstone", 1, `the key "a " begins or ends with white space`, "line 2 is empty", "1 record written")
	sh.Expect("produce -t t --tombstone a:one "+parsed, 1, "line 1 has a value", "0 records written")
	sh.Expect("produce -t t -p 3 a", 1, "topic t has no partition 3", "!waiting", "!gave up")
	sh.Expect("produce -t new -p 2 a", 1, "there is no topic new", "kaas topics create", "!gave up")
	sh.Expect("topics list", 0, "!new")
	sh.Expect("produce -t new -p 0 a", 0, "1 record written")
}
