package push

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// merger sends one kind of request. While a broker has one in flight, the calls of other partitions
// wait, and then travel together.
type merger[Q, A any] struct {
	// send sets the answer or the error of each call. The calls of a topic are adjacent.
	send func(ctx context.Context, broker *kgo.Broker, topics [][]*call[Q, A]) error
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
	for topics := m.take(broker); len(topics) > 0; topics = m.take(broker) {
		err := m.send(c.ctx, c.raw.Broker(int(broker)), topics)
		for _, calls := range topics {
			for _, call := range calls {
				if err != nil {
					call.err = err
				}
				close(call.done)
			}
		}
	}
}

// take removes the calls of the next request from a queue. A request names a partition only once.
func (m *merger[Q, A]) take(broker int32) (topics [][]*call[Q, A]) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var (
		later  []*call[Q, A]
		weight float64
	)
	taken, places := map[log]bool{}, map[topicRef]int{}
	for _, c := range m.queues[broker] {
		if taken[c.log] || weight >= 1 {
			later = append(later, c)
			continue
		}
		if taken[c.log] = true; m.weigh != nil {
			weight += m.weigh(c.query)
		}
		if place, known := places[c.log.topicRef]; known {
			topics[place] = append(topics[place], c)
		} else {
			places[c.log.topicRef], topics = len(topics), append(topics, []*call[Q, A]{c})
		}
	}
	if m.queues[broker] = later; len(topics) == 0 {
		delete(m.queues, broker)
	}
	return topics
}

// answers finds the calls of a request for the entries of its response.
type answers[Q, A any] map[answerKey]*call[Q, A]

// answerKey has either the name or the id of a topic, as a response has.
type answerKey struct {
	topicRef
	partition int32
}

func indexCalls[Q, A any](topics [][]*call[Q, A]) answers[Q, A] {
	index := answers[Q, A]{}
	for _, calls := range topics {
		for _, c := range calls {
			index[answerKey{topicRef{name: c.log.name}, c.log.partition}] = c
			index[answerKey{topicRef{id: c.log.id}, c.log.partition}] = c
		}
	}
	return index
}

func (a answers[Q, A]) set(topic topicRef, partition int32, answer A, err error) {
	if topic.name != "" {
		topic.id = [16]byte{}
	}
	if c := a[answerKey{topic, partition}]; c != nil {
		c.answer, c.err = answer, err
	}
}
