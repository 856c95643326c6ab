package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const (
	// memberSession is longer than it takes to replace a coordinator.
	memberSession    = 12 * time.Second
	classicHeartbeat = 300 * time.Millisecond
	// librdkafka uses consumerHeartbeat as the request timeout too. Its retry omits the owned
	// partitions, so it is fenced, as by Kafka, if the late response had a new epoch.
	consumerHeartbeat = memberSession / 3
)

func milliseconds(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

// mixedGroup is one group with members of several client libraries, on three brokers of its own,
// while producers write to its topics.
type mixedGroup struct {
	faultRun     *faultRun
	name         string
	subscription string
	topics       []string // that the subscription matches
	members      map[string]*member
	history      *history
	java         *harness.Process

	startProducer func(topic string)
	stopProducers func()
}

func newMixedGroup(t *testing.T, subscription string) *mixedGroup {
	t.Helper()
	c := harness.StartCluster(t, 3, harness.Options{Overrides: map[string]string{
		"group.initial.rebalance.delay.ms":         "0",
		"group.consumer.session.timeout.ms":        milliseconds(memberSession),
		"group.consumer.min.session.timeout.ms":    milliseconds(memberSession),
		"group.consumer.heartbeat.interval.ms":     milliseconds(consumerHeartbeat),
		"group.consumer.min.heartbeat.interval.ms": milliseconds(consumerHeartbeat),
	}})
	l := &faultRun{t: t, cluster: c, settle: func() { c.Settle(t) }, random: seeded(t)}
	g := &mixedGroup{
		faultRun: l, name: "readers", subscription: subscription, members: map[string]*member{},
		history: newHistory(t),
	}
	producing, cancel := context.WithCancel(t.Context())
	g.startProducer = func(topic string) {
		l.ledger = newLedger(t, topic)
		l.produce(producing, "producer of "+topic, topic, l.ledger, 10*time.Millisecond)
	}
	g.stopProducers = func() {
		cancel()
		l.producers.Wait()
	}
	l.others.Go(func() { g.watchOffsets(t.Context()) })
	t.Cleanup(l.others.Wait)
	return g
}

// addTopic creates a topic that the subscription matches, and starts its producer. The test defers
// stopProducers, which must run while the producers' clients are open.
func (g *mixedGroup) addTopic(topic string) {
	newAdministrator(g.faultRun).create(topic, partitions)
	g.startProducer(topic)
	g.topics = append(g.topics, topic)
}

func (g *mixedGroup) partitions() []topicPartition {
	var all []topicPartition
	for _, topic := range g.topics {
		for partition := range int32(partitions) {
			all = append(all, topicPartition{topic, partition})
		}
	}
	return all
}

// watchOffsets adds the coordinator's committed offsets to the history.
func (g *mixedGroup) watchOffsets(ctx context.Context) {
	known := map[topicPartition]kmsg.OffsetFetchResponseGroupTopicPartition{}
	for ; ctx.Err() == nil; time.Sleep(5 * again) {
		client := g.faultRun.newClient()
		for ; ; time.Sleep(5 * again) {
			g.history.write("fetching test")
			offsets, ok := fetchCommits(ctx, client, g.name)
			if !ok {
				break
			}
			maps.Copy(known, offsets)
			for p := range known { // an offset that has vanished counts as 0
				g.history.write("fetched test", p.partition, max(offsets[p].Offset, 0), p.topic)
			}
		}
		client.Close()
	}
}

// newClient returns a client that the caller closes after an error at the latest. For OffsetFetch
// and the describe requests, franz-go 1.22.3 keeps a cached coordinator that refuses connections.
func (l *faultRun) newClient() *kgo.Client {
	client, err := kgo.NewClient(options(l.cluster.Bootstrap(), kgo.RequestRetries(2))...)
	if err != nil {
		panic(err) // only invalid options fail, and this may not be the test's goroutine
	}
	return client
}

func (g *mixedGroup) join(m member) {
	g.members[m.name] = &m
	g.history.write("started", m.name)
	switch m.library {
	case java:
		g.startJava(&m)
	case librdkafka:
		g.startLibrdkafka(&m)
	case franz:
		g.startFranz(&m)
	}
}

// leave closes a member and waits until it has closed.
func (g *mixedGroup) leave(name string) {
	g.faultRun.t.Helper()
	g.members[name].leave()
	delete(g.members, name)
	g.await(func(j *judge) error {
		if !j.closed[name] {
			return fmt.Errorf("%s has not closed", name)
		}
		return nil
	})
}

// await waits until the history satisfies f.
func (g *mixedGroup) await(f func(*judge) error) {
	g.faultRun.t.Helper()
	g.retry(func() error { return g.history.check(f) })
}

func (g *mixedGroup) retry(f func() error) {
	t := g.faultRun.t
	t.Helper()
	harness.Eventually(t, waitTimeout, func() error {
		err := f()
		if t.Failed() {
			t.FailNow()
		}
		return err
	})
}

// groupState changes with every rebalance. The epochs are zero in a classic group.
type groupState struct {
	epoch  int32
	owners map[topicPartition]string
	// members has the member ID and the member epoch for each name.
	members map[string]string
}

// settle waits until each partition has one owner, the coordinator agrees with the members'
// callbacks, and each owner commits.
func (g *mixedGroup) settle() groupState {
	g.faultRun.t.Helper()
	var state groupState
	g.retry(func() (err error) {
		state, err = g.state()
		return err
	})
	before := map[topicPartition]int64{}
	g.await(func(j *judge) error {
		var err error
		for _, p := range g.partitions() {
			committed := j.history(p).committed
			if _, known := before[p]; !known {
				before[p] = committed
			}
			if committed == before[p] {
				err = fmt.Errorf("%v stays committed at %d", p, committed)
			}
		}
		return err
	})
	return state
}

func (g *mixedGroup) state() (groupState, error) {
	state := groupState{members: map[string]string{}}
	err := g.history.check(func(j *judge) (err error) {
		state.owners, err = j.owners(g.partitions())
		return err
	})
	if err != nil {
		return state, err
	}
	owners, classic := slices.Collect(maps.Values(state.owners)), true
	for name, m := range g.members {
		if !slices.Contains(owners, name) {
			return state, fmt.Errorf("%s owns nothing: %v", name, state.owners)
		}
		classic = classic && m.classic
	}
	if classic {
		return state, g.checkClassic()
	}
	described, err := g.faultRun.describeConsumerGroup(g.name)
	if err != nil {
		return state, err
	}
	if described.State != "Stable" || len(described.Members) != len(g.members) {
		return state, fmt.Errorf("the group is %s with %d of %d members", described.State, len(described.Members), len(g.members))
	}
	state.epoch = described.Epoch
	assigned := map[topicPartition]string{}
	for _, m := range described.Members {
		state.members[m.ClientID] = fmt.Sprintf("%s@%d", m.MemberID, m.MemberEpoch)
		for _, topic := range m.Assignment.TopicPartitions {
			for _, partition := range topic.Partitions {
				assigned[topicPartition{topic.Topic, partition}] = m.ClientID
			}
		}
		err = errors.Join(err, g.checkMember(m))
	}
	if !maps.Equal(assigned, state.owners) {
		return state, fmt.Errorf("the coordinator has assigned %v, the members own %v", assigned, state.owners)
	}
	return state, err
}

// The values of MemberType in ConsumerGroupDescribe.
const (
	classicMember  int8 = 0
	consumerMember int8 = 1
)

// checkMember proves that the client uses what the test asked for: franz-go falls back to the
// classic protocol silently, and any client could resolve a regular expression by itself.
func (g *mixedGroup) checkMember(described kmsg.ConsumerGroupDescribeResponseGroupMember) error {
	m := g.members[described.ClientID]
	switch {
	case m == nil:
		return fmt.Errorf("%s is still a member", described.ClientID)
	case m.classic && described.MemberType != classicMember, !m.classic && described.MemberType != consumerMember:
		return fmt.Errorf("%s has member type %d", m.name, described.MemberType)
	case m.static != (described.InstanceID != nil):
		return fmt.Errorf("%s has the instance ID %v", m.name, described.InstanceID)
	case g.isRegex() != (len(described.SubscribedTopics) == 0):
		return fmt.Errorf("%s subscribes to the names %v", m.name, described.SubscribedTopics)
	}
	return nil
}

// checkClassic returns an error unless the group is a stable classic one with all members.
func (g *mixedGroup) checkClassic() error {
	if _, err := g.faultRun.describeConsumerGroup(g.name); !errors.Is(err, kerr.GroupIDNotFound) {
		return errors.Join(errors.New("the group is not a classic one"), err)
	}
	request := kmsg.NewPtrDescribeGroupsRequest()
	request.Groups = []string{g.name}
	client := g.faultRun.newClient()
	defer client.Close()
	response, err := request.RequestWith(g.faultRun.t.Context(), client)
	if err != nil {
		return err
	}
	if d := response.Groups[0]; d.State != "Stable" || len(d.Members) != len(g.members) {
		return fmt.Errorf("the classic group is %s with %d of %d members", d.State, len(d.Members), len(g.members))
	}
	return nil
}

func (l *faultRun) describeConsumerGroup(group string) (*kmsg.ConsumerGroupDescribeResponseGroup, error) {
	request := kmsg.NewPtrConsumerGroupDescribeRequest()
	request.Groups = []string{group}
	client := l.newClient()
	defer client.Close()
	response, err := request.RequestWith(l.t.Context(), client)
	if err != nil {
		return nil, fmt.Errorf("describe %s: %w", group, err)
	}
	return &response.Groups[0], kerr.ErrorForCode(response.Groups[0].ErrorCode)
}

// finish stops the producers and waits until every record is consumed and committed.
func (g *mixedGroup) finish() {
	g.faultRun.t.Helper()
	g.settle()
	g.stopProducers()
	for _, topic := range g.topics {
		for partition, end := range ends(g.faultRun.t, g.faultRun.cluster.Bootstrap(), topic) {
			g.await(func(j *judge) error { return j.consumed(topicPartition{topic, int32(partition)}, end) })
		}
	}
}
