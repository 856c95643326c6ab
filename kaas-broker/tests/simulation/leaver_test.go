package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
)

// leaving is the machine of clients that do not wait for their answers.
const leaving = 98

// sendAndLeave sends a request to a broker and closes the connection a moment later.
func (c *Cluster) sendAndLeave(node int, request kmsg.Request, after time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	conn, err := c.Client(leaving)(ctx, "tcp", c.Bootstrap()[node-1])
	if err != nil {
		return err
	}
	err = rawconn.New(conn, "leaver").Send(request)
	time.Sleep(after)
	return errors.Join(err, conn.Close())
}

func createRequest(name string) *kmsg.CreateTopicsRequest {
	row := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: 1}
	return &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 15_000, Topics: []kmsg.CreateTopicsRequestTopic{row}}
}

func deleteRequest(name string) *kmsg.DeleteTopicsRequest {
	return &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 15_000, TopicNames: []string{name}}
}

// leaver creates and deletes topics in a troubled cluster, and never waits for the outcome.
type leaver struct {
	run    *run
	random *rand.Rand
}

var leaverTopics = [...]string{"left-a", "left-b"}

func newLeaver(r *run) *leaver {
	return &leaver{run: r, random: rand.New(rand.NewPCG(r.seed, 100+leaving))}
}

func (l *leaver) change(ctx context.Context) {
	for ctx.Err() == nil {
		time.Sleep(time.Duration(1+l.random.IntN(3000)) * time.Millisecond)
		name := leaverTopics[l.random.IntN(len(leaverTopics))]
		request := [...]kmsg.Request{createRequest(name), deleteRequest(name)}[l.random.IntN(2)]
		err := l.run.cluster.sendAndLeave(1+l.random.IntN(l.run.cluster.Size()), request, time.Duration(l.random.IntN(10_000))*time.Microsecond)
		l.run.cluster.Notef("a client left its %s of %s: %v", kmsg.NameForKey(request.Key()), name, err)
	}
}

// judge wants each name to be usable: its topic is served, or can be created.
func (l *leaver) judge() {
	client := l.run.client(judge)
	defer client.Close()
	for _, name := range leaverTopics {
		l.run.await(fmt.Sprintf("topic %s exists or can be created", name), func(ctx context.Context) {
			for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
				row, err := createTopic(ctx, client, name, 1)
				if err == nil && (row.ErrorCode == 0 || row.ErrorCode == kerr.TopicAlreadyExists.Code && len(describe(ctx, client, name)) > 0) {
					return
				}
			}
		}, func() {})
	}
}

// describe returns the partitions of a topic, none if it is unknown.
func describe(ctx context.Context, broker kmsg.Requestor, name string) []kmsg.MetadataResponseTopicPartition {
	response, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}}).RequestWith(ctx, broker)
	if err != nil {
		return nil
	}
	return response.Topics[0].Partitions
}
