package simulation

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// Each seeker has one request in flight, so several are needed to reach a frozen broker after its
	// successor has acknowledged records.
	seekersPerBroker = 8
	longestSeekPause = 10 * time.Second
	// seekTimeout outlasts the longest freeze.
	seekTimeout = 12 * time.Second
)

func TestWokenLeaderResetsNoConsumer(t *testing.T) { bubble.Play(t, 1, playWokenLeader) }

func playWokenLeader(t *testing.T, seed uint64) {
	const brokers, freeze, period = 3, 10 * time.Second, 15 * time.Second
	var schedule Schedule
	for i := range brokers {
		schedule = append(schedule, Trouble{Begin: time.Second + time.Duration(i)*period, For: freeze, Kind: Freeze, Node: i + 1})
	}
	r := play(t, seed, brokers, schedule)
	if t.Failed() {
		t.Log(r.cluster.History())
	}
}

// hasSeekers is true for half of the seeds. A seeker makes a replaced leader check its claim, which
// could hide that another request does not.
func hasSeekers(seed uint64) bool { return seed%4 < 2 }

// seek runs consumers with outdated metadata until the context ends.
func (r *run) seek(ctx context.Context) {
	var seekers sync.WaitGroup
	for i := range seekersPerBroker * r.cluster.Size() {
		s := seeker{r.connect("", rand.New(rand.NewPCG(r.seed, 10_000+uint64(i)))), r}
		seekers.Go(func() { s.visit(ctx, s.bootstrap[i%len(s.bootstrap)]) })
	}
	seekers.Wait()
}

// seeker takes one broker for the leader of all partitions. Like a consumer after a seek, it knows
// acknowledged offsets, but no leader epoch.
type seeker struct {
	*connection
	run *run
}

// visit connects before each pause, because a frozen broker accepts no connection.
func (s seeker) visit(ctx context.Context, address string) {
	defer s.close()
	for {
		connected := s.conn != nil || s.dialTo(address)
		if retry.Sleep(ctx, randomDuration(s.random, 0, longestSeekPause)) != nil {
			return
		}
		if !connected {
			continue
		}
		if ends := s.run.records.acknowledgedEnds(); s.random.IntN(2) == 0 {
			s.fetch(address, ends)
		} else {
			s.listOffsets(address, ends)
		}
	}
}

func (s seeker) fetch(address string, ends []int64) {
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.SessionEpoch, request.MaxBytes = 12, -1, 1<<20
	request.Topics = []kmsg.FetchRequestTopic{{Topic: steady}}
	for partition, end := range ends {
		wanted := kmsg.NewFetchRequestTopicPartition()
		wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = int32(partition), max(end-1, 0), 1<<20
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, wanted)
	}
	response, err := exchange[*kmsg.FetchResponse](s.connection, request, seekTimeout)
	if err != nil {
		return
	}
	for _, row := range response.Topics[0].Partitions {
		if row.ErrorCode == kerr.OffsetOutOfRange.Code {
			s.run.t.Errorf("%s %s resets a consumer of %s-%d: offset %d was acknowledged before the Fetch, and the high watermark is %d",
				s.run.cluster.Now(), address, steady, row.Partition, ends[row.Partition]-1, row.HighWatermark)
		}
	}
}

func (s seeker) listOffsets(address string, ends []int64) {
	request := latestOffsets(steady, int32(len(ends)))
	request.Version = 7
	response, err := exchange[*kmsg.ListOffsetsResponse](s.connection, request, seekTimeout)
	if err != nil {
		return
	}
	for _, row := range response.Topics[0].Partitions {
		if row.ErrorCode == 0 && row.Offset < ends[row.Partition] {
			s.run.t.Errorf("%s %s says that %s-%d ends at %d, but offset %d was acknowledged before the ListOffsets",
				s.run.cluster.Now(), address, steady, row.Partition, row.Offset, ends[row.Partition]-1)
		}
	}
}
