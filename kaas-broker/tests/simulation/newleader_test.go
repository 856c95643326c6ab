package simulation

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// A broker that was frozen while it took partitions over must not take them from their current
// leader when it wakes up.
func TestFrozenNewLeaderLeavesItsSuccessorAlone(t *testing.T) { bubble.Play(t, 1, playFrozenNewLeader) }

func playFrozenNewLeader(t *testing.T, seed uint64) {
	r := &run{t: t, seed: seed, cluster: New(t, seed, 3)}
	defer r.cluster.End()
	if !r.createSteady() {
		return
	}
	for attempt := range 24 {
		time.Sleep(20 * time.Second) // until each broker leads its share
		leader := r.cluster.who(Controller)
		dead, newLeader := r.cluster.Process(1+leader.Node%3), r.cluster.Process(1+(leader.Node+1)%3)
		dead.Kill()
		time.Sleep(time.Duration(6+attempt) * 500 * time.Microsecond)
		newLeader.Freeze(true)
		time.Sleep(10 * time.Second)
		before := r.epochs(leader)
		newLeader.Freeze(false)
		time.Sleep(2 * time.Second)
		for partition, epoch := range r.epochs(leader) {
			if epoch != before[partition] {
				t.Errorf("attempt %d: partition %d went from epoch %d to %d when %s woke up", attempt, partition, before[partition], epoch, newLeader.Name)
			}
		}
		r.cluster.Revive()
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
	epochs := make([]int32, partitions)
	for _, p := range response.(*kmsg.MetadataResponse).Topics[0].Partitions {
		epochs[p.Partition] = p.LeaderEpoch
	}
	return epochs
}
