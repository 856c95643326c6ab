package simulation

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// A share group consumes a busy topic while its leaders and its coordinator are killed and frozen,
// at least ten times in each seed. Then it consumes everything again after a reset.
// In every third seed a failover loses unsynced records.
func TestShareGroup(t *testing.T) { bubble.Play(t, 3, playShareGroup) }

const shareGroup = "workers"

// workQueue is the share group of a run.
type workQueue struct {
	*run
	random   *rand.Rand
	unsynced bool
	faults   int
	// alsoStrike returns a further node for each round of faults. It may be nil.
	alsoStrike func() int
}

// shareSettings has the highest delivery limit, because consumeAll requires that a worker processes
// every record. Releases, expired locks and lost connections can use up the default of five.
func shareSettings() []string {
	return []string{
		milliseconds("group.share.record.lock.duration.ms", shareLock), "group.share.min.record.lock.duration.ms=1000",
		"group.share.delivery.count.limit=10", "group.share.partition.max.record.locks=100", "log.retention.ms=-1",
	}
}

func playShareGroup(t *testing.T, seed uint64) {
	q := &workQueue{random: rand.New(rand.NewPCG(seed, 932)), unsynced: seed%3 == 0}
	settings := shareSettings()
	if q.unsynced {
		settings = append(settings, "log.flush.interval.messages=1000")
	}
	q.run = &run{t: t, seed: seed, cluster: New(t, seed, 3, settings...)}
	defer func() {
		if q.cluster.End(); t.Failed() {
			t.Log(q.cluster.History())
		}
	}()
	if !q.createSteady() {
		return
	}
	q.startAtEarliest()
	first := q.consumeAll(4)
	q.reset()
	second := q.consumeAll(1)
	t.Logf("seed %d: %d kills and freezes, %d deliveries, %d records confirmed",
		seed, q.faults, first.deliveries+second.deliveries, len(first.confirmed)+len(second.confirmed))
}

// consumeAll produces through some rounds of faults. Then every record must get processed.
func (q *workQueue) consumeAll(rounds int) *shareLedger {
	ledger := newShareLedger(q.run)
	defer q.startWorkers(ledger)()
	stopProducer := inBackground(q.enqueue)
	for range rounds {
		time.Sleep(2 * time.Second)
		q.cluster.Play(q.strikes(2 * time.Second))
	}
	stopProducer()
	q.repeat("wait for lag 0", q.checkNoLag)
	left := q.stored()
	if len(left) == 0 {
		q.t.Errorf("nothing was produced")
	}
	q.repeat("process every record", func(context.Context, *kgo.Client) error {
		if left = slices.DeleteFunc(left, ledger.isProcessed); len(left) > 0 {
			return fmt.Errorf("%d records were skipped, first %+v", len(left), left[0])
		}
		return nil
	})
	return ledger
}

func (q *workQueue) startWorkers(ledger *shareLedger) (stop func()) {
	seed := q.random.Uint64()
	return inBackground(func(ctx context.Context) {
		var workers sync.WaitGroup
		defer workers.Wait()
		for i := range int32(2 * partitions) {
			c := q.connect(shareGroup, rand.New(rand.NewPCG(seed, 1+uint64(i))))
			w := &shareWorker{connection: c, run: q.run, ledger: ledger, id: fmt.Sprint("worker-", i), partition: i % partitions}
			workers.Go(func() { w.work(ctx) })
		}
		q.connect(shareGroup, rand.New(rand.NewPCG(seed, 0))).subscribe(ctx, fmt.Sprint(seed))
	})
}

// enqueue keeps no account of its records, because unsynced ones may be lost. The log decides.
func (q *workQueue) enqueue(ctx context.Context) {
	client := q.client(firstProducer, kgo.DefaultProduceTopic(steady), kgo.DisableIdempotentWrite())
	defer client.Close()
	for i := int32(0); ctx.Err() == nil; i++ {
		for range 1 + i%3 {
			client.Produce(context.Background(), &kgo.Record{Partition: i % partitions}, nil)
		}
		time.Sleep(80 * time.Millisecond)
	}
	q.await("flushing the producer", func(ctx context.Context) { _ = client.Flush(ctx) }, func() {})
}

// strikes kills or freezes a leader and the coordinator. A cut between brokers delays their calls,
// makes them retry, and hides from a thawed leader that it was replaced.
func (q *workQueue) strikes(within time.Duration) (schedule Schedule) {
	leader, coordinator := q.targets()
	nodes := []int{leader, coordinator}
	if q.alsoStrike != nil {
		nodes = append(nodes, q.alsoStrike())
	}
	for _, node := range nodes {
		schedule = append(schedule, Trouble{
			Kind: []Kind{Kill, PowerOff, Freeze, Replace}[q.random.IntN(4)], Node: node,
			Begin: randomDuration(q.random, 0, within), For: randomDuration(q.random, 0, 12*time.Second),
		})
		q.faults++
	}
	other := NewTrouble(q.random, q.cluster.Size(), 8*time.Second)
	other.Begin = randomDuration(q.random, 0, within)
	if q.unsynced || q.random.IntN(2) == 0 {
		other.Kind, other.Node, other.Other = []Kind{CutPeer, CutPeers}[q.random.IntN(2)], leader, coordinator
		other.For += schedule[0].For
	}
	return append(schedule, other)
}

// targets returns the leader of some partition, and the group's coordinator.
func (q *workQueue) targets() (leader, coordinator int) {
	q.repeat("find a leader and the coordinator", func(ctx context.Context, client *kgo.Client) error {
		found, err := (&kmsg.FindCoordinatorRequest{CoordinatorKey: shareGroup}).RequestWith(ctx, client)
		if err != nil {
			return err
		}
		metadata, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new(steady)}}}).RequestWith(ctx, client)
		if err != nil {
			return err
		}
		if err := kerr.ErrorForCode(cmp.Or(found.ErrorCode, metadata.Topics[0].ErrorCode)); err != nil {
			return err
		}
		row := metadata.Topics[0].Partitions[q.random.IntN(partitions)]
		leader, coordinator = max(Controller, int(row.Leader)), int(found.NodeID)
		return kerr.ErrorForCode(row.ErrorCode)
	})
	return leader, coordinator
}

// stored reads the whole topic.
func (q *workQueue) stored() (jobs []job) {
	ends, next := q.steadyEnds(), make([]int64, partitions)
	client := q.reader(judge, steady, partitions)
	defer client.Close()
	q.await("reading the topic", func(ctx context.Context) {
		for ctx.Err() == nil && !slices.Equal(next, ends) {
			client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
				jobs, next[r.Partition] = append(jobs, job{r.Partition, r.LeaderEpoch, r.Offset}), r.Offset+1
			})
		}
	}, client.Close)
	return jobs
}

func (q *workQueue) checkNoLag(ctx context.Context, client *kgo.Client) error {
	request := &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: shareGroup}}}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	done := 0
	for _, topic := range response.Groups[0].Topics {
		for _, row := range topic.Partitions {
			if row.ErrorCode == 0 && row.Lag == 0 {
				done++
			}
		}
	}
	if done != partitions {
		return fmt.Errorf("the group has %+v", response.Groups[0])
	}
	return nil
}

func (q *workQueue) startAtEarliest() { q.configure("share.auto.offset.reset", "earliest") }

func (q *workQueue) configure(key, value string) {
	q.repeat("configure the group", func(ctx context.Context, client *kgo.Client) error {
		response, err := (&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: shareGroup,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}},
		}}}).RequestWith(ctx, client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.Resources[0].ErrorCode)
	})
}

// reset moves the group back to offset 0. Without faults, every leader still has the old state.
func (q *workQueue) reset() {
	if q.random.IntN(2) == 0 {
		schedule := q.strikes(10 * time.Millisecond)
		defer inBackground(func(context.Context) { q.cluster.Play(schedule) })()
	}
	topic := kmsg.AlterShareGroupOffsetsRequestTopic{Topic: steady}
	for partition := range int32(partitions) {
		topic.Partitions = append(topic.Partitions, kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: partition})
	}
	q.repeat("reset the group", func(ctx context.Context, _ *kgo.Client) error {
		// For this request, franz-go keeps its cached coordinator after NOT_COORDINATOR.
		client := q.client(administrator)
		defer client.Close()
		request := &kmsg.AlterShareGroupOffsetsRequest{GroupID: shareGroup, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{topic}}
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		code := response.ErrorCode
		for _, topic := range response.Topics {
			for _, row := range topic.Partitions {
				code = cmp.Or(code, row.ErrorCode)
			}
		}
		return kerr.ErrorForCode(code)
	})
}
