package delivery_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// leaders are what a test says.
type leaders struct {
	mu    sync.Mutex
	led   map[peer.Key]delivery.Leader
	gone  map[uuid.UUID]bool
	lost  error // of the controller
	asked int
}

func (l *leaders) Leader(key peer.Key) (delivery.Leader, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	leader, known := l.led[key]
	return leader, known
}

func (l *leaders) lead(key peer.Key, by delivery.Leader) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.led[key] = by
}

func (l *leaders) TopicGone(_ context.Context, id uuid.UUID) (bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.asked++
	return l.gone[id], l.lost
}

// network has a broker at each address, which notes what it is asked.
type network struct {
	mu    sync.Mutex
	calls []string
	hangs string // the address that does not answer
}

func (n *network) at(address string) peer.Service { return &broker{network: n, address: address} }

func (n *network) noted() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Sorted(slices.Values(n.calls))
}

type broker struct {
	peer.Service
	network *network
	address string
}

func (b *broker) note(ctx context.Context, format string, args ...any) error {
	b.network.mu.Lock()
	b.network.calls = append(b.network.calls, b.address+" "+fmt.Sprintf(format, args...))
	hangs := b.network.hangs
	b.network.mu.Unlock()
	if b.address == hangs {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	return nil
}

var errThere = errors.New("refused there")

// WriteMarkers refuses partition 9.
func (b *broker) WriteMarkers(ctx context.Context, _ coordinator.Marker, to []coordinator.TransactionPartition) []error {
	names := make([]string, len(to))
	errs := make([]error, len(to))
	for i, at := range to {
		names[i] = fmt.Sprintf("%s-%d", at.Topic, at.Partition)
		if at.Partition == 9 {
			errs[i] = errThere
		}
	}
	if err := b.note(ctx, "%s", strings.Join(names, " ")); err != nil {
		return slices.Repeat([]error{err}, len(to))
	}
	return errs
}

func (b *broker) MarkOffsets(ctx context.Context, number int, _ coordinator.Marker) error {
	return b.note(ctx, "mark %d", number)
}

func (b *broker) VerifyTransaction(ctx context.Context, v coordinator.Verification) ([]error, error) {
	return nil, b.note(ctx, "verify %s", v.TransactionalID)
}

func (b *broker) AddToTransaction(ctx context.Context, v coordinator.Verification) (int64, error) {
	return 0, b.note(ctx, "add %s", v.TransactionalID)
}

func (b *broker) ForgetTopic(ctx context.Context, numbers []int, topic string, _ uuid.UUID) error {
	return b.note(ctx, "forget %s in %d", topic, numbers)
}
