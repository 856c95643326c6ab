package operations

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

const heartbeatInterval, fetchInterval = 3 * time.Second, 100 * time.Millisecond

// member is the application while a topic replaces its empty namesake. Like a real consumer, it
// fetches partition 0 by name, and learns of an eviction only from a heartbeat. It commits nothing.
type member struct {
	*request

	joined   *kmsg.JoinGroupResponse
	evicted  bool
	position int64 // -1 until the coordinator has named one
	read     []int64
	err      error
}

// startMember runs the application during a line that replaces its topic. finish checks it.
func (w *world) startMember(l model.Line, p model.Prediction) (finish func(outcome) error) {
	returns := l.Verb == "kaas topics restore" || l.Verb == "kaas topics clone"
	if !returns || len(l.Fault) > 0 || p.After == nil || !w.model.ReplacesTopicOf(appGroup, p.After) {
		return func(outcome) error { return nil }
	}
	c := &client{site: w.here, user: model.Admin, id: model.Admin, conns: map[int32]*rawconn.Conn{}}
	m := &member{request: &request{model.Line{Args: []string{appGroup, appTopic}}, w.here, c, w.model.Here}}
	m.joined, m.err = m.rejoin([]int32{0})
	stop, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		m.run(stop)
	}()
	return func(o outcome) error {
		defer c.close()
		close(stop)
		<-done
		if m.evicted && m.err == nil && (o.err == nil || p.Partial) { // the model expects the eviction
			m.err = tell(c, m.toGroup(), &kmsg.LeaveGroupRequest{Version: 2, Group: appGroup, MemberID: m.joined.MemberID})
		}
		if m.err != nil {
			return &failure{"application", "member", m.err.Error()}
		}
		return m.check()
	}
}

// run ends at the first heartbeat after stop.
func (m *member) run(stop <-chan struct{}) {
	for stopped := false; m.err == nil && !stopped; {
		for next := time.Now().Add(heartbeatInterval); m.err == nil && time.Now().Before(next); time.Sleep(fetchInterval) {
			m.fetch()
		}
		select {
		case <-stop:
			stopped = true
		default:
		}
		m.err = cmp.Or(m.err, m.heartbeat())
	}
}

func (m *member) heartbeat() error {
	err := tell(m.client, m.toGroup(), &kmsg.HeartbeatRequest{Version: 3, Group: appGroup, Generation: m.joined.Generation, MemberID: m.joined.MemberID})
	if errors.Is(err, kerr.UnknownMemberID) {
		m.evicted, m.position = true, -1
		m.joined, err = m.joinClassic(m.client, "", []int32{0})
	}
	return err
}

// fetch leaves retriable errors to its next call.
func (m *member) fetch() {
	lookup := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new(appTopic)}}}
	if _, err := call[*kmsg.MetadataResponse](m.client, m.anyBroker, lookup); errors.Is(err, kerr.UnknownTopicOrPartition) {
		m.err = errors.New("a Metadata response denies that the topic exists")
	}
	if m.position < 0 {
		committed, err := call[*kmsg.OffsetFetchResponse](m.client, m.toGroup(), &kmsg.OffsetFetchRequest{
			Version: 7, Group: appGroup, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: appTopic, Partitions: []int32{0}}},
		})
		if err != nil {
			return
		}
		m.position = max(committed.Topics[0].Partitions[0].Offset, 0)
	}
	response, err := call[*kmsg.FetchResponse](m.client, m.leader(appTopic, 0), &kmsg.FetchRequest{
		Version: 11, ReplicaID: -1, MaxBytes: 1 << 20, SessionEpoch: -1,
		Topics: []kmsg.FetchRequestTopic{{Topic: appTopic, Partitions: []kmsg.FetchRequestTopicPartition{
			{CurrentLeaderEpoch: -1, FetchOffset: m.position, PartitionMaxBytes: 1 << 20},
		}}},
	})
	if err != nil {
		return
	}
	records, next, err := decode(&response.Topics[0].Partitions[0], m.position, kgo.ReadUncommitted())
	for _, r := range records {
		m.read = append(m.read, r.Offset)
	}
	m.position, m.err = next, cmp.Or(m.err, err)
}

// check counts the records that were read below the group's offset, or twice.
func (m *member) check() error {
	view, err := m.awaitView()
	if err != nil || view.Topics[appTopic] == nil {
		return nil //nolint:nilerr // the check of the state reports it
	}
	next, repeated := view.Topics[appTopic].Partitions[0].Positions[appGroup], 0
	for _, offset := range m.read {
		if offset < next {
			repeated++
		}
		next = max(next, offset+1)
	}
	if repeated > 0 {
		return &failure{"application", "record", fmt.Sprintf("it repeats %d finished records: it has read the offsets %v", repeated, m.read)}
	}
	return nil
}
