package api_test

import (
	"testing"
	"testing/synctest"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/clusterview"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// TestPartitionThatMoves follows a real partition from this broker to another one, as the clients
// of this one see it.
func TestPartitionThatMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		current := assignment.Empty()
		b := newBench(t, func(s *setup) {
			s.cluster = func(b *bench, _ api.Partitions) api.Cluster {
				return clusterview.New(clusterview.Options{
					Node:       nodeID,
					Advertised: func(string) (string, int32) { return host, port },
					Assignment: func() *assignment.Assignment { return current },
					Own:        b.ledHere,
				})
			}
		})
		topic := b.topic("t", 1)
		first := int32(b.partition(topic, 0).Epoch())
		tell := func(assigned, leader, epoch int32) {
			listeners := []assignment.Endpoint{{Name: listenerName, Host: host, Port: port}}
			head := assignment.Assignment{Controller: second, Brokers: []assignment.Broker{
				{ID: nodeID, State: assignment.Alive, Listeners: listeners}, {ID: second, State: assignment.Alive, Listeners: listeners},
			}}
			current = assignment.With(head, []*assignment.Topic{{
				Name: topic.Name, ID: topic.ID, State: assignment.Live,
				Partitions: []assignment.Partition{{Assigned: assigned, Leader: leader, Epoch: epoch}},
			}})
		}
		expect := func(when string, code int16, leader, epoch int32) {
			t.Helper()
			row := ask[*kmsg.MetadataResponse](b, metadataRequest(12, "t")).Topics[0].Partitions[0]
			if row.ErrorCode != code || row.Leader != leader || row.LeaderEpoch != epoch {
				t.Errorf("%s: Metadata says %+v, want error %d, leader %d, epoch %d", when, row, code, leader, epoch)
			}
		}
		refused := func(when string, leader, epoch int32) {
			t.Helper()
			row := b.produce("t", 0, records(t, "late"))
			if row.ErrorCode != 6 || row.CurrentLeader.LeaderID != leader || row.CurrentLeader.LeaderEpoch != epoch {
				t.Errorf("%s: Produce says %+v, want leader %d, epoch %d", when, row, leader, epoch)
			}
		}

		tell(nodeID, -1, first-1)
		expect("taken, but not reported", 0, nodeID, first)
		tell(second, nodeID, first)
		expect("to be moved", 0, nodeID, first)
		b.write("t", 0, "a")
		taken := int32(b.steal(topic, 0).Epoch())
		refused("moved, but not reported", second, first+1)
		expect("moved, but not reported", 0, second, first+1)
		tell(second, second, taken)
		expect("moved", 0, second, taken)
		refused("moved", second, taken)
	})
}

// ledHere is what this broker leads of topics, for clusterview.Options.
func (b *bench) ledHere(id uuid.UUID, index int32) (epoch int32, leads bool) {
	topic, known := b.catalog.Snapshot().ByID(id)
	if !known {
		return -1, false
	}
	p, err := b.partitions.Partition(topic, index)
	if err != nil {
		return -1, false
	}
	return int32(p.Epoch()), p.Err() == nil
}
