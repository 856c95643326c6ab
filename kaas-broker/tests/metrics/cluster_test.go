package metrics

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
)

// Each broker tells of what it leads, and one of them of the cluster: sums over all brokers are
// right.
func TestBrokersOfAClusterAddUp(t *testing.T) {
	directory := t.TempDir()
	brokers := make([]*measured, 2)
	for i := range brokers {
		brokers[i] = start(t, broker.Options{}, "--data-dir", directory, "--peer-listener", "0", "--node-id", strconv.Itoa(i+1))
	}
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "orders", 8, -1
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	if response, err := request.RequestWith(brokers[1].within(), brokers[1].client()); err != nil || response.Topics[0].ErrorCode != 0 {
		t.Fatalf("create topic: %v, %+v", err, response)
	}
	want := map[string]float64{
		"kaas.controller": 1, "kaas.cluster.topics": 1, "kaas.cluster.partitions": 8, "kaas.cluster.partitions.leaderless": 0,
		"kaas.cluster.brokers state=alive": 2, "kaas.partitions state=led": 8, "kaas.coordinator.slots state=led": 16,
	}
	testwait.Eventually(t, waitTimeout, func() error {
		sums := addUp(brokers)
		wrong := ""
		for name, value := range want {
			if sums[name] != value {
				wrong += " " + name
			}
		}
		for _, name := range []string{"kaas.heartbeat.round_trip", "kaas.cluster.assignment.size"} {
			if sums[name] <= 0 {
				wrong += " " + name
			}
		}
		if wrong == "" {
			return nil
		}
		return fmt.Errorf("wrong:%s\nin %v", wrong, sums)
	})
}

func addUp(brokers []*measured) map[string]float64 {
	sums := make(map[string]float64)
	for _, m := range brokers {
		for name, points := range m.collect() {
			for attributes, value := range points {
				if attributes != "" {
					attributes = " " + attributes
				}
				sums[name+attributes] += value
			}
		}
	}
	return sums
}
