package cli_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func startForGroups(t *testing.T, options ...brokertest.Option) (*brokertest.Broker, *clitest.Shell) {
	t.Helper()
	b := brokertest.Start(t, append(options, brokertest.Config("group.initial.rebalance.delay.ms", "0"))...)
	return b, clitest.NewShell(t, b.Addr())
}

func producer(t *testing.T, b *brokertest.Broker, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("t"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// expectValues reads topic t, and compares the values regardless of their order.
func expectValues(t *testing.T, sh *clitest.Shell, flags, want string) {
	t.Helper()
	values := strings.Fields(sh.Expect("consume -t t "+flags, 0).Stdout)
	if slices.Sort(values); strings.Join(values, " ") != want {
		t.Errorf("%s: read %q, want %q", flags, values, want)
	}
}

func TestConsumeRanges(t *testing.T) {
	t.Parallel()
	b, sh := startForGroups(t)
	b.CreateTopic("t", 4, map[string]string{"retention.ms": "-1"})
	client, now := producer(t, b), time.Now()
	for partition, values := range []string{"abcde", "xy", "z"} {
		for i, value := range values { // one a day, the last one today
			record := &kgo.Record{Partition: int32(partition), Value: []byte{byte(value)}, Timestamp: now.AddDate(0, 0, i+1-len(values))}
			if err := client.ProduceSync(t.Context(), record).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	var deleted kadm.Offsets
	deleted.AddOffset("t", 0, 1, -1)
	deleted.AddOffset("t", 2, 1, -1)
	if _, err := kadm.NewClient(client).DeleteRecords(t.Context(), deleted); err != nil {
		t.Fatal(err)
	}
	for _, tc := range [][2]string{
		{"-e", "b c d e x y"},
		{"-e --last 1", "e y"},
		{"-e --last 3", "c d e x y"},
		{"-e --last 9223372036854775807", "b c d e x y"},
		{"--last 2 -n 4", "d e x y"},
		{"-p 0 --last 3 -n 1", "c"},
		{"-e --since 12h", "e y"},
		{"-e --since 1d12h", "d e x y"},
		{"-e --since 1999-01-01", "b c d e x y"},
		{"-e --since " + now.Add(-12*time.Hour).Format(time.RFC3339), "e y"},
		{"-e --since " + now.Add(-12*time.Hour).UTC().Format("20060102150405"), "e y"},
		{fmt.Sprint("-e --since ", now.UnixMilli()), "e y"},
		{fmt.Sprint("-e --since ", now.UnixMilli()+1), ""},
		{"-e -p 0 --offset 0", "b c d e"},
		{"-e -p 0 --offset 3", "d e"},
		{"-e -p 0 --offset 99", ""},
		{"-e -p 0 --offset latest", ""},
		{"-e -p 2", ""},
		{"-e -p 3 --last 1", ""},
		{"-e -g all", "b c d e x y"},
		{"-e -g all", ""},
		{"-e -g tail --last 1", "e y"},
		{"-e -g recent --since 12h", "e y"},
	} {
		expectValues(t, sh, tc[0], tc[1])
	}
	for _, end := range []string{"-e", "--timeout-ms 1"} {
		sh.Expect("consume -t t -p 0 --offset 6 "+end, 0, "offset 6 is past the end of partition 0; beginning at 5")
		sh.Expect("consume -t t -p 0 --offset 0 "+end, 0, "offset 0 is before the start of partition 0; beginning at 1")
		sh.Expect("consume -t t -p 0 --offset 1 "+end, 0, "!beginning at")
		sh.Expect("consume -t t -p 0 --offset 5 "+end, 0, "!beginning at")
	}
	sh.Expect(fmt.Sprint("consume -t t -e --since ", now.UnixMicro()), 0, "which is in the future", "0 records read")
	sh.Expect("groups describe tail", 0, "Lag: 0")
	sh.Expect("consume -t t -e -g tail --last 1", 0, "continues at its committed offsets", "0 records read")
}

func TestConsumeTransactions(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	b, sh := startForGroups(t)
	b.CreateTopic("t", 1, nil)
	first := producer(t, b, kgo.TransactionalID("first"), kgo.TransactionTimeout(10*time.Minute))
	second := producer(t, b, kgo.TransactionalID("second"), kgo.TransactionTimeout(10*time.Minute))
	begin := func(client *kgo.Client, value string) {
		if err := client.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := client.ProduceSync(t.Context(), kgo.StringRecord(value)).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	end := func(client *kgo.Client, how kgo.TransactionEndTry, endOffset int) {
		if err := client.EndTransaction(t.Context(), how); err != nil {
			t.Fatal(err)
		}
		sh.Await("topics describe t -o json", 0, fmt.Sprint(`"endOffset": `, endOffset))
	}
	const committed = "--isolation-level read_committed "
	sh.Expect("produce -t t a", 0)
	begin(first, "b")
	end(first, kgo.TryCommit, 3)
	begin(first, "x")
	end(first, kgo.TryAbort, 5)
	expectValues(t, sh, "-e --isolation-level read_uncommitted", "a b x")
	expectValues(t, sh, "-e --last 2 --command-config '"+write(t, "isolation.level=read_uncommitted")+"'", "b x")
	expectValues(t, sh, "-e", "a b")
	expectValues(t, sh, "--from-beginning -n 2", "a b")
	sh.Expect("consume -t t -e", 0, "!warning")
	sh.Expect("groups reset-offsets workers --share -t t --to earliest", 0)
	sh.Expect("consume -t t --share-group workers -n 2", 0, "a share group gets aborted records too")
	expectValues(t, sh, committed+"-e --last 1", "b")
	expectValues(t, sh, committed+"-e -g g", "a b")
	sh.Expect("groups describe g", 0, "Lag: 0")

	// The last stable offset lies between an aborted record and its marker.
	begin(first, "y")
	begin(second, "open")
	end(first, kgo.TryAbort, 8)
	sh.Expect("produce -t t z", 0)
	file := "--command-config '" + write(t, "isolation.level = read_committed \n") + "' "
	if r := sh.Expect("consume -t t "+file+"-e --last 2", 3); r.Stdout != "a\nb\n" {
		t.Errorf("%+v", r)
	}
	sh.Expect("consume -t t "+file+"-e -g g", 3, "0 records read")
	const hidden = "warning: partition 0: offsets 6 to 8 are not read, because a transaction is open"
	sh.Expect("consume -t t -e", 3, hidden, "2 records read")
	sh.Expect("consume -t t -e -n 2", 0, hidden)
	sh.Expect("consume -t t --from-beginning --timeout-ms 1", 0, hidden)
	expectValues(t, sh, file+"-e --last 3 --isolation-level read_uncommitted", "open y z")
	sh.Expect("consume -t t -p 0 --offset 99 -e "+committed, 3, "beginning at 6")
	// As in Kafka, a new group begins before the open transaction.
	expectValues(t, sh, committed+"-g late --timeout-ms 1", "")
	end(second, kgo.TryCommit, 10)
	expectValues(t, sh, committed+"-g late -n 2", "open z")
}

func TestLastRecordsOfACompactedTopic(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	b, sh := startForGroups(t, brokertest.Config("log.cleaner.backoff.ms", "20"))
	b.CreateTopic("t", 1, map[string]string{"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0", "segment.ms": "3600000"})
	client := producer(t, b)
	for i, key := range "abccccd" {
		record := kgo.KeyStringRecord(string(key), fmt.Sprint(string(key), i))
		if key != 'd' { // which begins a new segment
			record.Timestamp = time.Now().Add(-2 * time.Hour)
		}
		if err := client.ProduceSync(t.Context(), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	sh.Await("consume -t t -e", 0, "4 records read")
	expectValues(t, sh, "-e --last 3", "b1 c5 d6")
}

func TestClientPropertiesWithoutEffect(t *testing.T) {
	t.Parallel()
	_, sh := startForGroups(t)
	file := " --command-config '" + write(t, "group.id=g\nacks=0\nisolation.level=read_committed\nbootstrap.servers="+sh.Address+"\nMIIsecret\nsecret.word\n") + "'"
	sh.Expect("produce -t t a"+file, 0, "no effect: acks, group.id 1 record", "!secret")
	sh.Expect("consume -t t -e"+file, 0, "no effect: acks, group.id (use --group) 1 record")
	sh.Expect("consume -t t -e --command-config '"+write(t, "security.protocol=PLAINTEXT")+"'", 0, "!warning")
	sh.Expect("consume -t t -e --command-config '"+write(t, "isolation.level=committed")+"'", 1, "want read_committed or read_uncommitted")
}

func TestWrongUsageOfRecords(t *testing.T) {
	sh := clitest.NewShell(t, nowhere(t))
	for line, want := range map[string]string{
		"consume --last 0":                                         "above 0",
		"consume --last 1 --since 1h":                              "--last and --since exclude each other",
		"consume --last 1 --from-beginning":                        "exclude each other",
		"consume --since 1h -p 0 --offset 3":                       "exclude each other",
		"consume --since yesterday":                                "want an age",
		"consume --since=":                                         "want an age",
		"consume --since -1h":                                      "want an age",
		"consume --since 1600000000":                               "write 2020-09-13T12:26:40Z",
		"consume --since 15":                                       "an age needs a unit",
		"consume --until=":                                         "want an age",
		"consume --since 1h --until 2h":                            "is not later than",
		"consume --share-group g --until 1h":                       "--share-group excludes",
		"produce --input csv":                                      "want text or json",
		"produce --input json --file -":                            "write < FILE",
		"produce --input json -k a":                                "excludes --key",
		"consume -o beginning":                                     "--from-beginning, --last",
		"consume --format %k":                                      "--property adds fields",
		"consume -c 1":                                             "did you mean --max-messages?",
		"consume --brokers b:1":                                    "did you mean --bootstrap-server?",
		"produce -K:":                                              "did you mean --property?",
		"consume --offset -5":                                      "--last counts from the end",
		"consume --isolation-level committed":                      "want read_committed or",
		"consume --share-group g -e":                               "--share-group excludes",
		"consume --share-group g --isolation-level read_committed": "share.isolation.level",
		"consume --since 01/02/2030":                               "write the year first",
		"consume -o raw --property print.key=true":                 "prints only values",
		"produce - a -":                                            "read only once",
		"produce --file - a":                                       "repeat --file",
		"produce --file - --file -":                                "standard input is one record",
		"produce --file missing":                                   "--file: stat missing",
		"produce --file .":                                         "is a directory",
		"produce --file - --property parse.key=true":               "name the key with --key",
		"produce --file - -k a --tombstone":                        "takes no value",
		"produce --partitioner random":                             "want java",
		"produce --partitioner sarama -p 1":                        "exclude each other",
		"produce -p -1":                                            "counted from 0",
		"produce -k a --property parse.key=true":                   "exclude each other",
		"produce -k a --tombstone value":                           "takes no value",
	} {
		sh.Expect(line+" -t t", 2, want)
	}
}
