package simulation

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// A commit marker from a replaced transaction coordinator must not commit the offsets of the
// producer's next transaction.
func TestLateMarkerCommitsNoOffsets(t *testing.T) { bubble.Play(t, 2, playLateMarker) }

func playLateMarker(t *testing.T, seed uint64) {
	r := &run{t: t, seed: seed, cluster: New(t, seed, 3)}
	defer r.cluster.End()
	if !r.createSteady() {
		return
	}
	time.Sleep(10 * time.Second) // lets all brokers take their coordinator partitions
	// With the active controller on the third node, the cut below moves nothing.
	old := r.cluster.Process(1 + r.cluster.who(Controller).Node%3)
	groups := r.cluster.Process(1 + old.Node%3)
	p := &offsetProducer{t: t, run: r, bootstrap: groups}
	p.transactionalID, p.group = p.keyOn(old, transactionKey), p.keyOn(groups, groupKey)
	p.init()
	p.stage(1)
	p.end(true) // opens the connection on which the late marker waits
	p.stage(2)

	// A commit first asks the group's broker about damage, so the cut begins while the decision is stored.
	const fileCall = 200 * time.Millisecond
	speedUp := r.cluster.Inject(old.Mount(testcluster.ClusterDir).Delay(fileCall))
	cut := r.cluster.isolate(old, Trouble{Kind: CutPeer, Other: groups.Node})
	time.AfterFunc(fileCall/2, func() { cut(true) })
	p.end(true)
	speedUp()
	old.Freeze(true)
	for p.coordinator(p.transactionalID, transactionKey) == old {
		time.Sleep(50 * time.Millisecond)
	}
	p.stage(3)
	cut(false)
	old.Freeze(false)
	time.Sleep(5 * time.Second)
	p.end(false)

	if got := p.committed(); got != 2 {
		t.Errorf("the committed offset is %d, want 2: offset 3 was aborted", got)
	}
}

// The key types of FindCoordinator.
const groupKey, transactionKey = 0, 1

// offsetProducer runs transactions that hold only a consumer offset.
type offsetProducer struct {
	t                      *testing.T
	run                    *run
	bootstrap              *process
	transactionalID, group string
	id                     int64
	epoch                  int16
}

// send repeats a request until it succeeds. Each attempt has its own client, so none waits for a
// frozen broker.
func (p *offsetProducer) send(to func() *process, request kmsg.Request, code func(kmsg.Response) int16) kmsg.Response {
	for attempt := 0; ; attempt++ {
		client := p.run.client(judge, kgo.SeedBrokers(to().Address()), kgo.RequestRetries(0))
		response, err := client.SeedBrokers()[0].Request(p.t.Context(), request)
		client.Close()
		if err == nil {
			err = kerr.ErrorForCode(code(response))
		}
		if err == nil {
			return response
		}
		if attempt == 200 {
			p.t.Fatalf("%s: %v", kmsg.NameForKey(request.Key()), err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func (p *offsetProducer) coordinator(key string, kind int8) *process {
	request := &kmsg.FindCoordinatorRequest{CoordinatorType: kind, CoordinatorKeys: []string{key}}
	var found kmsg.FindCoordinatorResponseCoordinator
	p.send(func() *process { return p.bootstrap }, request, func(r kmsg.Response) int16 {
		found = r.(*kmsg.FindCoordinatorResponse).Coordinators[0]
		return found.ErrorCode
	})
	return p.run.cluster.Process(int(found.NodeID))
}

func (p *offsetProducer) groupCoordinator() *process { return p.coordinator(p.group, groupKey) }

func (p *offsetProducer) transactionCoordinator() *process {
	return p.coordinator(p.transactionalID, transactionKey)
}

// keyOn returns a group or transactional id that the broker coordinates.
func (p *offsetProducer) keyOn(broker *process, kind int8) string {
	for i := range 100 {
		if key := fmt.Sprint("key-", i); p.coordinator(key, kind) == broker {
			return key
		}
	}
	p.t.Fatalf("%s coordinates nothing", broker.Name)
	return ""
}

func (p *offsetProducer) init() {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = &p.transactionalID, 60_000
	response := p.send(p.transactionCoordinator, request, func(r kmsg.Response) int16 {
		return r.(*kmsg.InitProducerIDResponse).ErrorCode
	}).(*kmsg.InitProducerIDResponse)
	p.id, p.epoch = response.ProducerID, response.ProducerEpoch
}

// stage opens a transaction with an offset, in the second transaction protocol.
func (p *offsetProducer) stage(offset int64) {
	request := kmsg.NewPtrTxnOffsetCommitRequest()
	request.TransactionalID, request.Group = p.transactionalID, p.group
	request.ProducerID, request.ProducerEpoch = p.id, p.epoch
	request.Topics = []kmsg.TxnOffsetCommitRequestTopic{{
		Topic: steady, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}},
	}}
	p.send(p.groupCoordinator, request, func(r kmsg.Response) int16 {
		return r.(*kmsg.TxnOffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
	})
}

func (p *offsetProducer) end(commit bool) {
	request := &kmsg.EndTxnRequest{TransactionalID: p.transactionalID, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: commit}
	p.epoch = p.send(p.transactionCoordinator, request, func(r kmsg.Response) int16 {
		return r.(*kmsg.EndTxnResponse).ErrorCode
	}).(*kmsg.EndTxnResponse).ProducerEpoch
}

func (p *offsetProducer) committed() int64 {
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group = p.group
	request := &kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{group}, RequireStable: true}
	var found kmsg.OffsetFetchResponseGroupTopicPartition
	p.send(p.groupCoordinator, request, func(r kmsg.Response) int16 {
		answer := r.(*kmsg.OffsetFetchResponse).Groups[0]
		if len(answer.Topics) == 0 {
			return answer.ErrorCode
		}
		found = answer.Topics[0].Partitions[0]
		return found.ErrorCode
	})
	return found.Offset
}
