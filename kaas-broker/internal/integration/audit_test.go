package integration_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	cli "github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// auditLines receives the audit log, each line as its values in a fixed order.
type auditLines chan string

func (a auditLines) Write(line []byte) (int, error) {
	var fields map[string]any
	if err := json.Unmarshal(line, &fields); err != nil || fields["audit"] == nil || fields["count"] != nil {
		return len(line), err
	}
	var values []string
	for _, name := range strings.Fields("principal address client_id declared_by operation resource result details") {
		if value, has := fields[name]; has {
			values = append(values, fmt.Sprint(value))
		}
	}
	a <- strings.Join(values, " ")
	return len(line), nil
}

// expect requires the next line to begin with want.
func (a auditLines) expect(t *testing.T, want string) {
	t.Helper()
	select {
	case got := <-a:
		if !strings.HasPrefix(got, want) || strings.Contains(got, "hunter") {
			t.Fatalf("logged %q, want %q", got, want)
		}
	case <-within(t).Done():
		t.Fatalf("not logged: %s", want)
	}
}

func TestAuditLogOfClients(t *testing.T) {
	lines, ctx := make(auditLines, 100), t.Context()
	b := open(t, broker.Options{Logger: zerolog.New(lines), Config: load(t,
		"--health-addr", "off", "--listeners", "PLAINTEXT://127.0.0.1:0,"+guardedListener+"://127.0.0.1:0",
		"--override", "sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN", "--override", "kaas.sasl.plaintext.mechanisms=PLAIN",
		"--override", "authorizer.class.name="+config.StandardAuthorizer, "--override", "super.users=User:ANONYMOUS",
	)})
	serve(t, b)
	client := newClient(t, b, kgo.ClientID("ops"), kgo.AllowAutoTopicCreation())
	admin := kadm.NewClient(client)
	const ops = "User:ANONYMOUS 127.0.0.1 ops "

	admin.ValidateCreateTopics(ctx, 1, 1, nil, "dry")
	admin.CreateTopic(ctx, 2, 1, map[string]*string{"retention.ms": new("60000")}, "orders")
	lines.expect(t, ops+"CreateTopics TOPIC:orders OK partitions=2; retention.ms=60000")
	admin.CreateTopic(ctx, 2, 1, nil, "orders")
	lines.expect(t, ops+"CreateTopics TOPIC:orders TOPIC_ALREADY_EXISTS")
	admin.UpdatePartitions(ctx, 3, "orders")
	lines.expect(t, ops+"CreatePartitions TOPIC:orders OK partitions=3")
	client.ProduceSync(ctx, &kgo.Record{Topic: "visits"})
	lines.expect(t, ops+"AutoCreateTopic TOPIC:visits OK")
	admin.DeleteRecords(ctx, kadm.OffsetsList{{Topic: "visits", At: 1}}.Offsets())
	lines.expect(t, ops+"DeleteRecords TOPIC:visits OK partition=0; offset=1")
	admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: "ada", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "hunter2"}})
	lines.expect(t, ops+"AlterUserScramCredentials USER:ada OK set SCRAM-SHA-512")
	admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "user", Name: new("ada")}}, Ops: []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 5e7}},
	}})
	lines.expect(t, ops+"AlterClientQuotas QUOTA:user=ada OK producer_byte_rate=50000000")
	acl := kadm.NewACLs().Allow("User:ada").AllowHosts("*").Topics("orders").Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral)
	admin.CreateACLs(ctx, acl)
	lines.expect(t, ops+"CreateAcls TOPIC:orders OK ALLOW READ; pattern=LITERAL; host=*; principal=User:ada")

	cli.New(client, time.Minute).SetDrained(ctx, 0, true, false)
	lines.expect(t, ops+"DrainBroker BROKER:0 INVALID_REQUEST") // it is a single broker
	cli.New(client, time.Minute).SetDrained(ctx, 0, false, false)
	lines.expect(t, ops+"UndrainBroker BROKER:0 OK")

	cli.New(client, time.Minute).CreateSnapshot(ctx, "nightly", adminapi.CreateSnapshot{Keep: time.Hour}, func(string) {})
	lines.expect(t, ops+"CreateSnapshot SNAPSHOT:nightly INVALID_REQUEST keep=1h0m0s") // it is in memory
	for _, dryRun := range []bool{true, false} {
		deletion := adminapi.SnapshotChange{Name: "nightly", Delete: &adminapi.DeleteSnapshot{BackedUp: true}, DryRun: dryRun}
		cli.New(client, time.Minute).ChangeSnapshot(ctx, deletion, false)
	}
	lines.expect(t, ops+"DeleteSnapshot SNAPSHOT:nightly RESOURCE_NOT_FOUND backed_up=true")
	for _, dryRun := range []bool{true, false} {
		clone := adminapi.CloneTopic{Source: "orders", Target: "copy", Snapshot: "nightly", DryRun: dryRun}
		cli.New(client, time.Minute).CloneTopic(ctx, clone, func(string) {})
	}
	lines.expect(t, ops+"CloneTopic TOPIC:copy INVALID_REQUEST source=orders; snapshot=nightly; groups=false")

	app := saslClient(t, b, scram.Auth{User: "ada", Pass: "hunter2"}.AsSha512Mechanism(), kgo.ClientID("app"))
	cli.New(app, time.Minute).SetDrained(ctx, 0, true, false)
	lines.expect(t, "User:ada 127.0.0.1 app ALTER CLUSTER:kafka-cluster DENIED")
	ada := kadm.NewClient(app)
	ada.ListTopics(ctx)
	ada.DeleteTopic(ctx, "orders")
	ada.DeleteTopic(ctx, "orders")
	lines.expect(t, "User:ada 127.0.0.1 app DELETE TOPIC:orders DENIED")
	saslClient(t, b, scram.Auth{User: "ada", Pass: "hunter3"}.AsSha512Mechanism()).Ping(ctx)
	lines.expect(t, "User:ada 127.0.0.1 kgo SCRAM-SHA-512 LISTENER:SASL_PLAINTEXT FAILED")
	saslClient(t, b, plain.Auth{User: "eve", Pass: "hunter3"}.AsMechanism()).Ping(ctx)
	lines.expect(t, "User:eve 127.0.0.1 kgo PLAIN LISTENER:SASL_PLAINTEXT FAILED")

	admin.DeleteACLs(ctx, acl)
	lines.expect(t, ops+"DeleteAcls TOPIC:orders OK ALLOW READ")
	admin.DeleteTopic(ctx, "orders")
	lines.expect(t, ops+"DeleteTopics TOPIC:orders OK")
}

func TestAuditLogTellsToolsFromApplications(t *testing.T) {
	lines, ctx := make(auditLines, 100), within(t)
	b := open(t, broker.Options{Logger: zerolog.New(lines), Config: load(t,
		"--health-addr", "off", "--listeners", "PLAINTEXT://127.0.0.1:0", "--override", "group.initial.rebalance.delay.ms=0",
	)})
	serve(t, b)
	if err := b.CreateTopic(ctx, "orders", 1, nil); err != nil {
		t.Fatal(err)
	}
	const ops, app = "User:ANONYMOUS 127.0.0.1 ops ", "User:ANONYMOUS 127.0.0.1 app "
	member := newClient(t, b, kgo.ClientID("app"), kgo.ConsumerGroup("g"), kgo.ConsumeTopics("orders"), kgo.FetchMaxWait(10*time.Millisecond))
	member.ProduceSync(ctx, &kgo.Record{Topic: "orders"}, &kgo.Record{Topic: "orders"})
	member.PollFetches(ctx)
	if err := member.CommitUncommittedOffsets(ctx); err != nil {
		t.Fatal(err)
	}
	member.LeaveGroup()

	client := newClient(t, b, kgo.ClientID("ops"))
	tool := cli.New(client, time.Minute)
	for _, offset := range []string{"0", "1"} {
		position, _ := cli.ParsePosition(offset, time.Now())
		if _, err := tool.ResetOffsets(ctx, "g", nil, position, false, false); err != nil {
			t.Fatal(err)
		}
		lines.expect(t, ops+"ResetOffsets GROUP:g OK topic=orders; partition=0; offset="+offset)
	}

	standalone := kadm.NewClient(newClient(t, b, kgo.ClientID("app")))
	for offset := range int64(3) {
		standalone.CommitOffsets(ctx, "own", kadm.OffsetsList{{Topic: "orders", At: offset}}.Offsets())
	}
	lines.expect(t, app+"ResetOffsets GROUP:own OK topic=orders; partition=0; offset=0")
	standalone.LeaveGroup(ctx, kadm.LeaveGroup("g").InstanceIDs("static"))
	lines.expect(t, app+"RemoveMember GROUP:g UNKNOWN_MEMBER_ID member=static")

	producer := newClient(t, b, kgo.ClientID("app"), kgo.TransactionalID("t"))
	producer.BeginTransaction()
	producer.ProduceSync(ctx, &kgo.Record{Topic: "orders"})
	tool.AbortTransactions(ctx, []string{"t"}, false)
	lines.expect(t, ops+"FenceProducer TRANSACTIONAL_ID:t ")
}

func TestAuditLogNamesCustomResources(t *testing.T) {
	lines, terms, ctx := make(auditLines, 100), make(chan declare.Term, 1), t.Context()
	serve(t, open(t, broker.Options{Logger: zerolog.New(lines), Elected: func(ctx context.Context, term declare.Term) {
		terms <- term
		<-ctx.Done()
	}}))
	term := <-terms
	var topic *assignment.Topic
	for _, partitions := range []int32{2, 2, 3} { // a repetition logs nothing
		topic, _ = term.Declare(ctx, "Orders", assignment.Declaration{Name: "orders", UID: "1", Partitions: partitions})
		term.DeclareUser(ctx, declare.DeclaredUser{Name: "ada", UID: "1", Spec: json.RawMessage(`{}`)})
	}
	lines.expect(t, "KafkaTopic/orders CreateTopic TOPIC:Orders OK partitions=2")
	lines.expect(t, "KafkaUser/ada ApplyUser USER:ada OK")
	lines.expect(t, "KafkaTopic/orders AlterTopic TOPIC:Orders OK partitions=3")
	term.Keep(ctx, topic.ID, time.Hour)
	lines.expect(t, "KafkaTopic/orders DeleteTopic TOPIC:Orders OK state=soft-deleted")
	term.UndeclareUser(ctx, "ada")
	lines.expect(t, "KafkaUser/ada DeleteUser USER:ada OK")
}
