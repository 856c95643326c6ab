package statuspage

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// fakeBroker is a Source with its Page.
type fakeBroker struct {
	Page
	cluster *fakeCluster
	part    Part
	parts   atomic.Int32 // calls of Part
	asked   atomic.Int32 // requests for its part
	peer    http.Handler // replaces the page on the peer port

	mu       sync.Mutex
	counters Counters
	ends     map[PartitionID]int64
	stop     context.CancelFunc
}

func (b *fakeBroker) Brokers() (int32, []assignment.Broker) { return b.part.Node, b.cluster.Brokers }

// start must be called in a synctest bubble.
func (b *fakeBroker) start(t *testing.T) {
	var ctx context.Context
	ctx, b.stop = context.WithCancel(t.Context())
	go b.Run(ctx, b, func() *http.Client { return &http.Client{Transport: b.cluster} })
	synctest.Wait()
}

func (b *fakeBroker) Metadata() Metadata { return b.cluster.Metadata }

func (b *fakeBroker) Part() *Part {
	b.parts.Add(1)
	part := b.part
	part.Logs = map[string][]Log{}
	for topic, logs := range b.part.Logs {
		part.Logs[topic] = slices.Clone(logs)
	}
	return &part
}

func (b *fakeBroker) Ends() map[PartitionID]int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.ends
}

func (b *fakeBroker) setEnds(topic string, ends map[int32]int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.ends = map[PartitionID]int64{}
	for index, end := range ends {
		b.ends[PartitionID{topic, index}] = end
	}
}

func (b *fakeBroker) Counters() Counters {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.counters
}

func (b *fakeBroker) count(c Counters) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.counters = c
}

// fakeCluster is also the network between its brokers. Broker 0 is the controller.
type fakeCluster struct {
	Metadata
	brokers []*fakeBroker
}

func newCluster(brokers int, topics ...Topic) *fakeCluster {
	c := &fakeCluster{Metadata: Metadata{ClusterID: "test", Topics: topics}}
	for id := range int32(brokers) {
		c.Brokers = append(c.Brokers, assignment.Broker{ID: id, State: assignment.Alive, Peer: strconv.Itoa(int(id))})
		c.brokers = append(c.brokers, &fakeBroker{cluster: c, part: Part{Node: id, Controller: id == 0}})
	}
	return c
}

// start must be called in a synctest bubble.
func (c *fakeCluster) start(t *testing.T) {
	for _, b := range c.brokers {
		b.start(t)
	}
}

func (c *fakeCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	id, err := strconv.Atoi(r.URL.Host)
	if err != nil {
		return nil, errors.New("connection refused")
	}
	b := c.brokers[id]
	if r.URL.Path == string(partMethod) {
		b.asked.Add(1)
	}
	handler := peerPort(&b.Page)
	if b.peer != nil {
		handler = b.peer
	}
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	return w.Result(), context.Cause(r.Context())
}

func peerPort(p *Page) http.Handler {
	mux := http.NewServeMux()
	for _, route := range p.Routes() {
		mux.Handle(route.Path, route.Handler)
	}
	return mux
}

func topic(name string, leaders ...int32) Topic {
	t := Topic{Name: name}
	for _, leader := range leaders {
		t.Partitions = append(t.Partitions, Partition{Leader: leader, Volume: "default"})
	}
	return t
}

func request(h http.Handler, target string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil))
	return w
}

func get[T any](t *testing.T, h http.Handler, query string) T {
	t.Helper()
	w := request(h, "/status/"+query)
	var answer T
	if err := json.Unmarshal(w.Body.Bytes(), &answer); err != nil {
		t.Fatalf("%s: %d %s", query, w.Code, w.Body)
	}
	return answer
}
