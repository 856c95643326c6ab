package push

import (
	"cmp"
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// merger sends one kind of request. While a broker has one in flight, the calls of other partitions
// wait, and then travel together.
type merger[Q, A any] struct {
	// send sets the answer or the error of each call.
	send func(context.Context, *kgo.Broker, bundle[Q, A]) error
	// weigh may be nil. It returns a call's share of the largest request.
	weigh func(Q) float64

	mu     sync.Mutex
	queues map[int32][]*call[Q, A] // by broker; an entry exists while a goroutine serves it
}

type call[Q, A any] struct {
	log    log
	query  Q
	answer A
	err    error
	done   chan struct{}
}

// do sends a query to the leader of a partition. It never resends it.
func (m *merger[Q, A]) do(ctx context.Context, l log, query Q) (answer A, _ error) {
	leader, err := l.leader(ctx)
	if err != nil {
		return answer, err
	}
	c := &call[Q, A]{log: l, query: query, err: admin.ErrNoAnswer, done: make(chan struct{})}
	m.mu.Lock()
	queue, served := m.queues[leader]
	if m.queues == nil {
		m.queues = map[int32][]*call[Q, A]{}
	}
	m.queues[leader] = append(queue, c)
	m.mu.Unlock()
	if !served {
		l.cluster.senders.Go(func() { m.serve(l.cluster, leader) })
	}
	select {
	case <-ctx.Done():
		return answer, ctx.Err()
	case <-c.done:
	}
	if c.err != nil {
		l.cluster.outdated.Store(true)
	}
	return c.answer, c.err
}

func (m *merger[Q, A]) serve(c *cluster, broker int32) {
	for b := m.take(broker); len(b.calls) > 0; b = m.take(broker) {
		err := m.send(c.ctx, c.raw.Broker(int(broker)), b)
		for _, call := range b.calls {
			call.err = cmp.Or(err, call.err)
			close(call.done)
		}
	}
}

// take removes the calls of the next request from a queue. A request names a partition only once.
func (m *merger[Q, A]) take(broker int32) bundle[Q, A] {
	m.mu.Lock()
	defer m.mu.Unlock()
	var (
		later  []*call[Q, A]
		weight float64
	)
	b := bundle[Q, A]{index: map[answerKey]*call[Q, A]{}}
	for _, c := range m.queues[broker] {
		byName, byID := answerKey{topicRef{name: c.log.name}, c.log.partition}, answerKey{topicRef{id: c.log.id}, c.log.partition}
		if b.index[byName] != nil || weight >= 1 {
			later = append(later, c)
			continue
		}
		if m.weigh != nil {
			weight += m.weigh(c.query)
		}
		b.calls, b.index[byName], b.index[byID] = append(b.calls, c), c, c
	}
	if m.queues[broker] = later; len(b.calls) == 0 {
		delete(m.queues, broker)
	}
	return b
}

// bundle has the calls of one request.
type bundle[Q, A any] struct {
	calls []*call[Q, A]
	index map[answerKey]*call[Q, A]
}

// answerKey has either the name or the id of a topic, as a response has.
type answerKey struct {
	topicRef
	partition int32
}

// requestTopics makes a request's list of topics, with an entry for the partition of each call.
func requestTopics[Q, A, T, P any](b bundle[Q, A], topic func(topicRef, []P) T, partition func(int32, Q) P) (topics []T) {
	var order []topicRef
	partitions := map[topicRef][]P{}
	for _, c := range b.calls {
		ref := c.log.topicRef
		if partitions[ref] == nil {
			order = append(order, ref)
		}
		partitions[ref] = append(partitions[ref], partition(c.log.partition, c.query))
	}
	for _, ref := range order {
		topics = append(topics, topic(ref, partitions[ref]))
	}
	return topics
}

// set gives an entry of the response to its call.
func (b bundle[Q, A]) set(topic topicRef, partition int32, answer A, err error) {
	if topic.name != "" {
		topic.id = [16]byte{}
	}
	if c := b.index[answerKey{topic, partition}]; c != nil {
		c.answer, c.err = answer, err
	}
}
