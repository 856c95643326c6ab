package broker_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// The brokers have no health server: problems do not depend on the status page.
func TestControllerLearnsTheProblemsOfAllBrokers(t *testing.T) {
	playCluster(t, 3, nil, func(f *fixture) {
		controller, others := f.roles()
		expect := func(complete bool, want ...declare.Problem) {
			f.t.Helper()
			if got, gotComplete := controller.ClusterProblems(f.t.Context()); !slices.Equal(got, want) || gotComplete != complete {
				f.t.Errorf("got %+v, complete %t; want %+v, complete %t", got, gotComplete, want, complete)
			}
		}
		expect(true)
		for _, n := range others {
			n.SetProblems("test", []declare.Problem{{Message: "two\nlines"}})
		}
		want := declare.Problem{Kind: declare.OtherProblem, Broker: others[0].id(), Message: `two\nlines`}
		second := want
		second.Broker = others[1].id()
		expect(true, want, second)
		if r := others[1].Report(); r.Status != "degraded" || !slices.Equal(r.Problems, []string{want.Message}) {
			f.t.Errorf("report: %+v", r)
		}
		others[0].SetProblems("test", nil)
		expect(true, second)
		f.cut(controller, others[1])
		expect(false)
	})
}

func TestFullVolumeIsNamedOnce(t *testing.T) {
	full := func(f *fixture) { f.overrides = []string{"kaas.storage.min.free.bytes=9000000000000000000"} }
	playCluster(t, 2, full, func(f *fixture) {
		const want = "volume default is full and refuses records: it has reached its minimum of 9.0 EB of free space."
		got, _ := f.nodes[1].ClusterProblems(f.t.Context())
		if len(got) != 1 || got[0].Kind != declare.VolumeFull || !strings.HasPrefix(got[0].Message, want) {
			f.t.Errorf("problems: %+v", got)
		}
		if r := f.nodes[1].Report(); r.Status != "degraded" || !r.StorageFull || len(r.VolumesFull) != 1 || r.VolumesFull[0].Volume != "default" {
			f.t.Errorf("report: %+v", r)
		}
		builder := batch.NewBuilder()
		builder.Add(time.Now().UnixMilli(), nil, []byte("order"))
		records, err := builder.Build()
		must.Succeed(f.t, err)
		partition := kmsg.ProduceRequestTopicPartition{Partition: f.nodes[1].parts.Partitions.Leading()[0].Index, Records: records}
		response := f.request(f.nodes[1], &kmsg.ProduceRequest{
			Version: 9, Acks: -1, TimeoutMillis: 1000,
			Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{partition}}},
		}).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		if response.ErrorCode != kerr.KafkaStorageError.Code || !strings.Contains(*response.ErrorMessage, "volume default has reached its minimum") {
			f.t.Errorf("produce: %+v", response)
		}
	})
}
