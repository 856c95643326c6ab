package commandline

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// comparison is one task, as a command of kaas and of a tool of Kafka 4.3.1. NAME stands for a new
// topic with one partition, and for a group.
type comparison struct {
	name, kaas, kafka string
	stdin             string
	// want is the outcome of both, unless kafkaDiffers has that of Kafka's tool.
	want, kafkaDiffers string
}

// trial is a topic and a group, and what a command has printed about them.
type trial struct {
	t      *testing.T
	name   string
	client *kgo.Client
	admin  *kadm.Client
	clitest.Result
}

// compare always runs kaas. Kafka's tool, which needs seconds to start, runs in the long form.
func compare(t *testing.T, tool string, prepare func(*trial), outcome func(*trial) string, comparisons []comparison) {
	t.Parallel()
	b := brokertest.Start(t, brokertest.Config("group.initial.rebalance.delay.ms", "0"))
	run := func(t *testing.T, name, want string, command func(*trial) clitest.Result) {
		b.CreateTopic(name, 1, nil)
		client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic(name))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		r := &trial{t: t, name: name, client: client, admin: kadm.NewClient(client)}
		prepare(r)
		r.Result = command(r)
		got := outcome(r)
		if r.Code != 0 {
			got = "fails; " + got
		}
		if got != want {
			t.Errorf("got  %q\nwant %q\n%.2000s%.2000s", got, want, r.Stdout, r.Stderr)
		}
	}
	for i, c := range comparisons {
		t.Run(c.name+"/kaas", func(t *testing.T) {
			run(t, fmt.Sprint("kaas", i), c.want, func(r *trial) clitest.Result {
				sh := clitest.NewShell(t, "PLAINTEXT://"+b.Addr())
				sh.Stdin = c.stdin
				return sh.Run(strings.ReplaceAll(c.kaas, "NAME", r.name))
			})
		})
		t.Run(c.name+"/kafka", func(t *testing.T) {
			testtier.Soak(t)
			if c.kafkaDiffers != "" {
				c.want = c.kafkaDiffers
			}
			run(t, fmt.Sprint("kafka", i), c.want, func(r *trial) clitest.Result {
				result := harness.Command{
					Program:   filepath.Join(harness.ShellTools(t, "4.3.1"), tool+".sh"),
					Arguments: strings.Fields("--bootstrap-server PLAINTEXT://" + b.Addr() + " " + strings.ReplaceAll(c.kafka, "NAME", r.name)),
					Input:     c.stdin, Env: []string{"KAFKA_JIT=1", "KAFKA_HEAP=256m"},
				}.Try(t)
				return clitest.Result{Code: result.Status, Stdout: result.Output, Stderr: result.Errors}
			})
		})
	}
}

func (r *trial) records() (all []*kgo.Record) {
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Minute)
	defer cancel()
	ends, err := r.admin.ListEndOffsets(ctx, r.name)
	must.Succeed(r.t, err)
	r.client.AddConsumeTopics(r.name)
	for int64(len(all)) < ends[r.name][0].Offset {
		fetches := r.client.PollFetches(ctx)
		must.Succeed(r.t, fetches.Err())
		all = append(all, fetches.Records()...)
	}
	return all
}

func (r *trial) committed() string {
	offsets, _ := r.admin.FetchOffsets(r.t.Context(), r.name)
	if offset, found := offsets.Lookup(r.name, 0); found {
		return fmt.Sprint("at ", offset.At)
	}
	return "no offset"
}

// fill leaves the offsets 1 to 4, at one second after the other from 2026-01-01T00:00:01Z on.
func fill(r *trial) {
	records := []*kgo.Record{
		{Value: []byte("deleted")},
		{Key: []byte("k"), Value: []byte("v"), Headers: []kgo.RecordHeader{{Key: "h", Value: []byte("1")}, {Key: "n"}}},
		{Value: []byte("no key")},
		{Key: []byte("tombstone")},
		{Key: []byte{}, Value: []byte{}},
	}
	for i, record := range records {
		record.Timestamp = time.Date(2026, 1, 1, 0, 0, i, 0, time.UTC)
	}
	must.Succeed(r.t, r.client.ProduceSync(r.t.Context(), records...).FirstErr())
	_, err := r.admin.DeleteRecords(r.t.Context(), kadm.Offsets{r.name: {0: {Topic: r.name, At: 1}}})
	must.Succeed(r.t, err)
}

func TestProduceLikeKafka(t *testing.T) {
	const (
		kaas, kafka         = "produce -t NAME", "--topic NAME"
		kaasKeys, kafkaKeys = kaas + " --property parse.key=true", kafka + " --reader-property parse.key=true"
	)
	show := func(b []byte) string {
		if b == nil {
			return "null"
		}
		return "<" + string(b) + ">"
	}
	compare(t, "kafka-console-producer", func(*trial) {}, func(r *trial) string {
		var shown []string
		for _, record := range r.records() {
			shown = append(shown, show(record.Key)+show(record.Value))
		}
		return strings.Join(shown, " ")
	}, []comparison{
		{"no input", kaas, kafka, "", "", ""},
		{"line ends", kaas, kafka, "a\r\n b \n\nc\rd", "null<a> null< b > null<> null<c> null<d>", ""},
		{"keys", kaasKeys, kafkaKeys, "k\tv\tw\n\tv\nk\t\n", "<k><v\tw> <><v> <k><>", ""},
		{"separator", kaasKeys + " --property key.separator=.*", kafkaKeys + " --reader-property key.separator=.*", "a.b.*c\n", "<a.b><c>", ""},
		{"missing key", kaasKeys, kafkaKeys, "k\tv\nnone\nl\tw\n", "fails; <k><v>", ""},
		{"byte order mark", kaas, kafka, "\ufeffé\n", "null<é>", "null<\ufeffé>"},
		{"not UTF-8", kaas, kafka, "caf\xe9\n", "null<caf\xe9>", "null<caf\ufffd>"},
	})
}

func TestConsumeLikeKafka(t *testing.T) {
	// Kafka's timeout includes the start of its consumer, and it needs one to end without records.
	both := func(name, flags, want string) comparison {
		return comparison{
			name: name, want: want, kaas: "consume -t NAME " + strings.ReplaceAll(flags, "IDLE", "--timeout-ms 200"),
			kafka: "--topic NAME " + strings.NewReplacer("--property", "--formatter-property", "IDLE", "--timeout-ms 30000").Replace(flags),
		}
	}
	deleted := both("offset below the start", "--partition 0 --offset 0 --max-messages 1 IDLE", "v\nno offset")
	deleted.kaas, deleted.kafkaDiffers = "consume -t NAME --partition 0 --offset 0 --max-messages 1", "no offset" // it skips to the end
	everything := " --property key.separator=,"
	for _, part := range []string{"timestamp", "partition", "offset", "headers", "key"} {
		everything += " --property print." + part + "=true"
	}
	compare(t, "kafka-console-consumer", fill, func(r *trial) string { return r.Stdout + r.committed() }, []comparison{
		both("nulls", "--from-beginning --max-messages 4 --property print.key=true", "k\tv\nnull\tno key\ntombstone\tnull\n\t\nno offset"),
		both("everything", "--from-beginning --max-messages 2"+everything,
			"CreateTime:1767225601000,Partition:0,Offset:1,h:1,n:null,k,v\nCreateTime:1767225602000,Partition:0,Offset:2,NO_HEADERS,null,no key\nno offset"),
		both("offset", "--partition 0 --offset 2 --max-messages 1", "no key\nno offset"),
		both("offset above the end", "--partition 0 --offset 99 IDLE", "no offset"),
		deleted,
		both("group stops early", "--group NAME --from-beginning --max-messages 1", "v\nat 2"),
		both("group without records", "--group NAME IDLE", "at 5"),
	})
}

func TestResetOffsetsLikeKafka(t *testing.T) {
	reset := func(to, flags, want string) comparison {
		return comparison{
			name: to, want: want, kaas: "groups reset-offsets NAME -t NAME --to " + to,
			kafka: "--reset-offsets --execute --group NAME --topic NAME " + flags,
		}
	}
	stamp := reset("1767225600000", "--to-offset 1767225600000", "fails; at 3")
	stamp.kafkaDiffers = "at 5 with a warning"
	compare(t, "kafka-consumer-groups", func(r *trial) {
		fill(r)
		must.Succeed(r.t, r.admin.CommitAllOffsets(r.t.Context(), r.name, kadm.Offsets{r.name: {0: {Topic: r.name, At: 3, LeaderEpoch: -1}}}))
	}, func(r *trial) string {
		// Both tools warn of an offset that is out of range, but only kaas warns of skipped records.
		warnings := strings.ReplaceAll(r.Stderr, "warning: the group skips", "")
		if strings.Contains(warnings, "warning:") || strings.Contains(warnings, "New offset (") {
			return r.committed() + " with a warning"
		}
		return r.committed()
	}, []comparison{
		reset("earliest", "--to-earliest", "at 1"),
		reset("latest", "--to-latest", "at 5"),
		reset("5", "--to-offset 5", "at 5"),
		reset("6", "--to-offset 6", "at 5 with a warning"),
		reset("0", "--to-offset 0", "at 1 with a warning"),
		reset("-9", "--shift-by -9", "at 1 with a warning"),
		reset("2026-01-01T00:00:01.5Z", "--to-datetime 2026-01-01T00:00:01.500Z", "at 2"),
		reset("2999-01-01", "--to-datetime 2999-01-01T00:00:00.000Z", "at 5"),
		stamp,
	})
}

func TestConfigLikeKafka(t *testing.T) {
	const kafka = "--alter --topic NAME "
	compare(t, "kafka-configs", func(r *trial) {
		_, err := r.admin.AlterTopicConfigs(r.t.Context(), []kadm.AlterConfig{{Name: "retention.ms", Value: new("7")}}, r.name)
		must.Succeed(r.t, err)
	}, func(r *trial) string {
		described, err := r.admin.DescribeTopicConfigs(r.t.Context(), r.name)
		must.Succeed(r.t, err)
		var set []string
		for _, c := range described[0].Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
				set = append(set, c.Key+"="+c.MaybeValue())
			}
		}
		slices.Sort(set)
		return strings.Join(set, " ")
	}, []comparison{
		{
			name: "list", kaas: "config set -t NAME cleanup.policy=compact,delete", kafka: kafka + "--add-config cleanup.policy=[compact,delete]",
			want: "cleanup.policy=compact,delete retention.ms=7",
		},
		{
			name: "one bad value", kaas: "config set -t NAME retention.ms=8 segment.ms=x", kafka: kafka + "--add-config retention.ms=8,segment.ms=x",
			want: "fails; retention.ms=7",
		},
		{name: "unknown key", kaas: "config set -t NAME bogus=1", kafka: kafka + "--add-config bogus=1", want: "fails; retention.ms=7"},
		{name: "unset", kaas: "config unset -t NAME retention.ms", kafka: kafka + "--delete-config retention.ms"},
		{
			name: "unset a default", kaas: "config unset -t NAME compression.zstd.level", kafka: kafka + "--delete-config compression.zstd.level",
			want: "retention.ms=7",
		},
	})
}
