package simulation

import (
	"context"
	"fmt"
	"hash/fnv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// mover is the machine from which partitions are sent to other volumes.
const mover = 99

// moveTimeout is how long the mover waits for an answer.
const moveTimeout = 10 * time.Second

// relocate moves partitions: some to the trouble's volume, or all on that volume to others. Brokers
// may refuse, and the result of an unanswered request does not matter: the judge only requires
// every partition to reach the volume that the controller has recorded.
func (c *Cluster) relocate(t Trouble) {
	a, err := c.Assignment()
	if err != nil {
		c.Notef("nothing moves: %v", err)
		return
	}
	request := kmsg.NewPtrAlterReplicaLogDirsRequest()
	for _, topic := range a.Topics() {
		for i := range topic.Partitions {
			to, chance := t.Volume, c.choice(topic.Name, i)
			switch home := topic.Partitions[i].Location().Volume; {
			case topic.State != assignment.Live, t.Kind == MoveSome && chance%2 == 0:
				continue
			case t.Kind == DrainVolume && home != t.Volume:
				continue
			case t.Kind == DrainVolume:
				to = another(home, chance)
			}
			dir, row := kmsg.NewAlterReplicaLogDirsRequestDir(), kmsg.NewAlterReplicaLogDirsRequestDirTopic()
			row.Topic, row.Partitions = topic.Name, []int32{int32(i)}
			dir.Dir, dir.Topics = c.Volume(to).Path, append(dir.Topics, row)
			request.Dirs = append(request.Dirs, dir)
		}
	}
	if len(request.Dirs) > 0 {
		c.ask(request)
	}
}

// another is a volume that is not the given one.
func another(volume string, chance uint64) string {
	var others []string
	for _, v := range volumes {
		if v != volume {
			others = append(others, v)
		}
	}
	return others[chance%uint64(len(others))]
}

// choice is a number that follows from the seed, the moment and the partition.
func (c *Cluster) choice(topic string, partition int) uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, c.seed, c.Elapsed(), topic, partition)
	return h.Sum64() >> 8
}

func (c *Cluster) ask(request *kmsg.AlterReplicaLogDirsRequest) {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.Dialer(c.Client(mover)), kgo.MetadataMinAge(50*time.Millisecond))
	if err != nil {
		c.Notef("no client for moves: %v", err)
		return
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), moveTimeout)
	defer cancel()
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		c.Notef("moves without an answer: %v", err)
	}
	if response == nil {
		return
	}
	for _, topic := range response.Topics {
		for _, row := range topic.Partitions {
			c.Notef("move %s-%d: %v", topic.Topic, row.Partition, kerr.ErrorForCode(row.ErrorCode))
		}
	}
}

// AwaitMoves waits until all partitions are on their target volumes, and returns how many have
// moved. It fails the test if ctx ends first.
func (c *Cluster) AwaitMoves(ctx context.Context) (moved int) {
	for {
		moved, late, err := c.moves()
		if err == nil && len(late) == 0 {
			return moved
		}
		if ctx.Err() != nil {
			c.t.Errorf("partitions have not arrived where they shall lie: %v, %v", late, err)
			return moved
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// moves counts the partitions that have moved, and lists those that are still to do so.
func (c *Cluster) moves() (moved int, late []string, err error) {
	a, err := c.Assignment()
	if err != nil {
		return 0, nil, err
	}
	for _, topic := range a.Topics() {
		if topic.State != assignment.Live {
			continue
		}
		for i := range topic.Partitions {
			p := &topic.Partitions[i]
			if p.Copy > 0 {
				moved++
			}
			if p.Target != "" {
				late = append(late, fmt.Sprintf("%s-%d from %s to %s", topic.Name, i, p.Location().Volume, p.Target))
			}
		}
	}
	return moved, late, nil
}
