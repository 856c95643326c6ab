package coordinator_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// lateScene plays the requests of one producer, over connections with names.
type lateScene struct {
	t           *testing.T
	process     *process
	options     coordinator.Options
	producer    coordinator.Producer
	connections map[string]*coordinator.Connection
	retries     bool
}

// play makes one step, "VERB [CONNECTION]". A step that ends with "!" must be refused.
func (s *lateScene) play(step string) {
	s.t.Helper()
	time.Sleep(time.Millisecond)
	words, refused := strings.CutSuffix(step, "!")
	verb, name, _ := strings.Cut(words, " ")
	switch verb {
	case "connect":
		s.connections[name] = &coordinator.Connection{ID: name, Accepted: time.Now(), Retries: s.retries}
	case "close":
		s.connections[name].Closed = func() bool { return true }
	case "move":
		s.process = start(s.t, s.process.fs, s.options, "tx")
	case "return":
		s.returnSlot()
	case "init":
		s.producer = s.process.register("tx")
	case "stranger":
		ctx := coordinator.WithConnection(s.t.Context(), *s.connections[name])
		err := s.process.AddOffsets(ctx, "tx", coordinator.Producer{ID: s.producer.ID + 1}, "tx")
		if !errors.Is(err, coordinator.ErrInvalidProducerIDMapping) {
			s.t.Fatalf("%s: %v", step, err)
		}
	default:
		before := s.process.state("tx").State
		err := s.request(coordinator.WithConnection(context.Background(), *s.connections[name]), verb)
		synctest.Wait()
		retriable := errors.Is(err, coordinator.ErrConcurrentTransactions) || errors.Is(err, coordinator.ErrLoading) || errors.Is(err, group.ErrNotAvailable)
		if refused && !retriable || !refused && err != nil {
			s.t.Fatalf("%s: %v", step, err)
		}
		if after := s.process.state("tx").State; refused && after != before {
			s.t.Fatalf("%s: the state changes from %v to %v", step, before, after)
		}
	}
}

// returnSlot ends the leadership, and lets the same process take the slot again.
func (s *lateScene) returnSlot() {
	number := slot.Of("tx", slot.DefaultCount)
	s.process.mu.Lock()
	led := s.process.taken[number]
	delete(s.process.taken, number)
	s.process.mu.Unlock()
	must.Succeed(s.t, led.Handover(s.t.Context()))
	synctest.Wait()
}

func (s *lateScene) request(ctx context.Context, verb string) error {
	switch verb {
	case "add":
		return s.process.AddPartitions(ctx, "tx", s.producer, []coordinator.TransactionPartition{partitionOf("t", 0)})
	case "write":
		_, err := s.process.AddPartitionsV2(context.Background(), "tx", s.producer, []coordinator.TransactionPartition{partitionOf("t", 0)})
		return err
	case "group":
		return s.process.AddOffsets(ctx, "tx", s.producer, "tx")
	case "stage":
		results, err := s.process.StageOffsets(ctx, "tx", coordinator.StageRequest{
			TransactionalID: "tx", Producer: s.producer, Identity: standalone(), Offsets: []coordinator.CommitOffset{commitOf("in", 0, 1)},
		})
		return errors.Join(append(results, err)...)
	}
	return s.process.EndTransaction(ctx, "tx", s.producer, verb == "commit")
}

func TestLateRequests(t *testing.T) {
	// Every script begins with the connections a, b and c, which were accepted in this order.
	for _, c := range []struct {
		name, script string
		noRetries    bool
	}{
		{name: "one connection", script: "add a, group a, stage a, commit a, add a, group a, stage a, abort a"},
		{name: "offsets on a connection of their own", script: "group b, stage a, commit b, group b, stage a, stage a, commit b"},
		{name: "a reconnect", script: "group a, stage a, connect d, stage d, connect e, commit e"},
		{name: "a late commit", script: "add a, connect d, commit d, add d, commit a!, abort d"},
		{name: "a late abort", script: "add a, connect d, abort d, group d, abort a!, commit d"},
		{name: "a late commit between transactions", script: "add a, connect d, commit d, commit a"},
		{name: "two late commits", script: "add c, commit c, add c, commit a!, commit b!, commit c"},
		{name: "a late add begins the transaction", script: "add c, commit c, add a, add c, commit b!, commit c"},
		{name: "a late add joins the transaction", script: "add c, commit c, add c, add a, commit b!, commit c"},
		{name: "an older connection repeats", script: "add b, commit a!, commit a"},
		{name: "an older connection asks for another outcome", script: "add b, commit a!, abort a"},
		{name: "a pool in turn", script: "add a, commit b!, commit a, add b, commit a!, commit b"},
		{name: "a pool of three in turn", script: "add a, commit b!, commit c!, commit a"},
		{name: "a pool adds on both", script: "add a, group b, commit a, add b, group a, abort a"},
		{name: "a pool's late commit on the newer one", script: "add b, commit a!, commit a, add a, commit b!, abort a"},
		{name: "a pool's late commit after it has added", script: "add a, group b, commit a, add a, commit b!, abort a"},
		{name: "a pool's offsets in turn", script: "group a, stage b, commit a, group b, stage a!, stage b, commit b"},
		{name: "a pool's late offsets on the newer one", script: "group a, stage a, commit a, group a, stage b!, stage a"},
		{name: "a pool after a move", script: "group a, stage b, move, stage a!, stage b!, stage a, commit b!, commit a!, commit b"},
		{name: "a refused add makes no connection current", script: "add a, stranger b, commit b!"},
		{name: "the repetition is late", script: "add b, commit a!, commit b, add b, commit a!"},
		{name: "a closed connection repeats", script: "add b, close a, commit a!, commit a!"},
		{name: "the current connection has closed", script: "add a, close a, commit a"},
		{name: "a new instance on an older connection", script: "group b, stage b, commit b, init, group a, stage a, commit a"},
		{name: "a move in a transaction", script: "add a, move, commit a!, commit a, add a, commit a"},
		{name: "a move, and an add that may be late", script: "add a, move, add a, commit b!"},
		{name: "a move, and a new connection", script: "group a, stage a, move, connect d, stage d, commit d"},
		{name: "a move between transactions", script: "add a, commit a, move, add a, commit a"},
		{name: "late offsets come first", script: "group b, stage b, commit b, group b, stage a!, stage b"},
		{name: "late offsets come last", script: "group b, stage b, commit b, group b, stage b, stage a!"},
		{name: "an older connection repeats offsets", script: "group b, stage b, stage a!, stage a"},
		{name: "the repetition of offsets is late", script: "group b, stage b, stage a!, abort b, group b, stage a!"},
		{name: "offsets without a retry", script: "group b, close a, abort b, group b, stage a!"},
		{name: "the first offsets are late, and the client aborts", script: "group b, abort b, group b, stage a!, stage b"},
		{name: "one connection after an abort", script: "group a, stage a, abort a, group a, stage a, commit a"},
		{name: "later offsets are late, and the client aborts", script: "group b, stage a, commit b, group b, abort b, group b, stage a!"},
		{name: "offsets after a move", script: "group a, stage a, commit a, move, group b, stage a!, stage a, stage a"},
		{name: "more offsets after a move", script: "group a, stage a, move, stage a!, stage a"},
		{name: "the first offsets after a move", script: "move, group a, stage a"},
		{name: "no retries: a move", script: "group a, stage a, move, stage a, commit a", noRetries: true},
		{name: "no retries: a move, and a closed connection", script: "add b, move, close a, commit a!", noRetries: true},
		{name: "no retries: the slot returns", script: "group a, stage a, return, stage a!, commit a!, abort a, group a, stage a", noRetries: true},
		{name: "no retries: an abort", script: "group a, abort a, group a, stage a, abort a, group a, stage a, commit a", noRetries: true},
		{name: "no retries: late offsets after an abort", script: "group b, stage b, abort b, group b, stage a!", noRetries: true},
		{name: "no retries: late requests", script: "group b, stage b, stage a!, commit a!", noRetries: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				options, _ := transactional()
				s := &lateScene{t: t, options: options, connections: map[string]*coordinator.Connection{}, retries: !c.noRetries}
				s.options.Features = func() coordinator.Features { return coordinator.Features{TransactionsV2: true} }
				s.process = start(t, prepared(t), s.options, "tx")
				for step := range strings.SplitSeq("init, connect a, connect b, connect c, "+c.script, ", ") {
					s.play(step)
				}
			})
		})
	}
}

// A producer is remembered with few of its connections, and still commits on one that repeats.
func TestRefusedConnectionsAreBounded(t *testing.T) {
	const many, remembered = 1000, 64
	synctest.Test(t, func(t *testing.T) {
		options, _ := transactional()
		options.Features = func() coordinator.Features { return coordinator.Features{TransactionsV2: true} }
		s := &lateScene{t: t, connections: map[string]*coordinator.Connection{}, retries: true}
		s.process = start(t, prepared(t), options, "tx")
		s.play("init")
		for i := range many {
			s.play("connect " + strconv.Itoa(i))
		}
		s.play("add 0")
		for i := 1; i < many; i++ {
			s.play("commit " + strconv.Itoa(i) + "!")
		}
		if got := s.process.CurrentConnections("tx"); got > remembered {
			t.Errorf("%d connections are remembered", got)
		}
		s.play("commit " + strconv.Itoa(many-1))
	})
}
