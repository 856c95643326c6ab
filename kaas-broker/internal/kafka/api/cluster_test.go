package api_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// The brokers of a cluster in tests beside nodeID, on which the handlers run.
const (
	second      = 8
	third       = 9
	dead        = 10 // fenced
	unreachable = 11 // without the listener of the tests' clients
)

// cluster is what the handlers believe of several brokers. Partitions are written as "topic-0".
type cluster struct {
	brokers      []api.Broker
	controller   int32
	leaders      map[string]api.Leadership
	coordinators map[string]int32
}

func newCluster() *cluster {
	c := &cluster{controller: second, leaders: map[string]api.Leadership{}, coordinators: map[string]int32{}}
	for _, node := range []int32{nodeID, second, third, dead, unreachable} {
		c.brokers = append(c.brokers, api.Broker{
			NodeID: node, Rack: fmt.Sprintf("rack-%d", node), Fenced: node == dead,
			Advertised: func(listener string) (string, int32) {
				if node == unreachable || listener != listenerName {
					return "", -1
				}
				return fmt.Sprintf("broker-%d", node), port
			},
		})
	}
	return c
}

func (c *cluster) use(s *setup) {
	s.cluster = func(*bench, api.Partitions) api.Cluster { return c }
	s.wrap = func(_ *setup, p api.Partitions) api.Partitions { return ledPartitions{p, c} }
}

func (c *cluster) Brokers() []api.Broker       { return c.brokers }
func (c *cluster) Controller() int32           { return c.controller }
func (c *cluster) Coordinator(id string) int32 { return c.coordinators[id] }

func (c *cluster) Leader(topic *catalog.Topic, partition int32) api.Leadership {
	led, known := c.leaders[fmt.Sprintf("%s-%d", topic.Name, partition)]
	if !known {
		return api.Leadership{Leader: nodeID, Epoch: 1, Assigned: nodeID}
	}
	return led
}

// ledPartitions has only the partitions that this broker leads.
type ledPartitions struct {
	api.Partitions
	cluster *cluster
}

func (p ledPartitions) Partition(t *catalog.Topic, i int32) (*storage.Partition, error) {
	if p.cluster.Leader(t, i).Leader != nodeID {
		return nil, ownership.ErrTakingOver
	}
	return p.Partitions.Partition(t, i)
}

func (p ledPartitions) Await(ctx context.Context, t *catalog.Topic, i int32) (*storage.Partition, error) {
	if _, err := p.Partition(t, i); err != nil {
		return nil, err
	}
	return p.Partitions.Await(ctx, t, i)
}

// reportedPartition is a partition's leader and replicas as clients see them.
type reportedPartition struct {
	code                   int16
	leader, epoch          int32
	replicas, isr, offline []int32
}

func TestPartitionsOfACluster(t *testing.T) {
	here, there := []int32{nodeID}, []int32{second}
	var none []int32
	cases := []struct {
		name string
		led  api.Leadership
		want reportedPartition
	}{
		{"led here", api.Leadership{Leader: nodeID, Epoch: 3, Assigned: nodeID}, reportedPartition{0, nodeID, 3, here, here, none}},
		{"led elsewhere", api.Leadership{Leader: second, Epoch: 3, Assigned: second}, reportedPartition{0, second, 3, there, there, none}},
		{"about to move", api.Leadership{Leader: second, Epoch: 3, Assigned: third}, reportedPartition{0, second, 3, there, there, none}},
		{"between two leaders", api.Leadership{Leader: -1, Epoch: 3, Assigned: second}, reportedPartition{5, -1, 3, there, none, there}},
		{"never led", api.Leadership{Leader: -1, Epoch: -1, Assigned: -1}, reportedPartition{5, -1, -1, here, none, none}},
		{"a leader without the listener", api.Leadership{Leader: unreachable, Epoch: 3, Assigned: unreachable}, reportedPartition{72, -1, 3, []int32{unreachable}, none, []int32{unreachable}}},
		{"a leader that is fenced", api.Leadership{Leader: dead, Epoch: 3, Assigned: dead}, reportedPartition{5, -1, 3, []int32{dead}, none, []int32{dead}}},
		{"a leader that is not there", api.Leadership{Leader: 99, Epoch: 3, Assigned: 99}, reportedPartition{5, -1, 3, []int32{99}, none, []int32{99}}},
	}
	c := newCluster()
	b := newBench(t, c.use)
	b.topic("t", 1)
	for _, test := range cases {
		t.Run(test.name, func(t *testing.T) {
			c.leaders["t-0"] = test.led
			row := ask[*kmsg.MetadataResponse](b, metadataRequest(12, "t")).Topics[0].Partitions[0]
			if got := (reportedPartition{row.ErrorCode, row.Leader, row.LeaderEpoch, row.Replicas, row.ISR, row.OfflineReplicas}); fmt.Sprint(got) != fmt.Sprint(test.want) {
				t.Errorf("Metadata says\n%+v, want\n%+v", got, test.want)
			}
			old := ask[*kmsg.MetadataResponse](b, metadataRequest(5, "t")).Topics[0].Partitions[0].ErrorCode
			if refused := test.want.code != 0; refused && old != 5 || !refused && old != 0 {
				t.Errorf("Metadata v5 has error %d", old)
			}
			request := kmsg.NewPtrDescribeTopicPartitionsRequest()
			request.Topics, request.ResponsePartitionLimit = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: "t"}}, 10
			described := ask[*kmsg.DescribeTopicPartitionsResponse](b, request).Topics[0].Partitions[0]
			got := reportedPartition{described.ErrorCode, described.LeaderID, described.LeaderEpoch, described.Replicas, described.ISR, described.OfflineReplicas}
			if fmt.Sprint(got) != fmt.Sprint(test.want) {
				t.Errorf("DescribeTopicPartitions says\n%+v, want\n%+v", got, test.want)
			}
		})
	}
}

// kafka-go fails a write for good when the leader is not among the brokers.
func TestOldMetadataNamesABrokerDuringATakeover(t *testing.T) {
	c := newCluster()
	b := newBench(t, c.use)
	b.topic("t", 1)
	for assigned, want := range map[int32]int32{third: third, dead: nodeID, api.NoBroker: nodeID} {
		c.leaders["t-0"] = api.Leadership{Leader: api.NoBroker, Epoch: 3, Assigned: assigned}
		row := ask[*kmsg.MetadataResponse](b, metadataRequest(8, "t")).Topics[0].Partitions[0]
		if row.Leader != want || row.ErrorCode != 5 || len(row.ISR) > 0 {
			t.Errorf("assigned to %d: %+v, want leader %d with error 5", assigned, row, want)
		}
	}
}

func TestBrokersOfACluster(t *testing.T) {
	living, withFenced := []int32{nodeID, second, third}, []int32{nodeID, second, third, dead}
	for controller, want := range map[int32]int32{third: third, dead: nodeID, unreachable: nodeID, -1: nodeID} {
		c := newCluster()
		c.controller = controller
		b := newBench(t, c.use)
		reported := ask[*kmsg.MetadataResponse](b, metadataRequest(12))
		var nodes []int32
		for _, broker := range reported.Brokers {
			nodes = append(nodes, broker.NodeID)
			if broker.Host != fmt.Sprintf("broker-%d", broker.NodeID) || text(broker.Rack) != fmt.Sprintf("rack-%d", broker.NodeID) {
				t.Errorf("broker %+v", broker)
			}
		}
		if !slices.Equal(nodes, living) || reported.ControllerID != want {
			t.Errorf("controller %d: Metadata names brokers %v and controller %d", controller, nodes, reported.ControllerID)
		}
		for _, fenced := range []bool{false, true} {
			request := kmsg.NewPtrDescribeClusterRequest()
			request.Version, request.IncludeFencedBrokers = 2, fenced
			described := ask[*kmsg.DescribeClusterResponse](b, request)
			nodes = nil
			for _, broker := range described.Brokers {
				nodes = append(nodes, broker.NodeID)
				if broker.IsFenced != (broker.NodeID == dead) {
					t.Errorf("broker %+v", broker)
				}
			}
			if fenced && !slices.Equal(nodes, withFenced) || !fenced && !slices.Equal(nodes, living) || described.ControllerID != want {
				t.Errorf("controller %d: DescribeCluster names brokers %v and controller %d", controller, nodes, described.ControllerID)
			}
		}
	}
}

func TestCoordinatorsOfACluster(t *testing.T) {
	c := newCluster()
	c.coordinators = map[string]int32{"here": nodeID, "there": second, "nobody": -1, "dead": dead, "unreachable": unreachable}
	b := newBench(t, c.use)
	for id, node := range c.coordinators {
		for kind := range int8(2) {
			request := kmsg.NewPtrFindCoordinatorRequest()
			request.Version, request.CoordinatorType, request.CoordinatorKeys = 4, kind, []string{id}
			row := ask[*kmsg.FindCoordinatorResponse](b, request).Coordinators[0]
			if found := id == "here" || id == "there"; found && (row.ErrorCode != 0 || row.NodeID != node || row.Host != fmt.Sprintf("broker-%d", node)) ||
				!found && (row.ErrorCode != 15 || row.NodeID != -1) {
				t.Errorf("%s: %+v", id, row)
			}
		}
	}
}

func TestLeaderHintsOfACluster(t *testing.T) {
	cases := []struct {
		name        string
		led         api.Leadership
		node, epoch int32
	}{
		{"led elsewhere", api.Leadership{Leader: second, Epoch: 7, Assigned: second}, second, 7},
		{"not taken yet", api.Leadership{Leader: -1, Epoch: 7, Assigned: third}, third, 8},
		{"about to be taken here", api.Leadership{Leader: -1, Epoch: 7, Assigned: nodeID}, nodeID, 8},
		{"assigned to nobody", api.Leadership{Leader: -1, Epoch: 7, Assigned: -1}, -1, -1},
		{"assigned to a dead broker", api.Leadership{Leader: -1, Epoch: 7, Assigned: dead}, -1, -1},
		{"without the listener", api.Leadership{Leader: unreachable, Epoch: 7, Assigned: unreachable}, -1, -1},
	}
	c := newCluster()
	b := newBench(t, c.use)
	topic := b.topic("t", 3)
	c.leaders["t-1"] = api.Leadership{Leader: second, Epoch: 2, Assigned: second}
	for _, test := range cases {
		t.Run(test.name, func(t *testing.T) {
			c.leaders["t-0"] = test.led
			hosts := []string{"broker-8"}
			if test.node == third || test.node == nodeID {
				hosts = []string{fmt.Sprint("broker-", test.node), "broker-8"}
			}

			produce := produceRequest(10, -1, "t", 0, records(t, "a"))
			produce.Topics[0].Partitions = append(produce.Topics[0].Partitions, kmsg.ProduceRequestTopicPartition{Partition: 1, Records: records(t, "b")})
			produced := ask[*kmsg.ProduceResponse](b, produce)
			var reported []string
			for _, broker := range produced.Brokers {
				reported = append(reported, broker.Host)
			}
			row := produced.Topics[0].Partitions[0]
			if row.ErrorCode != 6 || row.CurrentLeader.LeaderID != test.node || row.CurrentLeader.LeaderEpoch != test.epoch || !slices.Equal(reported, hosts) {
				t.Errorf("Produce says %+v with brokers %v", row, reported)
			}

			fetch := fetchRequest(16, topic, 0, 0)
			other := fetch.Topics[0].Partitions[0]
			other.Partition = 1
			fetch.Topics[0].Partitions = append(fetch.Topics[0].Partitions, other)
			fetched := b.fetch(fetch)
			reported = nil
			for _, broker := range fetched.Brokers {
				reported = append(reported, broker.Host)
			}
			read := fetched.Topics[0].Partitions[0]
			if read.ErrorCode != 6 || read.CurrentLeader.LeaderID != test.node || read.CurrentLeader.LeaderEpoch != test.epoch || !slices.Equal(reported, hosts) {
				t.Errorf("Fetch says %+v with brokers %v", read, reported)
			}
		})
	}
}

func TestReplicasOfACluster(t *testing.T) {
	b := newBench(t, newCluster().use)
	cases := map[string]struct {
		replicas []int32
		code     int16
	}{
		"another broker":  {[]int32{second}, 0},
		"several":         {[]int32{third, nodeID, second}, 0},
		"one twice":       {[]int32{second, second}, 39},
		"a fenced broker": {[]int32{dead}, 39},
		"an unknown one":  {[]int32{second, 99}, 39},
		"nobody":          {nil, 39},
	}
	for name, test := range cases {
		wanted := wantTopic("t", -1, -1)
		wanted.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Partition: 0, Replicas: test.replicas}}
		request := createRequest(7, wanted)
		request.ValidateOnly = true
		if row := b.create(request).Topics[0]; row.ErrorCode != test.code {
			t.Errorf("%s: error %d, %s", name, row.ErrorCode, text(row.ErrorMessage))
		}
	}
}

// The first replica of a manual assignment is Kafka's preferred leader.
func TestFirstReplicaLeads(t *testing.T) {
	b := newBench(t, newCluster().use)
	topic := b.create(createRequest(7, assigned(wantTopic("t", -1, -1), []int32{1, third}, []int32{0, second, nodeID}))).Topics[0]
	if topic.ErrorCode != 0 {
		t.Fatalf("create: error %d, %s", topic.ErrorCode, text(topic.ErrorMessage))
	}
	if grown := b.grow(growRequest(3, growTo("t", 4, []int32{nodeID}, []int32{third, second}))).Topics[0]; grown.ErrorCode != 0 {
		t.Fatalf("grow: error %d, %s", grown.ErrorCode, text(grown.ErrorMessage))
	}
	row, known := b.assignments.Current().Topic(topic.TopicID)
	if !known {
		t.Fatal("the assignment does not have the topic")
	}
	for i, leader := range []int32{second, third, nodeID, third} {
		if got := row.Partitions[i].Assigned; got != leader {
			t.Errorf("partition %d is assigned to broker %d, want %d", i, got, leader)
		}
	}
}

// Kafka's clients send this request to the broker that it names. Of another one this broker knows
// only what was set while it runs.
func TestConfigsOfAnotherBroker(t *testing.T) {
	b := newBench(t, newCluster().use, brokerValues(t))
	for name, code := range map[string]int16{"7": 0, "8": 0, "99": 42} {
		request := kmsg.NewPtrDescribeConfigsRequest()
		request.Version = 4
		request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: name}}
		if row := ask[*kmsg.DescribeConfigsResponse](b, request).Resources[0]; row.ErrorCode != code {
			t.Errorf("broker %s: error %d, %s", name, row.ErrorCode, text(row.ErrorMessage))
		}
	}
}

// askLeader asks everything that only a partition's leader answers, and returns the codes by API.
func askLeader(b *bench, topic *catalog.Topic, believed int32) map[string]int16 {
	list := listRequest(8, topic.Name, 0, -1)
	list.Topics[0].Partitions[0].CurrentLeaderEpoch = believed
	fetch := fetchRequest(16, topic, 0, 0)
	fetch.Topics[0].Partitions[0].CurrentLeaderEpoch = believed
	producers := kmsg.NewPtrDescribeProducersRequest()
	producers.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: topic.Name, Partitions: []int32{0}}}
	return map[string]int16{
		"Fetch":                b.fetch(fetch).Topics[0].Partitions[0].ErrorCode,
		"ListOffsets":          ask[*kmsg.ListOffsetsResponse](b, list).Topics[0].Partitions[0].ErrorCode,
		"OffsetForLeaderEpoch": ask[*kmsg.OffsetForLeaderEpochResponse](b, epochRequest(4, topic.Name, believed, 1)).Topics[0].Partitions[0].ErrorCode,
		"DescribeProducers":    ask[*kmsg.DescribeProducersResponse](b, producers).Topics[0].Partitions[0].ErrorCode,
		"DeleteRecords":        ask[*kmsg.DeleteRecordsResponse](b, deleteRequest(topic.Name, 0, -1)).Topics[0].Partitions[0].ErrorCode,
	}
}

func TestOnlyTheLeaderAnswers(t *testing.T) {
	c := newCluster()
	b := newBench(t, c.use)
	topic := b.topic("t", 1)
	c.leaders["t-0"] = api.Leadership{Leader: second, Epoch: 7, Assigned: second}
	for _, believed := range []int32{-1, 6, 7, 8} {
		for name, code := range askLeader(b, topic, believed) {
			if code != 6 {
				t.Errorf("%s of a client that believes in epoch %d: error %d", name, believed, code)
			}
		}
	}
}

// A broker that was replaced does not know it before it looks at its claim. Until then a client
// that knows the new leader must not be told that its epoch is wrong.
func TestReplacedLeaderDoesNotJudgeEpochs(t *testing.T) {
	for _, ahead := range []int32{-1, 0, 1} {
		synctest.Test(t, func(t *testing.T) { // the broker takes the partition back after a second
			b := newBench(t)
			topic := b.topic("t", 1)
			believed := int32(b.steal(topic, 0).Epoch()) + ahead
			for name, code := range askLeader(b, topic, believed) {
				if code != 6 {
					t.Errorf("%s of a client that believes in epoch %d: error %d", name, believed, code)
				}
			}
		})
	}
}
