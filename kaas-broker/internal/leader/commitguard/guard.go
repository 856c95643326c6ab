// Package commitguard keeps a transaction from committing without its damaged records. Before a
// commit, the coordinator's broker asks the leaders of the partitions for known damage. Before a
// repair, the partition's broker has all coordinators abort the transactions that may lose records.
// After a coordinator partition's repair, its broker aborts the transactions that are left hanging.
//
// It stores nothing.
package commitguard

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/lastrelease"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	verdictMethod peercall.Method[request[int64], verdict]            = "/kaas.peer.v1/commit-guard/verdict"
	fenceMethod   peercall.Method[request[fenceQuery], fenceResponse] = "/kaas.peer.v1/commit-guard/fence"

	producersMethod peercall.Method[request[[]int64], partial[producersOfSlot]]  = "/kaas.peer.v1/commit-guard/producers"
	openMethod      peercall.Method[request[struct{}], partial[openTransaction]] = "/kaas.peer.v1/commit-guard/open"
	abortMethod     peercall.Method[request[[]int64], partial[openTransaction]]  = "/kaas.peer.v1/commit-guard/abort"
)

// Peers are the brokers of a cluster.
type Peers interface {
	Assignment() *assignment.Assignment
	PeerClient() *http.Client
}

// Guard makes the calls of one broker.
type Guard struct {
	Node  int32
	Slots int // of the cluster
	Local dataplane.Plane
	Peers Peers // nil for a single broker

	Catalog *catalog.Catalog
	// Refresh returns when Catalog has all that the active controller had decided before the call.
	Refresh func(context.Context) error
}

// Routes serve the calls of other brokers.
func Routes(local *dataplane.Ref) []peercall.Route {
	return []peercall.Route{
		serve(local, verdictMethod, answerVerdict),
		serve(local, fenceMethod, answerFence),
		serve(local, producersMethod, answerProducers),
		serve(local, openMethod, answerOpen),
		serve(local, abortMethod, answerAbort),
		serve(local, lastrelease.Check, func(ctx context.Context, plane *dataplane.Plane, r lastrelease.CheckRequest) bool {
			return answerVerdict(ctx, plane, request[int64]{r.Keys, r.ProducerID}) == damaged
		}),
	}
}

// request asks a broker about its partitions or slots.
type request[Q any] struct {
	Keys  []assignment.Key `json:"keys"`
	Query Q                `json:"query"`
}

// partial is a response that is incomplete if it has an error.
type partial[T any] struct {
	Found []T    `json:"found"`
	Error string `json:"error"`
}

// gather joins the responses of all brokers, and returns one of their errors.
func gather[T any](replies []reply[partial[T]]) (found []T, err error) {
	for _, r := range replies {
		found = append(found, r.Value.Found...)
		if r.Err != nil {
			err = fmt.Errorf("a broker %w", r.Err)
		} else if r.Value.Error != "" {
			err = errors.New(r.Value.Error)
		}
	}
	return found, err
}

type answerer[Q, R any] func(context.Context, *dataplane.Plane, Q) R

func serve[Q, R any](local *dataplane.Ref, method peercall.Method[Q, R], answer answerer[Q, R]) peercall.Route {
	return method.Serve(func(ctx context.Context, q Q) (none R, _ error) {
		plane, err := local.Get()
		if err != nil {
			return none, err
		}
		return answer(ctx, plane, q), nil
	})
}

// reply is the answer of the broker at an address, which is empty for this one.
type reply[R any] struct {
	peercall.Answer[R]
	address string
	keys    []assignment.Key
}

// ask calls the brokers to which the keys are assigned, in parallel. An offline partition has no
// leader to ask. This broker answers for the keys that no other live broker has.
func ask[Q, R any](ctx context.Context, g Guard, method peercall.Method[request[Q], R], all request[Q], answer answerer[request[Q], R]) []reply[R] {
	byAddress := map[string][]assignment.Key{}
	for _, k := range all.Keys {
		address := g.peerOf(k)
		byAddress[address] = append(byAddress[address], k)
	}
	answers, next := make([]reply[R], len(byAddress)), 0
	var calls sync.WaitGroup
	for address, keys := range byAddress {
		a, part := &answers[next], request[Q]{keys, all.Query}
		a.address = address
		a.keys = keys
		next++
		if address == "" {
			a.Value = answer(ctx, &g.Local, part)
		} else {
			calls.Go(func() { a.Value, a.Err = method.Call(ctx, g.Peers.PeerClient(), address, part) })
		}
	}
	calls.Wait()
	return answers
}

func (g Guard) peerOf(k assignment.Key) (address string) {
	if g.Peers == nil {
		return ""
	}
	a := g.Peers.Assignment()
	row, known := placement.Row(a, k)
	if b, found := a.Broker(row.Assigned); known && found && b.ID != g.Node && b.State != assignment.Fenced {
		return b.Peer
	}
	return ""
}

func (g Guard) slots() (keys []assignment.Key) {
	for number := range int32(g.Slots) {
		keys = append(keys, assignment.SlotKey(number))
	}
	return keys
}

// participants are a transaction's partitions, and the slots with its groups' offsets.
func participants(t txn.Transaction, slots int) (keys []assignment.Key) {
	for _, p := range t.Partitions {
		if k := (assignment.Key{Topic: p.TopicID, Partition: p.Partition}); !k.IsSlot() { // no topic has the id of the slots
			keys = append(keys, k)
		}
	}
	for _, group := range t.Groups {
		keys = append(keys, assignment.SlotKey(int32(slot.Of(group, slots))))
	}
	return keys
}

// isDamagedSlot reports whether damage keeps a slot offline. One that is served loses nothing in a
// repair.
func isDamagedSlot(local *dataplane.Plane, k assignment.Key) bool {
	return local.Partitions.TransactionDamaged(k, txn.NoProducer().ID) || slices.ContainsFunc(local.Groups.Problems(), func(p coordinator.Problem) bool {
		_, corrupt := errors.AsType[*storage.CorruptionError](p.Err)
		return p.Slot == int(k.Partition) && (corrupt || errors.Is(p.Err, slot.ErrCorrupt))
	})
}
