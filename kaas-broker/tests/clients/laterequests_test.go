package clients

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// Transactions of real clients stay whole when the network delays their requests (KAFKA-17754), and
// the clients survive the errors that ensure it.
func TestLateRequestsOfEachClient(t *testing.T) {
	for _, c := range []struct {
		name  string
		start func(t *testing.T, address, name string) transactor
		// retries says that the client follows the first protocol, and repeats its requests.
		retries bool
	}{
		{"java-3.7.2", javaTransactor(harness.Java37), true},
		{"java-4.3.1", javaTransactor(harness.Java43), false},
		{"confluent-kafka", confluentScript().transactor, true},
		{"franz-go", franzTransactor, true},
		{"sarama", saramaTransactor, true},
		{"kafkajs", kafkaJSScript().transactor, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			tierOfClient(t, c.name)
			s := newLateScene(t)
			s.client = c.start(t, s.bootstrap, s.name)
			s.ordinary()
			if c.retries {
				s.lateCopies()
				s.otherConnection()
			}
			s.move()
			s.judge()
		})
	}
}

const coordinatorOfTransactions = 1

// lateScene is one producer and two brokers, with a relay between them.
type lateScene struct {
	t         *testing.T
	cluster   *harness.Cluster
	relay     *relay
	bootstrap string
	name      string
	client    transactor
	committed []string // the number of each transaction, which is also its offset

	coordinator, bystander *harness.Broker
	toCoordinator          net.Listener
}

func newLateScene(t *testing.T) *lateScene {
	s := &lateScene{t: t, cluster: &harness.Cluster{}, relay: newRelay(t), name: uniqueName(t)}
	dir := t.TempDir()
	var listeners []net.Listener
	for range 2 {
		address := harness.FreeAddress(t)
		listener := s.relay.listen(address)
		listeners = append(listeners, listener)
		s.cluster.Add(t, harness.Options{Dir: dir, Address: address, Flags: []string{"--advertised-listeners", "PLAINTEXT://" + listener.Addr().String()}})
	}
	s.bootstrap = listeners[0].Addr().String() + "," + listeners[1].Addr().String()
	s.cluster.AwaitBalance(t)
	createTopic(t, s.cluster.Brokers[0].Bootstrap(), s.name, 2)
	s.cluster.AwaitBalance(t)
	find := &kmsg.FindCoordinatorRequest{CoordinatorKey: s.name, CoordinatorType: coordinatorOfTransactions}
	found, err := find.RequestWith(t.Context(), newFranz(t, s.bootstrap))
	if err != nil || found.ErrorCode != 0 {
		t.Fatalf("find the coordinator: %+v, %v", found, err)
	}
	s.coordinator, s.bystander = s.cluster.Brokers[found.NodeID-1], s.cluster.Brokers[2-found.NodeID]
	s.toCoordinator = listeners[found.NodeID-1]
	return s
}

// transact commits a transaction, and calls meanwhile after its records are written.
func (s *lateScene) transact(meanwhile func()) {
	s.t.Helper()
	number := strconv.Itoa(len(s.committed) + 1)
	s.client("begin", number)
	meanwhile()
	s.client("commit", number)
	s.committed = append(s.committed, number)
	if offset := committedOffset(s.t, s.bystander.Bootstrap(), s.name, s.name); offset != int64(len(s.committed)) {
		s.t.Errorf("transaction %s has committed offset %d", number, offset)
	}
}

func (s *lateScene) expectErrors(when string, want map[relayedError]int) {
	s.t.Helper()
	if got := s.relay.takeErrors(); !maps.Equal(got, want) {
		s.t.Errorf("%s: the client has received the errors %v, want %v", when, got, want)
	}
}

// ordinary transactions need no further round trip.
func (s *lateScene) ordinary() {
	s.transact(func() {})
	s.client("begin", "aborted")
	s.client("abort")
	s.transact(func() {})
	s.expectErrors("without a fault", nil)
}

// lateCopies delivers the first copies of a transaction's requests during the next two.
func (s *lateScene) lateCopies() {
	deliverOffsets := s.relay.delay(kmsg.TxnOffsetCommit)
	deliverCommit := s.relay.delay(kmsg.EndTxn)
	s.transact(func() {})
	s.relay.takeErrors() // A retry may meet the markers of its own transaction.

	s.client("begin", "aborted")
	if code := deliverCommit(); code != kerr.ConcurrentTransactions.Code {
		s.t.Errorf("the late commit gets error code %d", code)
	}
	s.client("abort")

	s.relay.before(kmsg.EndTxn, func() {
		if code := deliverOffsets(); code != kerr.CoordinatorLoadInProgress.Code {
			s.t.Errorf("the late offsets get error code %d", code)
		}
	})
	s.transact(func() {})
	s.expectErrors("beside late copies", nil)
}

// otherConnection lets a second connection carry copies of the client's requests, as in a pool. The
// client's own TxnOffsetCommit then looks late, but not its EndTxn, whose connection has added to the
// transaction.
func (s *lateScene) otherConnection() {
	s.relay.before(kmsg.TxnOffsetCommit, func() { s.relay.repeat(kmsg.TxnOffsetCommit) })
	s.relay.before(kmsg.EndTxn, func() { s.relay.repeat(kmsg.AddPartitionsToTxn) })
	s.transact(func() {})
	s.expectErrors("beside another connection", map[relayedError]int{{kmsg.TxnOffsetCommit, kerr.CoordinatorLoadInProgress.Code}: 1})
}

// move stops the coordinator of an open transaction. The client has written to a partition of the
// next one, so it has a connection there that is older than the takeover.
func (s *lateScene) move() {
	s.transact(func() {
		_ = s.toCoordinator.Close() // Clients expect a stopped broker to refuse connections.
		s.coordinator.Stop(s.t)
		s.cluster.Settle(s.t)
	})
	s.t.Logf("errors after the move: %v", s.relay.takeErrors())
	s.transact(func() {})
	s.expectErrors("in the transaction after the move", nil)
}

func (s *lateScene) judge() {
	var got []string
	for _, r := range franzCommitted(s.t, s.bystander.Bootstrap(), s.name, 2*len(s.committed)) {
		got = append(got, r.Value)
	}
	want := slices.Concat(s.committed, s.committed)
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		s.t.Errorf("the committed records are %v, want %v", got, want)
	}
}
