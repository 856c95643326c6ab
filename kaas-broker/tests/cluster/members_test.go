package cluster

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

type library string

const (
	java       library = "java"
	librdkafka library = "librdkafka"
	franz      library = "franz-go"
)

func libraries() []library { return []library{java, librdkafka, franz} }

// member is one consumer. Its name is its client ID, and its instance ID if it is static.
type member struct {
	name    string
	library library
	classic bool
	static  bool

	// leave asks it to close; the history says when it has.
	leave func()
	// process is nil for franz-go. All Java members of a group share one.
	process *harness.Process
}

// properties are the settings that Java and librdkafka spell alike.
func (g *mixedGroup) properties(m *member) []string {
	properties := []string{"group.protocol=consumer"}
	if m.classic {
		properties = []string{"group.protocol=classic", "session.timeout.ms=" + milliseconds(memberSession), "heartbeat.interval.ms=" + milliseconds(classicHeartbeat)}
	}
	if m.static {
		properties = append(properties, "group.instance.id="+m.name)
	}
	return append(properties, "bootstrap.servers="+g.faultRun.cluster.Bootstrap(), "group.id="+g.name, "reconnect.backoff.max.ms=200")
}

func (g *mixedGroup) startJava(m *member) {
	t := g.faultRun.t
	if g.java == nil || g.java.Left() {
		command := harness.Java(t, harness.Java43, "Members", "topic="+g.subscription, "request.timeout.ms=3000", "fetch.max.wait.ms=200")
		command.Output = g.history.pipe
		g.java = harness.Launch(t, command, nil)
	}
	m.process = g.java
	m.process.Say(t, append([]string{"start", m.name}, g.properties(m)...)...)
	m.leave = func() { m.process.Say(t, "stop", m.name) }
}

func (g *mixedGroup) startLibrdkafka(m *member) {
	t := g.faultRun.t
	script := filepath.Join(harness.Root(t), "kaas-broker", "tests", "clients", "python", "confluent_member.py")
	m.process = harness.Launch(t, harness.Command{
		Program: harness.Suite(t, "python/bin/python"), Output: g.history.pipe,
		Arguments: append([]string{script, m.name, "topic=" + g.subscription, "socket.timeout.ms=3000", "fetch.wait.max.ms=200"}, g.properties(m)...),
	}, nil)
	m.leave = func() { m.process.Finish(t, waitTimeout) }
}

func (g *mixedGroup) startFranz(m *member) {
	callback := func(kind string) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, topics map[string][]int32) {
			for topic, numbers := range topics {
				for _, partition := range numbers {
					g.history.write(kind, m.name, partition, topic)
				}
			}
		}
	}
	settings := []kgo.Opt{
		kgo.ClientID(m.name), kgo.ConsumerGroup(g.name), kgo.ConsumeTopics(g.subscription), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(), kgo.SessionTimeout(memberSession), kgo.HeartbeatInterval(classicHeartbeat),
		kgo.OnPartitionsAssigned(callback("assigned")), kgo.OnPartitionsRevoked(callback("revoked")), kgo.OnPartitionsLost(callback("lost")),
	}
	if m.classic {
		settings = append(settings, kgo.Balancers(kgo.RangeBalancer())) // the first choice of the other two
	} else {
		settings = append(settings, kgo.ServerSideBalancer())
	}
	if m.static {
		settings = append(settings, kgo.InstanceID(m.name))
	}
	if g.isRegex() {
		settings = append(settings, kgo.ConsumeRegex())
	}
	client := connect(g.faultRun.t, g.faultRun.cluster.Bootstrap(), settings...)
	ctx, cancel := context.WithCancel(g.faultRun.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			g.consumeWithFranz(m.name, client, client.PollRecords(ctx, 200))
			client.AllowRebalance()
		}
		id, _ := client.GroupMetadata()
		client.Close()
		if m.static && g.faultRun.t.Context().Err() == nil {
			g.releaseInstance(id, m.name)
		}
		g.history.write("closed", m.name)
	})
	g.faultRun.t.Cleanup(running.Wait)
	m.leave = cancel
}

// releaseInstance sends the last heartbeat of a static member. The one of franz-go 1.22.3 lacks the
// instance ID, so Kafka and kaas refuse it, and a successor would wait for the session timeout.
func (g *mixedGroup) releaseInstance(memberID, instanceID string) {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Group, request.MemberID, request.InstanceID, request.MemberEpoch = g.name, memberID, &instanceID, -2
	response, err := request.RequestWith(g.faultRun.t.Context(), connect(g.faultRun.t, g.faultRun.cluster.Bootstrap()))
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		g.faultRun.t.Errorf("release the instance ID %s: %v", instanceID, err)
	}
}

// consumeWithFranz reports the records of one poll and commits them.
func (g *mixedGroup) consumeWithFranz(name string, client *kgo.Client, fetches kgo.Fetches) {
	offsets := map[string]map[int32]kgo.EpochOffset{}
	fetches.EachRecord(func(r *kgo.Record) {
		g.history.write("record", name, r.Partition, r.Offset, r.Topic)
		if offsets[r.Topic] == nil {
			offsets[r.Topic] = map[int32]kgo.EpochOffset{}
		}
		offsets[r.Topic][r.Partition] = kgo.EpochOffset{Epoch: r.LeaderEpoch, Offset: r.Offset + 1}
	})
	if len(offsets) == 0 {
		return
	}
	report := func(kind string) {
		for topic, byPartition := range offsets {
			for partition, offset := range byPartition {
				g.history.write(kind, name, partition, offset.Offset, topic)
			}
		}
	}
	report("committing")
	client.CommitOffsetsSync(g.faultRun.t.Context(), offsets, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, response *kmsg.OffsetCommitResponse, err error) {
		if err == nil {
			err = commitError(response)
		}
		if err != nil {
			g.history.write("refused", name, strconv.Quote(err.Error()))
			return
		}
		report("committed")
	})
}

func commitError(response *kmsg.OffsetCommitResponse) error {
	if len(response.Topics) == 0 {
		return errors.New("the client has dropped the commit")
	}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return fmt.Errorf("partition %d: %w", p.Partition, err)
			}
		}
	}
	return nil
}

// isRegex follows librdkafka: a subscription that starts with ^ is a regular expression.
func (g *mixedGroup) isRegex() bool { return strings.HasPrefix(g.subscription, "^") }
