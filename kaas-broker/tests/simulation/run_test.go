package simulation

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

const (
	steady     = "steady"
	partitions = 4
)

// The machines that clients run on.
const (
	firstProducer = 1 + iota
	secondProducer
	observer
	firstCommitter
	secondCommitter
	administrator
	keeper // of users
	judge
	groupMembers
)

// run is clients of a cluster that meets trouble.
type run struct {
	t       Verdict
	seed    uint64
	cluster *Cluster
	records *topicLedger
	counts  counts

	steadyID [16]byte
}

// counts are the results that clients saw.
type counts struct {
	records, commits, topics, passwords, moved int
	groups                                     groupCounts
}

func (c counts) String() string {
	return fmt.Sprintf("%d records, %d committed offsets, %d topics and %d passwords, %d partitions that have moved, %v",
		c.records, c.commits, c.topics, c.passwords, c.moved, c.groups)
}

// hasSeparateClusterDir is true for two of five seeds.
func hasSeparateClusterDir(seed uint64) bool { return seed%5 < 2 }

// onClusterDir turns half of the troubles of the data directory's volume to that of the cluster
// directory.
func onClusterDir(s Schedule) {
	for i, t := range s {
		if t.Volume == testcluster.Data && t.Kind != MoveSome && t.Kind != DrainVolume && t.For%2 == 0 {
			s[i].Volume = testcluster.ClusterDir
		}
	}
}

func play(t Verdict, seed uint64, brokers int, schedule Schedule) *run {
	var settings []string
	if slices.ContainsFunc(schedule, func(t Trouble) bool { return t.Kind.isLimit() }) {
		settings = append(settings, "kaas.storage.reserve.bytes=131072")
	}
	cluster := startCluster(t, testcluster.Options{Seed: seed, Brokers: brokers, Settings: settings, SeparateClusterDir: hasSeparateClusterDir(seed)})
	r := &run{t: t, seed: seed, cluster: cluster, records: newLedger(t, steady, partitions)}
	defer r.cluster.End()
	if !r.createSteady() {
		return r
	}
	working, endWork := context.WithCancel(context.Background())
	observing, endObserving := context.WithCancel(context.Background())
	var work, watching sync.WaitGroup
	for _, machine := range []int{firstProducer, secondProducer} {
		work.Go(func() { r.produce(working, machine) })
	}
	committers := []*committer{newCommitter(r, firstCommitter), newCommitter(r, secondCommitter)}
	for _, c := range committers {
		work.Go(func() { c.commit(working) })
	}
	topics := newTopics(r)
	work.Go(func() { topics.change(working) })
	users := newUsers(r)
	work.Go(func() { users.change(working) })
	leaver := newLeaver(r)
	work.Go(func() { leaver.change(working) })
	epochs := newEpochWatcher(r)
	work.Go(func() { epochs.watch(working) })
	if hasSeekers(seed) {
		watching.Go(func() { r.seek(working) })
	}
	groups := startGroups(r, append(changingGroups(working, r), newFixedGroup(r))...)
	work.Go(groups.configure)
	watching.Go(func() { r.observe(observing) })
	watching.Go(func() { // only a read finds damage below the recovery point
		select {
		case <-r.cluster.operator.damaged:
			r.observe(observing)
		case <-observing.Done():
		}
	})

	r.cluster.Play(schedule)
	r.cluster.Notef("quiet")
	endWork()
	work.Wait()
	r.await("the moves of partitions", func(ctx context.Context) { r.counts.moved = r.cluster.AwaitMoves(ctx) }, func() {})
	r.judge(r.records)
	endObserving()
	watching.Wait()
	for _, c := range committers {
		c.judge()
		r.counts.commits += c.commits
	}
	topics.judge()
	users.judge()
	leaver.judge()
	epochs.judge()
	r.counts.groups = groups.judge()
	r.counts.records, r.counts.topics, r.counts.passwords = r.records.Acks(), topics.made, users.changes
	r.cluster.ExpectNoProblems()
	r.cluster.Notef("judged")
	return r
}

func (r *run) createSteady() bool {
	client := r.client(judge)
	defer client.Close()
	response, err := createTopic(context.Background(), client, steady, partitions)
	if err == nil {
		r.steadyID, err = response.TopicID, kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		r.t.Errorf("create topic %s: %v", steady, err)
	}
	return err == nil
}

// ends are the ends of all partitions of a topic.
func ends(ctx context.Context, client *kgo.Client, topic string, partitions int32) []int64 {
	ends := make([]int64, partitions)
	for partition := range ends {
		ends[partition] = -1
	}
	for ctx.Err() == nil {
		response, err := latestOffsets(topic, partitions).RequestWith(ctx, client)
		complete := err == nil
		if complete {
			for _, p := range response.Topics[0].Partitions {
				ends[p.Partition] = p.Offset
				complete = complete && p.ErrorCode == 0
			}
		}
		if complete {
			return ends
		}
		time.Sleep(100 * time.Millisecond)
	}
	return ends
}

func latestOffsets(topic string, partitions int32) *kmsg.ListOffsetsRequest {
	request := kmsg.NewPtrListOffsetsRequest()
	request.ReplicaID = -1
	row := kmsg.NewListOffsetsRequestTopic()
	row.Topic = topic
	for partition := range partitions {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = partition, -1
		row.Partitions = append(row.Partitions, p)
	}
	request.Topics = append(request.Topics, row)
	return request
}
