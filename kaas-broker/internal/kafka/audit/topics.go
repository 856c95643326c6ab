package audit

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func (c changes) createTopics(request *kmsg.CreateTopicsRequest, response *kmsg.CreateTopicsResponse) {
	if request.ValidateOnly {
		return
	}
	configs := map[string][]kmsg.CreateTopicsRequestTopicConfig{}
	for _, t := range request.Topics {
		configs[t.Topic] = t.Configs
	}
	for _, t := range response.Topics {
		var details []string
		if t.NumPartitions > 0 {
			details = append(details, fmt.Sprint("partitions=", t.NumPartitions))
		}
		for _, config := range configs[t.Topic] {
			details = append(details, setting(kmsg.ConfigResourceTypeTopic, config.Name, config.Value, t.ErrorCode))
		}
		c.add(Topic(t.Topic), strings.Join(details, "; "), t.ErrorCode)
	}
}

func (c changes) deleteTopics(_ *kmsg.DeleteTopicsRequest, response *kmsg.DeleteTopicsResponse) {
	for _, t := range response.Topics {
		name := uuid.UUID(t.TopicID).String()
		if t.Topic != nil {
			name = *t.Topic
		}
		c.add(Topic(name), "", t.ErrorCode)
	}
}

func (c changes) createPartitions(request *kmsg.CreatePartitionsRequest, response *kmsg.CreatePartitionsResponse) {
	if request.ValidateOnly {
		return
	}
	counts := map[string]int32{}
	for _, t := range request.Topics {
		counts[t.Topic] = t.Count
	}
	for _, t := range response.Topics {
		c.add(Topic(t.Topic), fmt.Sprint("partitions=", counts[t.Topic]), t.ErrorCode)
	}
}

// partitionDetails hold what a request wants of each partition.
type partitionDetails map[topicPartition]string

type topicPartition struct {
	topic     string
	partition int32
}

func (d partitionDetails) set(topic string, partition int32, key string, value any) {
	d[topicPartition{topic, partition}] = fmt.Sprintf("partition=%d; %s=%v", partition, key, value)
}

func (d partitionDetails) of(topic string, partition int32) string {
	return d[topicPartition{topic, partition}]
}

// repartitionTopic matches the topics that Kafka Streams purges, including those of foreign-key joins.
var repartitionTopic = regexp.MustCompile(`-repartition$|(?i:-subscription-(registration|response))(-\d+)?-topic$`)

func (c changes) deleteRecords(request *kmsg.DeleteRecordsRequest, response *kmsg.DeleteRecordsResponse) {
	wanted := partitionDetails{}
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			wanted.set(t.Topic, p.Partition, "offset", p.Offset)
		}
	}
	for _, t := range response.Topics {
		// Streams gives its admin client this suffix, so an operator's deletion is still logged.
		omit := c.log.OmitStreamsPurges && strings.HasSuffix(c.conn.ClientID(), "-admin") && repartitionTopic.MatchString(t.Topic)
		for _, p := range t.Partitions {
			if !omit || p.ErrorCode != 0 {
				c.add(Topic(t.Topic), wanted.of(t.Topic, p.Partition), p.ErrorCode)
			}
		}
	}
}

func (c changes) reassignPartitions(request *kmsg.AlterPartitionAssignmentsRequest, response *kmsg.AlterPartitionAssignmentsResponse) {
	c.operation = "AlterPartitionReassignments"
	codes := map[topicPartition]int16{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			codes[topicPartition{t.Topic, p.Partition}] = p.ErrorCode
		}
	}
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			details := fmt.Sprintf("partition=%d; replicas=%v", p.Partition, p.Replicas)
			c.add(Topic(t.Topic), details, response.ErrorCode, codes[topicPartition{t.Topic, p.Partition}])
		}
	}
}

func (c changes) movePartitions(request *kmsg.AlterReplicaLogDirsRequest, response *kmsg.AlterReplicaLogDirsResponse) {
	wanted := partitionDetails{}
	for _, dir := range request.Dirs {
		for _, t := range dir.Topics {
			for _, partition := range t.Partitions {
				wanted.set(t.Topic, partition, "directory", truncate(dir.Dir, maxNameBytes))
			}
		}
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			c.add(Topic(t.Topic), wanted.of(t.Topic, p.Partition), p.ErrorCode)
		}
	}
}

func (c changes) electLeaders(_ *kmsg.ElectLeadersRequest, response *kmsg.ElectLeadersResponse) {
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != kerr.ElectionNotNeeded.Code {
				c.add(Topic(t.Topic), fmt.Sprint("partition=", p.Partition), p.ErrorCode)
			}
		}
	}
}

func (c changes) writeMarkers(_ *kmsg.WriteTxnMarkersRequest, response *kmsg.WriteTxnMarkersResponse) {
	for _, marker := range response.Markers {
		for _, t := range marker.Topics {
			for _, p := range t.Partitions {
				c.add(Topic(t.Topic), fmt.Sprintf("partition=%d; producer_id=%d", p.Partition, marker.ProducerID), p.ErrorCode)
			}
		}
	}
}
