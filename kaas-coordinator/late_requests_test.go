package coordinator_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// lateScene plays the requests of one producer, over connections with names.
type lateScene struct {
	t           *testing.T
	process     *process
	options     coordinator.Options
	producer    coordinator.Producer
	connections map[string]*coordinator.Connection
	retries     bool
	downgraded  atomic.Bool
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
	case "downgrade":
		s.downgraded.Store(true)
	case "init":
		s.producer = s.process.register("tx")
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
		{name: "a reconnect", script: "group a, stage a, stage b, commit c"},
		{name: "a late commit", script: "add a, commit b, add b, commit a!, abort b"},
		{name: "a late abort", script: "add a, abort b, group b, abort a!, commit b"},
		{name: "a late commit between transactions", script: "add a, commit b, commit a"},
		{name: "two late commits", script: "add a, commit c, add c, commit a!, commit b!, commit c"},
		{name: "a late add begins the transaction", script: "add b, commit c, add a, add c, commit b!, commit c"},
		{name: "a late add joins the transaction", script: "add b, commit c, add c, add a, commit b!, commit c"},
		{name: "an older connection repeats", script: "add b, commit a!, commit a"},
		{name: "an older connection asks for another outcome", script: "add b, commit a!, abort a!, abort a"},
		{name: "the repetition is late", script: "add b, commit a!, commit c, add c, commit a!"},
		{name: "a closed connection repeats", script: "add b, close a, commit a!, commit a!"},
		{name: "the current connection has closed", script: "add a, close a, commit a"},
		{name: "a new instance on an older connection", script: "group b, stage b, commit b, init, group a, stage a, commit a"},
		{name: "a move in a transaction", script: "add a, move, commit a!, commit a, add a, commit a"},
		{name: "a move, and an add that may be late", script: "add a, move, add a, commit b!"},
		{name: "a move, and a new connection", script: "group a, stage a, move, connect d, stage d, commit d"},
		{name: "a move between transactions", script: "add a, commit a, move, add a, commit a"},
		{name: "a downgraded producer", script: "write a, downgrade, commit a, write a, commit b, commit c, write c, commit b!, commit c"},
		{name: "a downgraded producer after a move", script: "write a, downgrade, commit b, move, write b, commit a!"},
		{name: "late offsets come first", script: "group b, stage b, commit b, group b, stage a!, stage b"},
		{name: "late offsets come last", script: "group b, stage b, commit b, group b, stage b, stage a!"},
		{name: "an older connection repeats offsets", script: "group b, stage b, stage a!, stage a"},
		{name: "the repetition of offsets is late", script: "group b, stage b, stage a!, abort b, group b, stage a!"},
		{name: "offsets without a retry", script: "group a, close a, abort b, group b, stage a!"},
		{name: "offsets after a move", script: "group a, stage a, commit a, move, group a, stage a!, stage a, stage a"},
		{name: "more offsets after a move", script: "group a, stage a, move, stage a!, stage a"},
		{name: "the first offsets after a move", script: "move, group a, stage a"},
		{name: "no retries: a move", script: "group a, stage a, move, stage a, commit a", noRetries: true},
		{name: "no retries: a move, and a closed connection", script: "add b, move, close a, commit a!", noRetries: true},
		{name: "no retries: late requests", script: "group b, stage b, stage a!, commit a!", noRetries: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				options, _ := transactional()
				s := &lateScene{t: t, options: options, connections: map[string]*coordinator.Connection{}, retries: !c.noRetries}
				s.options.Features = func() coordinator.Features { return coordinator.Features{TransactionsV2: !s.downgraded.Load()} }
				s.process = start(t, prepared(t), s.options, "tx")
				for step := range strings.SplitSeq("init, connect a, connect b, connect c, "+c.script, ", ") {
					s.play(step)
				}
			})
		})
	}
}
