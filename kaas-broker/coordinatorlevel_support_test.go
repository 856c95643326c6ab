package broker_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The group of these tests, its only member, and the offset that the member commits.
const (
	billing       = "billing"
	billingMember = "member-1"
	billingOffset = 7
)

// sessionTimeout is the default of group.consumer.session.timeout.ms.
const sessionTimeout = 45 * time.Second

// route sends a request to the broker that is responsible for it.
func (f *fixture) route(at *node, request kmsg.Request) kmsg.Response {
	f.t.Helper()
	client := f.client(at, kgo.MaxVersions(kversion.V4_0_0())) // topics still have names
	defer client.Close()
	response, err := client.Request(f.t.Context(), request)
	must.Succeed(f.t, err)
	return response
}

func heartbeatOf(epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Group, request.MemberID, request.MemberEpoch = billing, billingMember, epoch
	if epoch == 0 {
		request.RebalanceTimeoutMillis, request.SubscribedTopicNames = 60_000, []string{"orders"}
		request.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	return request
}

func (f *fixture) heartbeat(at *node, epoch int32) int32 {
	f.t.Helper()
	response := f.route(at, heartbeatOf(epoch)).(*kmsg.ConsumerGroupHeartbeatResponse)
	must.Succeed(f.t, kerr.ErrorForCode(response.ErrorCode))
	return response.MemberEpoch
}

// consume joins the group by the consumer group protocol, commits an offset, and returns the
// member's epoch.
func (f *fixture) consume(at *node) int32 {
	f.t.Helper()
	epoch := f.heartbeat(at, 0)
	response := f.route(at, &kmsg.OffsetCommitRequest{
		Group: billing, MemberID: billingMember, Generation: epoch,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: billingOffset}}}},
	}).(*kmsg.OffsetCommitResponse)
	must.Succeed(f.t, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
	if len(f.newRecords(f.coordinatorOf(billing))) == 0 {
		f.t.Fatal("the group has no record of level 3")
	}
	return epoch
}

// alterSettings sets or deletes a group setting and a topic setting that need level 3.
func (f *fixture) alterSettings(at *node, op kmsg.IncrementalAlterConfigOp) {
	f.t.Helper()
	type configs = []kmsg.IncrementalAlterConfigsRequestResourceConfig
	response := f.route(at, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "tuned", Configs: configs{{Name: "consumer.session.timeout.ms", Op: op, Value: new("50000")}}},
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders", Configs: configs{
			{Name: "compression.zstd.level", Op: op, Value: new("9")},
		}},
	}}).(*kmsg.IncrementalAlterConfigsResponse)
	for _, resource := range response.Resources {
		must.Succeed(f.t, kerr.ErrorForCode(resource.ErrorCode))
	}
}

func (f *fixture) coordinatorOf(group string) *node {
	f.t.Helper()
	i := slices.IndexFunc(f.nodes, func(n *node) bool { return n.process.Lives() && n.parts.Groups.Status(group) == nil })
	if i < 0 {
		f.t.Fatalf("group %s has no coordinator", group)
	}
	return f.nodes[i]
}

// newRecords returns the keys of the records in the group's slot, live or not, that release v0.0.2
// refuses.
func (f *fixture) newRecords(leader *node) (keys []string) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Second)
	defer cancel()
	p, err := leader.parts.Partitions.Acquire(ctx, slot.Of(billing, leader.parts.Stores.Slots.Count()))
	must.Succeed(f.t, err)
	for at := p.Offsets().LogStart; at < p.Offsets().HighWatermark; {
		section, err := p.Read(at, storage.ReadOptions{MaxBytes: 1, AtLeastOneBatch: true})
		must.Succeed(f.t, err)
		data := make([]byte, section.Size())
		_, err = section.ReadAt(data, 0)
		section.Release()
		must.Succeed(f.t, err)
		b, _, err := batch.Next(data)
		must.Succeed(f.t, err)
		for r, err := range b.Records(nil, batch.SiteCoordinator, 0) {
			must.Succeed(f.t, err)
			var key struct {
				Kind string `json:"kind"`
			}
			must.Succeed(f.t, json.Unmarshal(r.Key, &key))
			known := slices.Contains([]string{"offset", "pending", "group", "transaction", "marker"}, key.Kind)
			if !known || r.Value != nil && !bytes.HasPrefix(r.Value, []byte(`{"version":1,`)) {
				keys = append(keys, string(r.Key))
			}
		}
		at = b.LastOffset() + 1
	}
	return keys
}

// expectRetired checks that nothing of level 3 is left, and that the offset of consume is.
func (f *fixture) expectRetired(level int16, nodes ...*node) {
	f.t.Helper()
	f.expectShown(level, nodes...)
	f.expectProtocols(false, nodes...)
	response := f.route(nodes[0], &kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{{
		Group: billing, MemberEpoch: -1, Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: "orders", Partitions: []int32{0}}},
	}}}).(*kmsg.OffsetFetchResponse)
	if got := response.Groups[0].Topics[0].Partitions[0].Offset; got != billingOffset {
		f.t.Errorf("the committed offset is %d, want %d", got, billingOffset)
	}
	if keys := f.newRecords(f.coordinatorOf(billing)); len(keys) > 0 {
		f.t.Errorf("at level %d the slot has %q", level, keys)
	}
	if settings := nodes[0].parts.Policies.Current().Groups; len(settings) > 0 {
		f.t.Errorf("at level %d there are the group settings %v", level, settings)
	}
	described := f.route(nodes[0], &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders", ConfigNames: []string{"compression.zstd.level"}},
	}}).(*kmsg.DescribeConfigsResponse)
	if zstd := described.Resources[0].Configs[0]; zstd.Source == kmsg.ConfigSourceDynamicTopicConfig {
		f.t.Errorf("at level %d the topic has %s=%s", level, zstd.Name, *zstd.Value)
	}
	if level == 1 {
		f.expectLowered()
	}
}

// expectProtocols checks the features that follow the level, and returns their highest epoch.
func (f *fixture) expectProtocols(finalized bool, nodes ...*node) (epoch int64) {
	f.t.Helper()
	want := "0 0"
	if finalized {
		want = "1 2"
	}
	for _, n := range nodes {
		answer, err := f.ask(n, &kmsg.ApiVersionsRequest{ClientSoftwareName: "test", ClientSoftwareVersion: "1", NodeID: -1})
		must.Succeed(f.t, err)
		response, levels := answer.(*kmsg.ApiVersionsResponse), map[string]int16{}
		for _, feature := range response.FinalizedFeatures {
			levels[feature.Name] = feature.MaxVersionLevel
		}
		if got := fmt.Sprint(levels["group.version"], levels["transaction.version"]); got != want {
			f.t.Errorf("broker %d has group.version and transaction.version %s, want %s", n.id(), got, want)
		}
		epoch = max(epoch, response.FinalizedFeaturesEpoch)
	}
	return epoch
}

// freeze stops all file calls of a broker and cuts it off, until the returned function is called.
func (f *fixture) freeze(n *node) (thaw func()) {
	thawed := make(chan struct{})
	f.disturb(func(vfs.Op) error { <-thawed; return nil }, n)
	f.cutOff(n)
	return sync.OnceFunc(func() { close(thawed) })
}

func without(nodes []*node, excluded *node) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return n == excluded })
}
