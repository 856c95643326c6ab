package simulation

import (
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupOffsets judges what the members of a group commit for the steady topic. Each commit has a
// higher offset than all that were sent before, so an offset names its commit.
type groupOffsets struct {
	t     Verdict
	group string

	mu sync.Mutex
	// outcomes are the error codes by offset. A commit without a response has none, and may take
	// effect at any later time.
	outcomes          map[int64]int16
	last              int64
	acknowledged      [partitions]int64
	commits, refusals int // the latter of zombies
}

// commit commits the next offset. A zombie's commit must be refused.
func (m *member) commit(epoch, index int32, zombie bool) {
	if !m.conn.open() {
		return
	}
	o := m.group.offsets
	partition := kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Partition, partition.Offset = index, o.next()
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Version, request.Group, request.MemberID, request.Generation = 9, o.group, m.id, epoch
	request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: steady, Partitions: []kmsg.OffsetCommitRequestTopicPartition{partition}}}
	response, err := exchange[*kmsg.OffsetCommitResponse](m.conn, request, m.conn.timeout)
	if err != nil {
		return
	}
	code := response.Topics[0].Partitions[0].ErrorCode
	if m.conn.moved(code) {
		return
	}
	o.record(index, partition.Offset, code, zombie)
	switch code {
	case 0:
		if zombie {
			m.errorf("it has lost partition %d, but its commit at epoch %d was accepted", index, epoch)
		}
	case kerr.StaleMemberEpoch.Code, kerr.UnknownMemberID.Code, kerr.IllegalGeneration.Code, kerr.RebalanceInProgress.Code,
		kerr.UnknownTopicOrPartition.Code: // the last from a broker that has not heard of the topic yet
	default:
		m.errorf("its commit at epoch %d was refused: %v", epoch, kerr.ErrorForCode(code))
	}
}

func (o *groupOffsets) next() int64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.last++
	return o.last
}

func (o *groupOffsets) record(index int32, offset int64, code int16, zombie bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.outcomes[offset] = code
	if code == 0 {
		o.acknowledged[index] = max(o.acknowledged[index], offset)
		o.commits++
	} else if zombie {
		o.refusals++
	}
}

// compare fetches the group's offsets and judges them. It reports whether it got them.
func (o *groupOffsets) compare(conn *connection) bool {
	if !conn.open() {
		return false
	}
	o.mu.Lock()
	floor := o.acknowledged
	o.mu.Unlock()
	topic := kmsg.OffsetFetchRequestGroupTopic{Topic: steady}
	for index := range int32(partitions) {
		topic.Partitions = append(topic.Partitions, index)
	}
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group, group.Topics = o.group, append(group.Topics, topic)
	request := &kmsg.OffsetFetchRequest{Version: 9, Groups: []kmsg.OffsetFetchRequestGroup{group}}
	response, err := exchange[*kmsg.OffsetFetchResponse](conn, request, conn.timeout)
	if err != nil || conn.moved(response.Groups[0].ErrorCode) {
		return false
	}
	if failure := kerr.ErrorForCode(response.Groups[0].ErrorCode); failure != nil {
		o.t.Errorf("%s: fetch offsets: %v", o.group, failure)
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, p := range response.Groups[0].Topics[0].Partitions {
		switch code, answered := o.outcomes[p.Offset]; {
		case p.ErrorCode != 0:
			return false
		case code != 0:
			o.t.Errorf("%s: partition %d has offset %d, which was refused: %v", o.group, p.Partition, p.Offset, kerr.ErrorForCode(code))
		case max(p.Offset, 0) < floor[p.Partition] && (answered || p.Offset < 0):
			o.t.Errorf("%s: the offset of partition %d has gone back from %d to %d", o.group, p.Partition, floor[p.Partition], p.Offset)
		}
	}
	return true
}
