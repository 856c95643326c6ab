package overload

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const offsetsOfGroup = 1000

// stateKind is something that clients make brokers keep. Its items are numbered.
type stateKind struct {
	largest string // as the problem names it
	most    int    // items that would kill the brokers
	add     func(bootstrap string, i int) error
	check   func(bootstrap string, i int) error
}

var (
	offsets          = stateKind{"committed offsets", 220, commitOffsets, fetchOffsets}
	transactionalIDs = stateKind{"transactional ids", 50_000, initProducer, initProducer}
	members          = stateKind{"", 20_000, joinGroup, describeGroup}
)

func groupOf(i int) string { return "group-" + strconv.Itoa(i) }

func commitOffsets(bootstrap string, i int) error {
	request := &kmsg.OffsetCommitRequest{Version: 7, Group: groupOf(i), Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{Topic: topic}}}
	metadata := strings.Repeat("m", 4000)
	for partition := range int32(offsetsOfGroup) {
		committed := kmsg.OffsetCommitRequestTopicPartition{Partition: partition, Offset: int64(i), Metadata: &metadata}
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, committed)
	}
	response, err := atCoordinator[*kmsg.OffsetCommitResponse](bootstrap, request.Group, false, request)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

func fetchOffsets(bootstrap string, i int) error {
	response, err := atCoordinator[*kmsg.OffsetFetchResponse](bootstrap, groupOf(i), false, &kmsg.OffsetFetchRequest{Version: 5, Group: groupOf(i)})
	if err != nil {
		return err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != offsetsOfGroup || response.Topics[0].Partitions[0].Offset != int64(i) {
		return fmt.Errorf("group %d lacks its offsets; error code %d", i, response.ErrorCode)
	}
	return nil
}

func deleteGroup(bootstrap string, i int) error {
	request := &kmsg.DeleteGroupsRequest{Version: 1, Groups: []string{groupOf(i)}}
	response, err := atCoordinator[*kmsg.DeleteGroupsResponse](bootstrap, groupOf(i), false, request)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Groups[0].ErrorCode)
}

// initProducer is refused only for an id that is new.
func initProducer(bootstrap string, i int) error {
	id := strings.Repeat("t", 30_000) + strconv.Itoa(i)
	request := &kmsg.InitProducerIDRequest{Version: 1, TransactionalID: &id, TransactionTimeoutMillis: 60_000}
	response, err := atCoordinator[*kmsg.InitProducerIDResponse](bootstrap, id, true, request)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}

// joinGroup makes a stable group of one member with 20 KB.
func joinGroup(bootstrap string, i int) error {
	join := &kmsg.JoinGroupRequest{
		Version: 3, Group: groupOf(i), SessionTimeoutMillis: 1_800_000, RebalanceTimeoutMillis: 1_800_000, ProtocolType: "other",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "p", Metadata: make([]byte, 20_000)}},
	}
	joined, err := atCoordinator[*kmsg.JoinGroupResponse](bootstrap, join.Group, false, join)
	if err != nil {
		return err
	}
	if joined.ErrorCode != 0 {
		return kerr.ErrorForCode(joined.ErrorCode)
	}
	request := &kmsg.SyncGroupRequest{Version: 2, Group: join.Group, Generation: joined.Generation, MemberID: joined.MemberID}
	synced, err := atCoordinator[*kmsg.SyncGroupResponse](bootstrap, join.Group, false, request)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(synced.ErrorCode)
}

func describeGroup(bootstrap string, i int) error {
	request := &kmsg.DescribeGroupsRequest{Version: 3, Groups: []string{groupOf(i)}}
	response, err := atCoordinator[*kmsg.DescribeGroupsResponse](bootstrap, groupOf(i), false, request)
	if err == nil && len(response.Groups[0].Members) != 1 {
		err = fmt.Errorf("group %d has no member; error code %d", i, response.Groups[0].ErrorCode)
	}
	return err
}

// grow adds items until so many in a row are refused that every coordinator partition must be full,
// and returns those that were stored.
func (k stateKind) grow(t *testing.T, p *pods) (stored []int) {
	t.Helper()
	const clients, refusals = 4, 40
	var next, refused atomic.Int64
	var mutex sync.Mutex
	together(clients, func(int) {
		for refused.Load() < refusals && !t.Failed() {
			i := int(next.Add(1))
			if i > k.most {
				t.Errorf("%d items were accepted", k.most)
			}
			err := k.add(p.Brokers[0].Bootstrap(), i)
			if errors.Is(err, kerr.CoordinatorNotAvailable) {
				refused.Add(1)
				continue
			}
			if err != nil {
				t.Errorf("item %d: %v", i, err)
			}
			refused.Store(0)
			mutex.Lock()
			stored = append(stored, i)
			mutex.Unlock()
		}
	})
	t.Logf("%d items were stored", len(stored))
	wantAlive(t, p.Brokers...)
	if len(stored) == 0 || t.Failed() {
		t.FailNow()
	}
	return stored
}

func (k stateKind) wantServed(t *testing.T, b *harness.Broker, stored []int) {
	t.Helper()
	for _, i := range stored {
		harness.Eventually(t, clientTimeout, func() error { return k.check(b.Bootstrap(), i) })
	}
}

var noRebalanceDelay = map[string]string{"group.initial.rebalance.delay.ms": "0"}

func TestStateThatHasFilledTheMemorySurvivesAFailover(t *testing.T) {
	testtier.Nightly(t)
	for name, kind := range map[string]stateKind{"offsets": offsets, "transactional ids": transactionalIDs, "members": members} {
		t.Run(name, func(t *testing.T) {
			p := startPods(t, 3, 256*mib, noRebalanceDelay)
			p.createWide(t, offsetsOfGroup)
			stored := kind.grow(t, p)
			p.wantProblem(t, "ShortOfMemory", kind.largest+" take most")
			for victim := range p.Brokers {
				p.Brokers[victim].Kill(t)
				kind.wantServed(t, p.Brokers[(victim+1)%len(p.Brokers)], stored)
				p.Brokers[victim].Resume(t)
				p.AwaitBalance(t)
				wantAlive(t, p.Brokers...)
			}
		})
	}
}

func TestSmallBrokerRefusesGrowthAndStartsAgain(t *testing.T) {
	for name, kind := range map[string]stateKind{"transactional ids": transactionalIDs, "members": members} {
		t.Run(name, func(t *testing.T) {
			p := startPods(t, 1, 128*mib, noRebalanceDelay)
			stored := kind.grow(t, p)
			p.Brokers[0].Kill(t)
			p.Brokers[0].Resume(t)
			kind.wantServed(t, p.Brokers[0], stored)
			wantAlive(t, p.Brokers...)
		})
	}
}

func TestPartitionsBeyondTheMemoryAreRefused(t *testing.T) {
	testtier.Nightly(t)
	p := startPods(t, 1, 128*mib, nil)
	var err error
	created := 0
	for ; err == nil; created++ {
		err = createTopic(p.Bootstrap(), "topic-"+strconv.Itoa(created), 100)
	}
	if !errors.Is(err, kerr.PolicyViolation) || created < 3 {
		t.Errorf("topic %d: %v", created, err)
	}
	wantAlive(t, p.Brokers...)
}
