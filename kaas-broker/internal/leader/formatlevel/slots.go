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

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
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

// dropsSlotRecords reports whether the slots can have records at one level that a lower one lacks.
func dropsSlotRecords(from, to clusterdir.Level) bool {
	return from >= clusterdir.CoordinatorLevel && to < min(from, clusterdir.StreamsLevel)
}

// checkUnused fails if lowering to a level would delete share groups or settings, or lock consumers
// out.
func (c *controller) checkUnused(ctx context.Context, level clusterdir.Level) error {
	inUse, unanswered := c.groupsInUse(ctx)
	var uses []string
	if inUse.streams.count > 0 {
		uses = append(uses, fmt.Sprintf("streams groups have members (%s): stop all instances of each application, and restart them with group.protocol=classic", inUse.streams))
	}
	if inUse.share.count > 0 && level < clusterdir.ShareLevel {
		uses = append(uses, fmt.Sprintf("share groups exist (%s): stop their consumers, and run kaas groups delete", inUse.share))
	}
	if level < clusterdir.CoordinatorLevel {
		if inUse.consumer.count > 0 {
			uses = append(uses, fmt.Sprintf("groups have members that use the consumer group protocol (%s): restart them with group.protocol=classic", inUse.consumer))
		}
		for _, err := range []error{checkNoGroupSettings(c.term.Policies.Current()), checkNoTopicSettings(c.term.Ledger.Current().Topics())} {
			if err != nil {
				uses = append(uses, err.Error())
			}
		}
	}
	if len(uses) == 0 {
		return unanswered
	}
	return fmt.Errorf("%s; or run kaas format-level set with --unsafe", strings.Join(uses, "; "))
}

// groupLists names the groups that need a format level.
type groupLists struct {
	consumer nameList // with members of the consumer group protocol
	share    nameList
	streams  nameList // with members
}

// groupsInUse asks the leaders of all slots. After an error the lists are incomplete.
func (c *controller) groupsInUse(ctx context.Context) (inUse groupLists, err error) {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	var mu sync.Mutex
	err = c.eachSlot(make([]bool, c.term.Slots), func(leader slotService, slot int32) error {
		response, err := leader.InspectSlot(ctx, &peerv1.InspectSlotRequest{Slot: slot})
		mu.Lock()
		defer mu.Unlock()
		inUse.share.merge(nameList{response.GetShareGroups(), int(response.GetShareGroupCount())})
		inUse.streams.merge(nameList{response.GetStreamsGroups(), int(response.GetStreamsGroupCount())})
		inUse.consumer.merge(nameList{response.GetGroups(), int(response.GetGroupCount())})
		return err
	})
	if err != nil {
		err = fmt.Errorf("%w, so its groups cannot be checked: %w", errSlotUnavailable, err)
	}
	return inUse, err
}

// retireSlots returns nil when no slot has a record above the target level, and none can be added.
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
		return err
	}
	switch inUse, _ := c.groupsInUse(ctx); {
	case inUse.share.count > 0 && c.format.Target < clusterdir.ShareLevel && !c.format.Unsafe:
		return fmt.Errorf("share groups were created meanwhile (%s): raise the level again, or delete them with kaas format-level set --unsafe", inUse.share)
	case inUse.consumer.count > 0 && c.format.Target < clusterdir.CoordinatorLevel:
		return fmt.Errorf("waiting for the sessions of members that use the consumer group protocol to expire (%s)", inUse.consumer)
	case inUse.streams.count > 0:
		return fmt.Errorf("waiting for the sessions of the members of streams groups to expire (%s)", inUse.streams)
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
	shareIDs, err := plane.Groups.ShareGroups(ctx, int(r.GetSlot()))
	if err != nil {
		return nil, err
	}
	streamsIDs, err := plane.Groups.StreamsGroupsInUse(ctx, int(r.GetSlot()))
	if err != nil {
		return nil, err
	}
	return &peerv1.InspectSlotResponse{
		Groups: listNames(ids).first, GroupCount: int32(len(ids)), ShareGroups: listNames(shareIDs).first, ShareGroupCount: int32(len(shareIDs)),
		StreamsGroups: listNames(streamsIDs).first, StreamsGroupCount: int32(len(streamsIDs)),
	}, nil
}

func (l slotLeader) RetireSlot(ctx context.Context, r *peerv1.RetireSlotRequest) (*peerv1.RetireSlotResponse, error) {
	plane, err := l.plane.Get()
	if err != nil {
		return nil, err
	}
	format := l.broker.Format()
	if format.Epoch != r.GetEpoch() {
		return nil, fmt.Errorf("broker %d has not applied the level yet", l.broker.options.Node)
	}
	if format.Unsafe {
		if err := plane.Groups.DeleteDisabledShareGroups(ctx, int(r.GetSlot())); err != nil {
			return nil, err
		}
	}
	return &peerv1.RetireSlotResponse{}, plane.Groups.RetireDisabledFeatures(ctx, int(r.GetSlot()))
}
