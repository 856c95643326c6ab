package integration_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// BenchmarkAuthorization tells how much longer clients wait for Produce and Fetch at a broker with
// 10,000 rules than at one without an authorizer. Both are asked in turn, so that what else the
// machine does slows down both. Files are in memory: on a disk the share is smaller.
func BenchmarkAuthorization(b *testing.B) {
	free := newAsked(b)
	ruled := newAsked(b,
		brokertest.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		brokertest.Config("allow.everyone.if.no.acl.found", "true")) // otherwise no client could create the first ACL
	ruled.makeRules(10_000)
	for _, c := range []struct {
		name    string
		request kmsg.Request
	}{{"fetch", benchFetch()}, {"produce", benchProduce(benchBatch(b))}} { // what is fetched goes while much is produced
		b.Run(c.name, func(b *testing.B) {
			var without, with []time.Duration
			for i := 0; b.Loop(); i++ {
				if i%2 == 0 { // neither has the advantage of being second
					without = append(without, free.ask(c.request))
				}
				with = append(with, ruled.ask(c.request))
				if i%2 == 1 {
					without = append(without, free.ask(c.request))
				}
			}
			before, after := median(without), median(with)
			b.ReportMetric(float64(before), "ns-without")
			b.ReportMetric(float64(after), "ns-with")
			b.ReportMetric(100*float64(after-before)/float64(before), "%-more")
		})
	}
}

// asked is a broker with a topic, and a connection to it.
type asked struct {
	b      *testing.B
	client *kgo.Client
}

func newAsked(b *testing.B, options ...brokertest.Option) *asked {
	b.Helper()
	broker := brokertest.Start(b, options...)
	broker.CreateTopic("orders", 1, map[string]string{"retention.bytes": "1000000", "segment.bytes": "1000000"})
	byName := kgo.MaxVersions(kversion.V2_7_0()) // later clients fetch by the topic's id
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap()...), byName)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(client.Close)
	a := &asked{b, client}
	a.ask(benchProduce(benchBatch(b)))
	return a
}

// ask returns how long the answer took. It fails the benchmark when that refuses something.
func (a *asked) ask(request kmsg.Request) time.Duration {
	began := time.Now()
	response, err := a.client.SeedBrokers()[0].Request(a.b.Context(), request)
	took := time.Since(began)
	if err != nil {
		a.b.Fatal(err)
	}
	code := int16(0)
	switch answer := response.(type) {
	case *kmsg.ProduceResponse:
		code = answer.Topics[0].Partitions[0].ErrorCode
	case *kmsg.FetchResponse:
		code = answer.Topics[0].Partitions[0].ErrorCode
	case *kmsg.CreateACLsResponse:
		code = answer.Results[0].ErrorCode
	}
	if code != 0 {
		a.b.Fatalf("%T with error %d", response, code)
	}
	return took
}

// makeRules makes rules for a thousand users and for the wildcard principal, on topics and on
// beginnings of topics; some deny.
func (a *asked) makeRules(count int) {
	request := kmsg.NewPtrCreateACLsRequest()
	for i := range count {
		rule := kmsg.NewCreateACLsRequestCreation()
		rule.ResourceType, rule.ResourceName = kmsg.ACLResourceTypeTopic, fmt.Sprintf("team-%d.topic", i)
		rule.ResourcePatternType = kmsg.ACLResourcePatternTypeLiteral + kmsg.ACLResourcePatternType(i%2)
		rule.Principal, rule.Host = fmt.Sprintf("User:%d", i%1000), "*"
		rule.Operation, rule.PermissionType = kmsg.ACLOperationRead, kmsg.ACLPermissionTypeAllow
		switch {
		case i == 0:
			rule.ResourceName, rule.Principal, rule.Operation = "orders", "User:ANONYMOUS", kmsg.ACLOperationAll
		case i%10 == 0:
			rule.Principal = "User:*"
		case i%10 == 1:
			rule.PermissionType = kmsg.ACLPermissionTypeDeny
		}
		request.Creations = append(request.Creations, rule)
	}
	a.ask(request)
}

func benchBatch(b *testing.B) batch.Batch {
	builder := batch.NewBuilder()
	for range 10 {
		builder.Add(time.Now().UnixMilli(), nil, make([]byte, 100))
	}
	records, err := builder.Build()
	if err != nil {
		b.Fatal(err)
	}
	return records
}

func benchProduce(records batch.Batch) *kmsg.ProduceRequest {
	partition, topic, request := kmsg.NewProduceRequestTopicPartition(), kmsg.NewProduceRequestTopic(), kmsg.NewPtrProduceRequest()
	partition.Records = records
	topic.Topic, topic.Partitions = "orders", []kmsg.ProduceRequestTopicPartition{partition}
	request.Acks, request.TimeoutMillis, request.Topics = -1, 10_000, []kmsg.ProduceRequestTopic{topic}
	return request
}

func benchFetch() *kmsg.FetchRequest {
	partition, topic, request := kmsg.NewFetchRequestTopicPartition(), kmsg.NewFetchRequestTopic(), kmsg.NewPtrFetchRequest()
	partition.PartitionMaxBytes = 1
	topic.Topic, topic.Partitions = "orders", []kmsg.FetchRequestTopicPartition{partition}
	request.MaxBytes, request.SessionEpoch, request.Topics = 1, -1, []kmsg.FetchRequestTopic{topic}
	return request
}

func median(all []time.Duration) time.Duration {
	slices.Sort(all)
	return all[len(all)/2]
}
