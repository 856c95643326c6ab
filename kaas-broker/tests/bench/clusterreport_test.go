package main

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestClusterReport(t *testing.T) {
	r := clusterReport{Results: results{}, Settings: quickSettings()}
	r.Results.add(nameKaas, followerP50, 0.8)
	r.Results.add(nameKafkaCluster, followerP50, 9.5)
	r.Results.add(nameKaas, followerP99, 3.1)
	r.Results.add(nameKaas, applicationFailure, 0)
	text := strings.Join(strings.Fields(r.markdown()), " ")
	for _, want := range []string{
		"take writes, p50 | s | 0.800 | 9.50 | < 1 s | met |",
		"| the same, p99 | s | 3.10 | - | < 3 s | **missed** |",
		"| records that failed in all of this | | 0 | - | none | met |",
		"| frozen broker until its partitions take writes, p50 | s | - | - | - | - |",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, r.markdown())
		}
	}
}

func TestComplete(t *testing.T) {
	whole := func() *kmsg.MetadataResponse {
		name := "t"
		return &kmsg.MetadataResponse{
			Brokers: make([]kmsg.MetadataResponseBroker, clusterSize),
			Topics: []kmsg.MetadataResponseTopic{{Topic: &name, Partitions: []kmsg.MetadataResponseTopicPartition{
				{Leader: 2, Replicas: []int32{1, 2, 3}, ISR: []int32{1, 2, 3}},
			}}},
		}
	}
	if err := complete(whole(), clusterSize); err != nil {
		t.Error(err)
	}
	for name, spoil := range map[string]func(*kmsg.MetadataResponse){
		"a broker is missing":   func(m *kmsg.MetadataResponse) { m.Brokers = m.Brokers[1:] },
		"a topic is unknown":    func(m *kmsg.MetadataResponse) { m.Topics[0].ErrorCode = 3 },
		"no leader":             func(m *kmsg.MetadataResponse) { m.Topics[0].Partitions[0].Leader = -1 },
		"a replica lags behind": func(m *kmsg.MetadataResponse) { m.Topics[0].Partitions[0].ISR = []int32{2, 3} },
	} {
		t.Run(name, func(t *testing.T) {
			m := whole()
			spoil(m)
			if complete(m, clusterSize) == nil {
				t.Error("taken for complete")
			}
		})
	}
}
