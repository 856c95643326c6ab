package simulation

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A broker that was frozen while it took partitions over must not take them from their current
// leader when it wakes up.
func TestFrozenNewLeaderLeavesItsSuccessorAlone(t *testing.T) { bubble.Play(t, 1, playFrozenNewLeader) }

// widePartitions gives each of two survivors some partitions of a dead broker.
const widePartitions = 18

// Each attempt has a new cluster, because a broker that keeps failing gets no partitions back.
func playFrozenNewLeader(t *testing.T, seed uint64) {
	for call := int32(1); call <= 32; call *= 2 {
		freezeNewLeader(t, seed, call)
	}
}

// freezeNewLeader freezes it before that file call of its takeovers.
func freezeNewLeader(t *testing.T, seed uint64, call int32) {
	r := &run{t: t, seed: seed, cluster: New(t, seed, 3)}
	defer r.cluster.End()
	client := r.client(judge)
	_, err := createTopic(t.Context(), client, steady, widePartitions)
	if client.Close(); err != nil {
		t.Fatal(err)
	}
	time.Sleep(20 * time.Second) // until each broker leads its share
	leader := r.cluster.who(Controller)
	dead, newLeader := r.cluster.Process(1+leader.Node%3), r.cluster.Process(1+(leader.Node+1)%3)
	var calls atomic.Int32
	r.cluster.Inject(newLeader.OnMounts(func(m *mount) fault {
		return m.Intercept(func(op vfs.Op) error {
			if !op.After && strings.Contains(op.Path, steady) && calls.Add(1) == call {
				newLeader.Freeze(true)
			}
			return nil
		})
	}))
	dead.Kill()
	time.Sleep(15 * time.Second)
	if calls.Load() < call {
		t.Fatalf("%s was not frozen: it has made %d of %d calls", newLeader.Name, calls.Load(), call)
	}
	before := r.epochs(leader)
	newLeader.Freeze(false)
	time.Sleep(2 * time.Second)
	for partition, epoch := range r.epochs(leader) {
		if epoch != before[partition] {
			t.Errorf("call %d: partition %d went from epoch %d to %d when %s woke up", call, partition, before[partition], epoch, newLeader.Name)
		}
	}
}

// epochs are the epochs of the steady topic's partitions as one broker shows them.
func (r *run) epochs(of *process) []int32 {
	client := r.client(judge, kgo.SeedBrokers(of.Address()))
	defer client.Close()
	name := steady
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
	response, err := client.SeedBrokers()[0].Request(context.Background(), request)
	if err != nil {
		r.t.Errorf("ask %s for its metadata: %v", of.Name, err)
		return nil
	}
	epochs := make([]int32, widePartitions)
	for _, p := range response.(*kmsg.MetadataResponse).Topics[0].Partitions {
		epochs[p.Partition] = p.LeaderEpoch
	}
	return epochs
}
