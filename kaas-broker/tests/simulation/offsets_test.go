package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// committer commits rising offsets of a group, and looks at what is committed.
type committer struct {
	run     *run
	machine int
	client  *kgo.Client
	groups  int
	// confirmed is what the coordinator has acknowledged or shown, tried the last attempt. An
	// offset is between them.
	confirmed, tried int64
	commits          int
}

func newCommitter(r *run, machine int) *committer {
	return &committer{run: r, machine: machine, client: r.client(machine, kgo.RequestRetries(0))}
}

func (c *committer) group() string { return fmt.Sprintf("group-%d-%d", c.machine, c.groups) }

// nextGroup leaves a group whose last commit may still be on its way: it could arrive behind later
// ones.
func (c *committer) nextGroup() {
	c.groups++
	c.confirmed, c.tried = -1, -1
}

func (c *committer) commit(ctx context.Context) {
	random := rand.New(rand.NewPCG(c.run.seed, 100+uint64(c.machine)))
	c.nextGroup()
	for ctx.Err() == nil {
		time.Sleep(time.Duration(1+random.IntN(300)) * time.Millisecond)
		if random.IntN(3) == 0 {
			c.look()
			continue
		}
		c.tried++
		code, err := c.send()
		switch {
		case err != nil:
			c.nextGroup()
		case code == 0:
			c.confirmed = c.tried
			c.commits++
		case !kerr.IsRetriable(kerr.ErrorForCode(code)):
			c.run.t.Errorf("%s: offset %d was refused: %v", c.group(), c.tried, kerr.ErrorForCode(code))
		}
	}
}

func (c *committer) send() (code int16, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	return c.run.commitOffset(ctx, c.client, c.group(), c.tried)
}

func (r *run) commitOffset(ctx context.Context, client *kgo.Client, group string, offset int64) (code int16, err error) {
	partition := kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Offset = offset
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic, topic.TopicID, topic.Partitions = steady, r.steadyID, append(topic.Partitions, partition)
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Generation, request.Topics = group, -1, append(request.Topics, topic)
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return 0, err
	}
	return response.Topics[0].Partitions[0].ErrorCode, nil
}

// look compares what is committed with what is known, and reports whether the coordinator answered.
func (c *committer) look() bool {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	topic := kmsg.NewOffsetFetchRequestGroupTopic()
	topic.Topic, topic.TopicID, topic.Partitions = steady, c.run.steadyID, []int32{0}
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group, group.Topics = c.group(), append(group.Topics, topic)
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Groups = append(request.Groups, group)
	response, err := request.RequestWith(ctx, c.client)
	if err != nil || response.Groups[0].ErrorCode != 0 || response.Groups[0].Topics[0].Partitions[0].ErrorCode != 0 {
		return false
	}
	offset := response.Groups[0].Topics[0].Partitions[0].Offset
	if offset < c.confirmed || offset > c.tried {
		c.run.t.Errorf("%s: its offset is %d; %d was committed before, and %d tried last", c.group(), offset, c.confirmed, c.tried)
	}
	c.confirmed = max(c.confirmed, offset)
	return true
}

func (c *committer) judge() {
	defer c.client.Close()
	c.run.await("looking at the offset of "+c.group(), func(ctx context.Context) {
		for ctx.Err() == nil && !c.look() {
			time.Sleep(100 * time.Millisecond)
		}
	}, func() {})
}
