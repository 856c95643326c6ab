package formatlevel

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/journals"
	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	// parallelSlots is how many coordinator slots are asked at a time.
	parallelSlots = 16
	// The time for one attempt at all slots. It starts short, so that a frozen leader delays a
	// lowering little, and doubles, so that a large slot can be trimmed at all.
	firstRetireTimeout = 5 * time.Second
	maxRetireTimeout   = 10 * time.Minute
)

var errSlotUnavailable = errors.New("a coordinator partition is unavailable")

// retirement is the progress of one lowering in the coordinator slots.
type retirement struct {
	fencer  *journals.Unbinder
	retired []bool // by slot
	timeout time.Duration
}

// checkUnused fails if lowering the level below 3 would delete settings or lock consumers out.
func (c *controller) checkUnused(ctx context.Context) error {
	var uses []string
	inUse, unanswered := c.groupsInUse(ctx)
	if inUse.count > 0 {
		uses = append(uses, fmt.Sprintf("groups have members that use the consumer group protocol (%s): restart them with group.protocol=classic", inUse))
	}
	for _, err := range []error{checkNoGroupSettings(c.term.Policies.Current()), checkNoTopicSettings(c.term.Ledger.Current().Topics())} {
		if err != nil {
			uses = append(uses, err.Error())
		}
	}
	if len(uses) == 0 {
		return unanswered
	}
	return fmt.Errorf("%s; or run kafka-features.sh downgrade --unsafe", strings.Join(uses, "; "))
}

// groupsInUse lists the groups with members of the consumer group protocol. After an error the list
// is incomplete.
func (c *controller) groupsInUse(ctx context.Context) (inUse nameList, err error) {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	var mu sync.Mutex
	err = c.eachSlot(make([]bool, c.term.Slots), func(leader slotService, slot int32) error {
		response, err := leader.InspectSlot(ctx, &peerv1.InspectSlotRequest{Slot: slot})
		mu.Lock()
		defer mu.Unlock()
		inUse.merge(nameList{response.GetGroups(), int(response.GetGroupCount())})
		return err
	})
	if err != nil {
		err = fmt.Errorf("%w, so its groups cannot be checked: %w", errSlotUnavailable, err)
	}
	return inUse, err
}

// retireSlots returns nil when no slot has a record of level 3, and no broker can append one.
func (c *controller) retireSlots(ctx context.Context, brokers survey) error {
	if c.retiring == nil {
		c.retiring = &retirement{fencer: c.newUnbinder(), retired: make([]bool, c.term.Slots), timeout: firstRetireTimeout}
	}
	r, epoch := c.retiring, c.format.Epoch
	if err := r.fencer.FenceSlots(ctx, func(node int32) bool { return brokers.hasApplied(node, epoch) }); err != nil {
		return err
	}
	attempt, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	err := c.eachSlot(r.retired, func(leader slotService, slot int32) error {
		_, err := leader.RetireSlot(attempt, &peerv1.RetireSlotRequest{Slot: slot, Epoch: epoch})
		return err
	})
	if err == nil {
		return nil
	}
	if attempt.Err() != nil {
		r.timeout = min(2*r.timeout, maxRetireTimeout)
	} else if inUse, _ := c.groupsInUse(ctx); inUse.count > 0 {
		return fmt.Errorf("waiting for the sessions of members that use the consumer group protocol to expire (%s)", inUse)
	}
	return err
}

// slotService is the part of FormatService that a slot's leader answers.
type slotService interface {
	InspectSlot(context.Context, *peerv1.InspectSlotRequest) (*peerv1.InspectSlotResponse, error)
	RetireSlot(context.Context, *peerv1.RetireSlotRequest) (*peerv1.RetireSlotResponse, error)
}

// eachSlot calls the leader of each slot that is not done, and marks the slot if the call succeeds.
// It returns one of the failures.
func (c *controller) eachSlot(done []bool, call func(leader slotService, slot int32) error) error {
	current := c.term.Ledger.Current()
	var calls errgroup.Group
	calls.SetLimit(parallelSlots)
	for slot := range done {
		if done[slot] {
			continue
		}
		calls.Go(func() error {
			leader, err := c.leaderOf(current, slot)
			if err == nil {
				err = call(leader, int32(slot))
			}
			// A release without these calls can only run if level 3 has not been written: a raise
			// that found it was called off.
			if err != nil && connect.CodeOf(err) != connect.CodeUnimplemented {
				return fmt.Errorf("coordinator partition %d: %w", slot, err)
			}
			done[slot] = true
			return nil
		})
	}
	return calls.Wait()
}

func (c *controller) leaderOf(a *assignment.Assignment, slot int) (slotService, error) {
	node := assignment.NoBroker
	if slot < len(a.Slots) {
		node = a.Slots[slot].Leader
	}
	if c.term.Peers == nil || node == c.broker.options.Node {
		return slotLeader{c.broker, c.term.Plane}, nil
	}
	i := slices.IndexFunc(a.Brokers, func(b assignment.Broker) bool { return b.ID == node })
	client := c.term.Peers()
	if i < 0 || client == nil || a.Brokers[i].State == assignment.Fenced {
		return nil, errors.New("it has no leader")
	}
	return clientOf(client, a.Brokers[i]), nil
}

// slotLeader implements slotService for the slots that this broker leads.
type slotLeader struct {
	broker *Broker
	plane  *dataplane.Ref
}

func (l slotLeader) InspectSlot(ctx context.Context, r *peerv1.InspectSlotRequest) (*peerv1.InspectSlotResponse, error) {
	plane, err := l.plane.Get()
	if err != nil {
		return nil, err
	}
	ids, err := plane.Groups.ConsumerGroupsInUse(ctx, int(r.GetSlot()))
	if err != nil {
		return nil, err
	}
	list := listNames(ids)
	return &peerv1.InspectSlotResponse{Groups: list.first, GroupCount: int32(list.count)}, nil
}

func (l slotLeader) RetireSlot(ctx context.Context, r *peerv1.RetireSlotRequest) (*peerv1.RetireSlotResponse, error) {
	plane, err := l.plane.Get()
	if err != nil {
		return nil, err
	}
	if l.broker.Format().Epoch != r.GetEpoch() {
		return nil, fmt.Errorf("broker %d has not applied the level yet", l.broker.options.Node)
	}
	return &peerv1.RetireSlotResponse{}, plane.Groups.RetireDisabledFeatures(ctx, int(r.GetSlot()))
}
