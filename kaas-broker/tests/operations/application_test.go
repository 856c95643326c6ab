package operations

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

const appGroup, appTopic = "shipping", "orders"

// application checks a consumer without the model. A record is owed (true) once it has been ahead
// of the group's offset, and until it is consumed (false), whichever topic of that name has it by
// then.
type application map[appRecord]bool

type appRecord struct {
	partition int
	model.Record
}

func (a application) observe(view *model.View) {
	if view.Topics[appTopic] == nil {
		return
	}
	for i, p := range view.Topics[appTopic].Partitions {
		offset, committed := p.Positions[appGroup]
		for _, r := range p.Uncommitted {
			// Tombstones are not unique.
			if _, known := a[appRecord{i, r}]; !known && committed && r.Offset >= offset && r.Value != model.Tombstone {
				a[appRecord{i, r}] = true
			}
		}
	}
}

// excuse gives up the owed records after a command that was told to drop offsets, or has said that
// it did. A mirror copies a deleted topic again, but as a new topic, which has no local offsets.
func (a application) excuse(l model.Line, before *model.Model, p model.Prediction) {
	copiedAgain := l.Verb == "kaas topics delete" && l.Args[0] == appTopic && before.Here.Follows(appTopic)
	copies := l.Verb == "kaas topics clone" || l.Has("from")
	if copiedAgain || copies && (!l.Has("groups") || p.Partial) || l.Has("rebuild-cluster-dir") || l.Has("cluster-dir-only") {
		for r := range a {
			a[r] = false
		}
	}
}

// poll behaves like a consumer with Kafka's defaults: it creates a missing topic, and starts at the
// end of a partition in which it has no offset.
func (r *request) poll() (string, error) {
	group, topic := r.Args[0], r.Args[1]
	lookup := &kmsg.MetadataRequest{Version: 12, AllowAutoTopicCreation: true, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}
	_ = tell(r.client, r.anyBroker, lookup) // the first answer may precede the creation
	time.Sleep(500 * time.Millisecond)
	view, err := r.awaitView()
	if err != nil {
		return "", err
	} else if view.Topics[topic] == nil {
		return "", fmt.Errorf("%s was not created", topic)
	}
	commit := kmsg.OffsetCommitRequestTopic{Topic: topic}
	var assigned []int32
	for i, p := range view.Topics[topic].Partitions {
		offset, committed := p.Positions[group]
		for _, record := range p.Uncommitted {
			if r.app[appRecord{i, record}] && (!committed || record.Offset < offset) {
				return "", &failure{"application", "record", fmt.Sprintf("it skips %v of partition %d, whose offsets are %v", record, i, p.Positions)}
			}
			r.app[appRecord{i, record}] = false
		}
		assigned = append(assigned, int32(i))
		commit.Partitions = append(commit.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: int32(i), Offset: p.End, LeaderEpoch: -1})
	}
	joined, err := r.rejoin(assigned)
	if err != nil {
		return "", err
	}
	return "", tell(r.client, r.toGroup(), &kmsg.OffsetCommitRequest{
		Version: 8, Group: group, Generation: joined.Generation, MemberID: joined.MemberID, Topics: []kmsg.OffsetCommitRequestTopic{commit},
	})
}

// rejoin asks for the member's id, because a restore may have removed the member or brought one
// back.
func (r *request) rejoin(partitions []int32) (*kmsg.JoinGroupResponse, error) {
	described, err := ask[*kmsg.DescribeGroupsResponse](r.client, r.toGroup(), &kmsg.DescribeGroupsRequest{Version: 4, Groups: r.Args[:1]})
	if err != nil {
		return nil, err
	}
	var id string
	if members := described.Groups[0].Members; len(members) > 0 {
		id = members[0].MemberID
	}
	return r.joinClassic(r.client, id, partitions)
}
