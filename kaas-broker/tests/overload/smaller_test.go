package overload

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

var withACLs = map[string]string{
	"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
}

// metadataKinds are what every broker must load. Each function stores a portion.
var metadataKinds = map[string]func(bootstrap string, portion int) error{
	"users": addUsers, "ACLs": addACLs, "quotas": addQuotas, "subscriptions": addSubscription, "topic settings": addTopicWithSettings,
}

const entriesOfPortion = 1000

func addUsers(bootstrap string, portion int) error {
	request := &kmsg.AlterUserSCRAMCredentialsRequest{}
	for i := range entriesOfPortion {
		request.Upsertions = append(request.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			Name: fmt.Sprint("user-", portion, "-", i), Mechanism: 2, Iterations: 4096, Salt: make([]byte, 24), SaltedPassword: make([]byte, 64),
		})
	}
	response, err := ask[*kmsg.AlterUserSCRAMCredentialsResponse](bootstrap, request)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Results[0].ErrorCode)
}

func addACLs(bootstrap string, portion int) error {
	request := &kmsg.CreateACLsRequest{Version: 2}
	for i := range entriesOfPortion {
		request.Creations = append(request.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: fmt.Sprint("topic-", portion, "-", i),
			ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Principal: "User:a", Host: "*",
			Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
		})
	}
	response, err := ask[*kmsg.CreateACLsResponse](bootstrap, request)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Results[0].ErrorCode)
}

func addQuotas(bootstrap string, portion int) error {
	request := &kmsg.AlterClientQuotasRequest{}
	for i := range entriesOfPortion {
		request.Entries = append(request.Entries, kmsg.AlterClientQuotasRequestEntry{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: new(fmt.Sprint("user-", portion, "-", i))}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: mib}},
		})
	}
	response, err := ask[*kmsg.AlterClientQuotasResponse](bootstrap, request)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Entries[0].ErrorCode)
}

func addSubscription(bootstrap string, portion int) error {
	long := strings.Repeat("a.b,", 7500) + "a.b"
	response, err := ask[*kmsg.IncrementalAlterConfigsResponse](bootstrap, &kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeClientMetrics, ResourceName: fmt.Sprint("subscription-", portion),
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "metrics", Value: &long}},
		}},
	})
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Resources[0].ErrorCode)
}

func addTopicWithSettings(bootstrap string, portion int) error {
	long := strings.Repeat("0:1,", 7500) + "0:1"
	setting := kmsg.CreateTopicsRequestTopicConfig{Name: "leader.replication.throttled.replicas", Value: &long}
	return createTopic(bootstrap, fmt.Sprint("topic-", portion), 1, setting)
}

// fill calls add until the broker refuses, and returns how often it has succeeded.
func fill(t *testing.T, p *pods, add func(bootstrap string, portion int) error) (portions int) {
	t.Helper()
	for ; ; portions++ {
		err := add(p.Bootstrap(), portions)
		if errors.Is(err, kerr.PolicyViolation) {
			t.Logf("%d portions were stored", portions)
			return portions
		}
		must.Succeed(t, err)
	}
}

// restartWith ends the only broker, and starts it with another memory limit.
func (p *pods) restartWith(t *testing.T, end func(testing.TB), memory int64) {
	t.Helper()
	end(t)
	p.containers[0].LimitMemory(t, memory)
	p.Brokers[0].Resume(t)
}

func (p *pods) wantWritable(t *testing.T, name string, partition int32) {
	t.Helper()
	harness.Eventually(t, 2*time.Minute, func() error {
		if status, left := p.Brokers[0].Left(); left {
			t.Fatalf("the broker has ended with status %d", status)
		}
		response, err := ask[*kmsg.ProduceResponse](p.Bootstrap(), produceOne(t, name, partition))
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
	})
}

func TestMetadataBeyondTheMemoryIsRefused(t *testing.T) {
	for name, add := range metadataKinds {
		t.Run(name, func(t *testing.T) {
			p := startPods(t, 1, 128*mib, withACLs)
			if portions := fill(t, p, add); portions < 5 {
				t.Errorf("only %d portions fit", portions)
			}
			if name != "topic settings" {
				p.wantProblem(t, "ShortOfMemory", "users take most")
			}
			p.restartWith(t, p.Brokers[0].Kill, 128*mib)
			p.createWide(t, 1)
			p.wantWritable(t, topic, 0)
			wantAlive(t, p.Brokers...)
		})
	}
}

func TestMetadataOfALargerBrokerCannotPreventAStart(t *testing.T) {
	testtier.Nightly(t)
	for name, add := range metadataKinds {
		t.Run(name, func(t *testing.T) {
			p := startPods(t, 1, 1024*mib, withACLs)
			p.createWide(t, 1)
			fill(t, p, add)
			p.restartWith(t, p.Brokers[0].Kill, 256*mib)
			p.wantWritable(t, topic, 0)
			wantAlive(t, p.Brokers...)
		})
	}
}

func TestPartitionsOfALargerBrokerCannotPreventAStart(t *testing.T) {
	testtier.Nightly(t)
	const topics, partitions = 80, 100
	p := startPods(t, 1, 1024*mib, map[string]string{"kaas.open.files.per.partition": "2"})
	name := func(i int) string { return fmt.Sprint("topic-", i) }
	for i := range topics {
		must.Succeed(t, createTopic(p.Bootstrap(), name(i), partitions))
	}
	p.restartWith(t, p.Brokers[0].Kill, 256*mib)
	for i := range topics * partitions {
		p.wantWritable(t, name(i/partitions), int32(i%partitions))
	}
	wantAlive(t, p.Brokers...)
}

func TestStateOfALargerBrokerCannotPreventAStart(t *testing.T) {
	testtier.Nightly(t)
	const groups = 40 // 160 MB, of which three coordinator partitions fit at most
	p := startPods(t, 1, 1024*mib, nil)
	broker := p.Brokers[0]
	p.createWide(t, offsetsOfGroup)
	for i := range groups {
		must.Succeed(t, commitOffsets(p.Bootstrap(), i))
	}
	p.restartWith(t, broker.Kill, 256*mib)
	p.wantProblem(t, "CoordinatorOffline", "short of memory")
	p.wantWritable(t, topic, 0)
	// Each deletion makes room for groups that were not served before.
	deleted := map[int]bool{}
	harness.Eventually(t, 2*time.Minute, func() error {
		for i := range groups {
			if !deleted[i] && fetchOffsets(p.Bootstrap(), i) == nil {
				deleted[i] = deleteGroup(p.Bootstrap(), i) == nil
			}
		}
		if len(deleted) < groups {
			return fmt.Errorf("only %d groups were served", len(deleted))
		}
		return nil
	})
	wantAlive(t, broker)
}

func TestProducersOfALargerBrokerCannotPreventAStart(t *testing.T) {
	testtier.Nightly(t)
	p := startPods(t, 1, 2048*mib, nil)
	broker := p.Brokers[0]
	p.createWide(t, 2)
	addProducers(t, p, 1, 240_000)
	// After a kill the producers are in the log's tail, and after a stop in its manifest.
	for _, end := range []func(testing.TB){broker.Kill, broker.Stop} {
		p.restartWith(t, end, 128*mib)
		p.wantProblem(t, "PartitionFailed", "short of memory")
		p.wantWritable(t, topic, 0)
		wantAlive(t, broker)
		p.restartWith(t, broker.Kill, 2048*mib)
		p.wantWritable(t, topic, 1)
	}
}
