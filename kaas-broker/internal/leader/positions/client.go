package positions

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// seedTimeout is for one group, and outlasts a failover.
	seedTimeout = 30 * time.Second
	// evictTimeout is short, because the topic's clients wait meanwhile.
	evictTimeout = 3 * time.Second
	// callTimeout keeps a frozen broker from hiding the next leader.
	callTimeout  = 5 * time.Second
	retryBackoff = 200 * time.Millisecond
	// parallelSeeds groups share the syncs of their coordinator partitions.
	parallelSeeds = 64
)

// Client reaches the coordinators of all groups.
type Client struct {
	Self       int32 // the node id of this broker
	Slots      func() int
	Assignment func() *assignment.Assignment
	Local      *dataplane.Ref
	// Peers returns nil for a single broker.
	Peers func() *http.Client
}

// Seed durably gives groups the offsets that they lack for a topic id. In the result, a group that
// cannot have them has an Error.
func (c Client) Seed(ctx context.Context, topic string, id uuid.UUID, groups []adminapi.GroupOffsets) ([]adminapi.GroupOffsets, error) {
	seeded := slices.Clone(groups)
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(parallelSeeds)
	for i, g := range groups {
		work.Go(func() error {
			answer, err := c.ask(ctx, seedTimeout, request{Slot: slot.Of(g.Group, c.Slots()), Topic: topic, ID: id, Seed: &g})
			seeded[i].Error = answer.Skipped
			return err
		})
	}
	if err := work.Wait(); err != nil {
		return nil, err
	}
	return seeded, nil
}

// Evict calls Coordinator.EvictMembers for all coordinator partitions, also if one of them fails.
func (c Client) Evict(ctx context.Context, topic string, id uuid.UUID) error {
	var work errgroup.Group
	for number := range c.Slots() {
		work.Go(func() error {
			_, err := c.ask(ctx, evictTimeout, request{Slot: number, Topic: topic, ID: id, Evict: true})
			return err
		})
	}
	return work.Wait()
}

// ask retries until the timeout.
func (c Client) ask(ctx context.Context, timeout time.Duration, r request) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		answer, err := c.call(ctx, r)
		if err == nil && answer.Error != "" {
			err = errors.New(answer.Error)
		}
		if err == nil {
			return answer, nil
		}
		if retry.Sleep(ctx, retryBackoff) != nil {
			return answer, fmt.Errorf("coordinator partition %d: %w", r.Slot, err)
		}
	}
}

func (c Client) call(ctx context.Context, r request) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	leader, _, found := placement.Leader(c.Assignment(), assignment.Key{Partition: int32(r.Slot)})
	peers := c.Peers()
	if peers == nil || !found || leader.ID == c.Self { // the local coordinator refuses what it does not lead
		return serve(ctx, c.Local, r), nil
	}
	answer, err := method.Call(ctx, peers, leader.Peer, r)
	if err != nil {
		return answer, fmt.Errorf("broker %d %w", leader.ID, err)
	}
	return answer, nil
}
