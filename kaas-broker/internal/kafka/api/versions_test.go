package api_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// produceByID is a Produce v13 request of one batch.
func produceByID(acks int16, id [16]byte, partition int32, data []byte) *kmsg.ProduceRequest {
	request := produceRequest(13, acks, "", partition, data)
	request.Topics[0].TopicID = id
	return request
}

func TestProduceByID(t *testing.T) {
	b := newBench(t)
	deleted := b.topic("t", 1)
	b.remove("t")
	topic := b.topic("t", 1)
	cases := []struct {
		id        [16]byte
		partition int32
		want      *kerr.Error
	}{
		{deleted.ID, 0, kerr.UnknownTopicID},
		{topic.ID, 0, nil},
		{[16]byte{}, 0, kerr.UnknownTopicID},
		{topic.ID, 1, kerr.UnknownTopicOrPartition},
	}
	request := produceRequest(13, -1, "", 0, nil)
	request.Topics = nil
	for _, c := range cases {
		request.Topics = append(request.Topics, produceByID(-1, c.id, c.partition, records(t, "a")).Topics...)
	}
	response := ask[*kmsg.ProduceResponse](b, request)
	if len(response.Topics) != len(cases) {
		t.Fatalf("%d topics in the response, want %d", len(response.Topics), len(cases))
	}
	for i, c := range cases {
		if got := response.Topics[i].TopicID; got != c.id {
			t.Errorf("topic %d has ID %x, want %x", i, got, c.id)
		}
		expectCode(t, fmt.Sprint("topic ", i), response.Topics[i].Partitions[0].ErrorCode, c.want)
	}
	if end := b.partition(topic, 0).Offsets().HighWatermark; end != 1 {
		t.Errorf("high watermark %d, want 1", end)
	}
	if _, reply := b.reply(produceByID(0, deleted.ID, 0, records(t, "a"))); !reply.Close || reply.Message != nil {
		t.Errorf("acks=0 to an unknown ID: %+v, want a closed connection", reply)
	}
}

func TestProduceByIDHasLeaderHints(t *testing.T) {
	c := newCluster()
	b := newBench(t, c.use)
	topic := b.topic("t", 1)
	c.leaders["t-0"] = api.Leadership{Leader: second, Epoch: 2, Assigned: second}
	response := ask[*kmsg.ProduceResponse](b, produceByID(-1, topic.ID, 0, records(t, "a")))
	row := response.Topics[0].Partitions[0]
	expectCode(t, "produce", row.ErrorCode, kerr.NotLeaderForPartition)
	if row.CurrentLeader.LeaderID != second || len(response.Brokers) != 1 || response.Brokers[0].NodeID != second {
		t.Errorf("leader %+v, brokers %+v", row.CurrentLeader, response.Brokers)
	}
}

func TestListOffsetsOfNegativeTimestamps(t *testing.T) {
	b := newBench(t)
	b.topic("t", 1)
	b.write("t", 0, "a", "b")
	for _, c := range []struct {
		version           int16
		timestamp, offset int64
		want              *kerr.Error
	}{
		{8, -5, 0, nil},
		{8, -7, 0, nil},
		{9, -5, -1, nil},
		{10, -6, -1, kerr.UnsupportedVersion},
		{11, -6, -1, nil},
		{11, -7, -1, kerr.UnsupportedVersion},
		{11, -4, 0, nil},
		{11, -1, 2, nil},
	} {
		name := fmt.Sprintf("v%d at %d", c.version, c.timestamp)
		row := ask[*kmsg.ListOffsetsResponse](b, listRequest(c.version, "t", 0, c.timestamp)).Topics[0].Partitions[0]
		expectCode(t, name, row.ErrorCode, c.want)
		if row.Offset != c.offset {
			t.Errorf("%s: offset %d, want %d", name, row.Offset, c.offset)
		}
	}
}

func TestListOffsetsTimesOut(t *testing.T) {
	for timeout, want := range map[int32]time.Duration{1: time.Second, 1500: 1500 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			var hangs atomic.Bool
			hung := make(chan struct{})
			b := newBench(t, func(s *setup) {
				s.fs = faultfs.NewFault(s.fs, func(vfs.Op) error {
					if hangs.Load() {
						<-hung
					}
					return nil
				})
			})
			b.topic("t", 1)
			time.Sleep(time.Millisecond) // the claim check of the takeover must not count
			synctest.Wait()
			hangs.Store(true)
			defer close(hung)
			request := listRequest(10, "t", 0, -1)
			request.TimeoutMillis = timeout
			began := time.Now()
			expectCode(t, "a hung volume", ask[*kmsg.ListOffsetsResponse](b, request).Topics[0].Partitions[0].ErrorCode, kerr.RequestTimedOut)
			if took := time.Since(began); took != want {
				t.Errorf("timeout of %d ms: answered after %v, want %v", timeout, took, want)
			}
		})
	}
}

func TestFindCoordinatorRefusesShareCoordinators(t *testing.T) {
	request := &kmsg.FindCoordinatorRequest{Version: 6, CoordinatorType: 2, CoordinatorKeys: []string{"g:AAAAAAAAAAAAAAAAAAAAAQ:0"}}
	row := ask[*kmsg.FindCoordinatorResponse](newBench(t), request).Coordinators[0]
	expectCode(t, "share key", row.ErrorCode, kerr.InvalidRequest)
	if want := "kaas has no share coordinators. Ask for the group's coordinator."; *row.ErrorMessage != want {
		t.Errorf("message %q, want %q", *row.ErrorMessage, want)
	}
}

func TestLogDirsShowCordonedVolumes(t *testing.T) {
	volume, _ := withVolumes(t)
	b := newBench(t, func(s *setup) { s.volumes = map[string]*storage.Volume{cordonedVolume: volume} })
	dirs := ask[*kmsg.DescribeLogDirsResponse](b, &kmsg.DescribeLogDirsRequest{Version: 5}).Dirs
	if len(dirs) != 2 || dirs[0].IsCordoned || !dirs[1].IsCordoned {
		t.Errorf("only the second directory is cordoned: %+v", dirs)
	}
}

func TestReassignmentKeepsTheReplicationFactor(t *testing.T) {
	b, _, d := withActiveController(t)
	b.topic("t", 1)
	for _, c := range []struct {
		name     string
		version  int16
		allow    bool
		replicas []int32
		want     *kerr.Error
	}{
		{"one to two", 1, false, []int32{second, third}, kerr.InvalidReplicationFactor},
		{"one to one", 1, false, []int32{second}, nil},
		{"one to two, allowed", 1, true, []int32{second, third}, nil},
		{"two to one", 1, false, []int32{second}, kerr.InvalidReplicationFactor},
		{"two to two", 1, false, []int32{third, second}, nil},
		{"v0 always allows it", 0, false, []int32{second}, nil},
	} {
		d.assigned = nil
		request := reassign(0, c.replicas)
		request.Version, request.AllowReplicationFactorChange = c.version, c.allow
		response := ask[*kmsg.AlterPartitionAssignmentsResponse](b, request)
		expectCode(t, c.name, response.Topics[0].Partitions[0].ErrorCode, c.want)
		if moved := d.assigned != nil; moved != (c.want == nil) {
			t.Errorf("%s: moved: %t", c.name, moved)
		}
		if c.version == 1 && response.AllowReplicationFactorChange != c.allow {
			t.Errorf("%s: the response does not repeat the option", c.name)
		}
	}
}

func TestQuorumListsEndpoints(t *testing.T) {
	b, _, d := withActiveController(t)
	d.quorum = active.Quorum{Leader: second, Followers: []active.Follower{{Node: second}, {Node: third}, {Node: unreachable}}}
	request := &kmsg.DescribeQuorumRequest{Version: 2, Topics: []kmsg.DescribeQuorumRequestTopic{
		{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
	}}
	var got []string
	for _, node := range ask[*kmsg.DescribeQuorumResponse](b, request).Nodes {
		for _, l := range node.Listeners {
			got = append(got, fmt.Sprintf("%d %s://%s:%d", node.NodeID, l.Name, l.Host, l.Port))
		}
	}
	if want := []string{"8 CLIENTS://broker-8:9092", "9 CLIENTS://broker-9:9092"}; !slices.Equal(got, want) {
		t.Errorf("endpoints %q, want %q", got, want)
	}
}

func TestDownConversionUsesTheCompressionLevel(t *testing.T) {
	b := newBench(t)
	var sets [][]byte
	for _, level := range []string{"1", "9"} {
		topic := b.topic("level-"+level, 1, "compression.type", "gzip", "compression.gzip.level", level)
		b.write(topic.Name, 0, strings.Repeat("compressible ", 100))
		sets = append(sets, b.fetch(fetchRequest(2, topic, 0, 0)).Topics[0].Partitions[0].RecordBatches)
	}
	if len(sets[0]) == 0 || bytes.Equal(sets[0], sets[1]) {
		t.Errorf("both levels give %x", sets[0])
	}
}
