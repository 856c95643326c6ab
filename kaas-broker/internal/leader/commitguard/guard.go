// Package commitguard keeps a transaction from committing without its damaged records. Before a
// commit, the coordinator's broker asks the leaders of the partitions for known damage. Before a
// repair, the partition's broker has all coordinators abort the transactions that may lose records.
//
// It stores nothing.
package commitguard

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peerjson"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	servicePath = "/kaas.peer.v1/commit-guard/"
	verdictPath = servicePath + "verdict"
	checkPath   = servicePath + "check" // of v0.0.10
	fencePath   = servicePath + "fence"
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

// Handler serves the calls of other brokers.
func Handler(local *dataplane.Ref) (path string, _ http.Handler) {
	mux := http.NewServeMux()
	mux.Handle(verdictPath, serve(local, answerVerdict))
	mux.Handle(checkPath, serve(local, answerCheck))
	mux.Handle(fencePath, serve(local, answerFence))
	return servicePath, mux
}

// request asks a broker about its partitions or slots.
type request[Q any] struct {
	Keys  []assignment.Key `json:"keys"`
	Query Q                `json:"query"`
}

type answerer[Q, R any] func(context.Context, *dataplane.Plane, request[Q]) R

func serve[Q, R any](local *dataplane.Ref, answer answerer[Q, R]) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		plane, err := local.Get()
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		peerjson.Serve(func(ctx context.Context, q request[Q]) R { return answer(ctx, plane, q) }).ServeHTTP(w, r)
	}
}

// reply is the answer of the broker at an address, which is empty for this one.
type reply[R any] struct {
	peerjson.Answer[R]
	address string
	keys    []assignment.Key
}

// ask calls the brokers to which the keys are assigned, in parallel. An offline partition has no
// leader to ask. This broker answers for the keys that no other live broker has.
func ask[Q, R any](ctx context.Context, g Guard, path string, all request[Q], answer answerer[Q, R]) []reply[R] {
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
			calls.Go(func() { a.Value, a.Err = peerjson.Call[R](ctx, g.Peers.PeerClient(), address, path, part) })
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
