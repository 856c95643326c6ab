package simulation

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

var standbyCases = []struct {
	kind            Kind
	reason          assignment.Standby
	problem         declare.ProblemKind
	leaves, returns time.Duration
}{
	{ReadOnly, assignment.WriteErrors, declare.WritesFailing, 15 * time.Second, time.Minute},
	{FailWrites, assignment.WriteErrors, declare.WritesFailing, 15 * time.Second, time.Minute},
	{CrawlFiles, assignment.Slow, declare.BrokerSlow, time.Minute, 6 * time.Minute},
	{DrainBroker, assignment.Drained, "", time.Second, 10 * time.Second},
}

// Each case meets the active controller, and then another broker.
func TestStandbyLeadsNothingAndReturns(t *testing.T) {
	testtier.Nightly(t)
	bubble.Play(t, 2*uint64(len(standbyCases)), playStandby)
}

func playStandby(t *testing.T, seed uint64) {
	test := standbyCases[seed%uint64(len(standbyCases))]
	r, stop := startWide(t, seed)
	defer r.cluster.End()
	node := r.cluster.Controller()
	if seed/uint64(len(standbyCases))%2 == 1 {
		node = node%r.cluster.Size() + 1
	}
	trouble := r.cluster.fault(r.cluster.Process(node), Trouble{Kind: test.kind})
	trouble(true)
	time.Sleep(test.leaves)
	for partition, leader := range r.leaders() {
		if leader == int32(node) || leader < 0 {
			t.Errorf("%s, broker %d: after %v the leader of %v is %d", test.kind, node, test.leaves, partition, leader)
		}
	}
	time.Sleep(10 * time.Second)
	status := r.status()
	listed := slices.ContainsFunc(status.Reported, func(p declare.Problem) bool { return p.Kind == test.problem })
	if sick := test.problem != ""; status.Brokers[node-1].Standby != string(test.reason) ||
		listed != sick || status.Healthy == sick || sick && status.Controller == int32(node) {
		t.Errorf("%s, broker %d: %+v", test.kind, node, status)
	}
	trouble(false)
	stop()
	time.Sleep(test.returns)
	if status := r.status(); !status.Healthy || status.Brokers[node-1].Leads != wideWidth/r.cluster.Size() {
		t.Errorf("%s, broker %d, after its recovery: %+v", test.kind, node, status)
	}
	r.expectNoMoves(func() { time.Sleep(30 * time.Second) })
	r.judge(r.records)
}

// The new leaders do not wait for a broker that cannot release its partitions in time. They fence its
// journal, and find the acknowledged records there.
func TestSlowBrokerHasItsJournalFenced(t *testing.T) {
	bubble.Play(t, 1, func(t *testing.T, seed uint64) {
		// In rare schedules, the segments have all records at the moment of the fence.
		if !playSlowJournal(t, seed) && !playSlowJournal(t, seed+1000) {
			t.Error("no new leader has replayed the journal")
		}
	})
}

func playSlowJournal(t *testing.T, seed uint64) (replayed bool) {
	r, stop := startWide(t, seed)
	defer r.cluster.End()
	node := r.cluster.Controller()%r.cluster.Size() + 1
	r.cluster.Process(node).OnMounts(func(m *mount) fault { return m.Slow(10 * crawl) })(true)
	time.Sleep(time.Minute)
	stop()
	if b, use := r.status().Brokers[node-1], r.cluster.JournalUse(); b.Standby != string(assignment.Slow) || b.Leads > 0 {
		t.Errorf("the slow broker is %+v, with %v", b, use)
	}
	r.judge(r.records)
	return r.cluster.JournalUse().Replays > 0
}

func TestTroubleOfAllMountsMovesNothing(t *testing.T) {
	testtier.Nightly(t)
	bubble.Play(t, 4, playCommonTrouble)
}

func playCommonTrouble(t *testing.T, seed uint64) {
	kind := []Kind{ReadOnly, FailWrites, CrawlFiles, FullVolume}[seed%4]
	r, stop := startWide(t, seed)
	defer r.cluster.End()
	var faults []fault
	for _, p := range r.cluster.Processes() {
		faults = append(faults, r.cluster.fault(p, Trouble{Kind: kind, Volume: volumes[1]}))
	}
	if kind == FullVolume { // for one broker only, as with a quota
		faults = []fault{r.cluster.Process(2).Mount(volumes[1]).Fail(syscall.ENOSPC)}
	}
	r.expectNoMoves(func() {
		testcluster.During(50*time.Second, testcluster.All(faults...))
		stop()
		time.Sleep(30 * time.Second)
	})
	r.judge(r.records)
}

// Thirty applications create three topics each, so one broker gets all their first topics.
func TestSkewedLoadIsSpread(t *testing.T) {
	testtier.Nightly(t)
	bubble.Play(t, 1, playSkewedLoad)
}

func playSkewedLoad(t *testing.T, seed uint64) {
	const applications, busy = 30, 6
	r := &run{t: t, seed: seed, cluster: New(t, seed, 3, "kaas.balance.min.bytes.per.second=100000", "log.segment.bytes=1000000")}
	defer r.cluster.End()
	time.Sleep(10 * time.Second)
	var producers []*run
	for i := range applications {
		for _, topic := range []string{"events", "retry", "dlq"} {
			r.create(fmt.Sprint(topic, "-", i), 1)
		}
		if i < busy {
			producers = append(producers, &run{t: t, seed: seed, cluster: r.cluster, records: newLedger(t, fmt.Sprint("events-", i), 1)})
		}
	}
	busiest := func() int {
		count, leaders := map[int32]int{}, r.leaders()
		for _, p := range producers {
			count[leaders[partitionName{p.records.topic, 0}]]++
		}
		return slices.Max(slices.Collect(maps.Values(count)))
	}
	for _, p := range producers {
		defer p.judge(p.records)
		defer p.startProducer()()
	}
	if got := busiest(); got != busy {
		t.Errorf("the load is not skewed: the busiest broker starts with %d busy partitions", got)
	}
	moved := r.movesDuring(func() { time.Sleep(4 * time.Minute) })
	if got := busiest(); got != busy/r.cluster.Size() || len(moved) > busy {
		t.Errorf("the busiest broker has %d busy partitions, after moves from %v", got, moved)
	}
	r.expectNoMoves(func() { time.Sleep(90 * time.Second) })
	controller := r.cluster.Controller()
	for partition, from := range r.movesDuring(func() {
		r.cluster.Process(controller).Kill()
		time.Sleep(30 * time.Second)
	}) {
		if from != int32(controller) {
			t.Errorf("the failover of broker %d has moved %v from broker %d", controller, partition, from)
		}
	}
}

const wideWidth = 18

// startWide starts three brokers, and a producer for a topic with partitions on all of them.
func startWide(t *testing.T, seed uint64) (r *run, stop func()) {
	r = &run{t: t, seed: seed, cluster: New(t, seed, 3), records: newLedger(t, "wide", wideWidth)}
	time.Sleep(10 * time.Second)
	r.create(r.records.topic, wideWidth)
	time.Sleep(30*time.Second + r.cluster.Chance(5*time.Second)) // all samples of the probes are fast
	stop = r.startProducer()
	time.Sleep(time.Second)
	return r, stop
}

func (r *run) create(topic string, partitions int32) {
	client := r.client(judge)
	defer client.Close()
	if response, err := createTopic(context.Background(), client, topic, partitions); err != nil || response.ErrorCode != 0 {
		r.t.Errorf("create topic %s: %+v, %v", topic, response, err)
	}
}

func (r *run) startProducer() (stop func()) {
	return inBackground(func(ctx context.Context) {
		client := r.client(firstProducer, kgo.DefaultProduceTopic(r.records.topic))
		defer client.Close()
		r.produceToAll(ctx, client)
	})
}

func (r *run) status() admin.Status {
	client := r.client(judge)
	defer client.Close()
	status, err := admin.New(client, waitTimeout).Status(context.Background())
	if err != nil {
		r.t.Errorf("kaas status: %v", err)
	}
	return status
}

func (r *run) leaders() map[partitionName]int32 {
	client := r.client(judge)
	defer client.Close()
	response, err := kmsg.NewPtrMetadataRequest().RequestWith(context.Background(), client)
	if err != nil {
		r.t.Errorf("metadata: %v", err)
		return nil
	}
	leaders := map[partitionName]int32{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			leaders[partitionName{*t.Topic, p.Partition}] = p.Leader
		}
	}
	return leaders
}

// movesDuring returns the first leaders of the partitions that another broker has led meanwhile.
func (r *run) movesDuring(step func()) map[partitionName]int32 {
	before, moved := r.leaders(), map[partitionName]int32{}
	stop := inBackground(func(ctx context.Context) {
		for ctx.Err() == nil {
			time.Sleep(2 * time.Second)
			for partition, leader := range r.leaders() {
				if leader >= 0 && leader != before[partition] {
					moved[partition] = before[partition]
				}
			}
		}
	})
	step()
	stop()
	return moved
}

func (r *run) expectNoMoves(step func()) {
	if moved := r.movesDuring(step); len(moved) > 0 {
		r.t.Errorf("partitions have moved from these brokers: %v", moved)
	}
}
