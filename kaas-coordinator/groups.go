package coordinator

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// Describe is a DescribeGroups request for one group. One that is not there is Dead, and so is
// one of another type than classic: see DescribeConsumers, DescribeShareGroup and DescribeStreams.
//
// Errors: ErrLoading, ErrNotCoordinator, and ctx's.
func (c *Coordinator) Describe(ctx context.Context, id string) (group.Description, error) {
	id = normal(id)
	d := group.Description{State: group.Dead}
	err := c.runAndAwaitCertain(ctx, id, func(led *leadership) {
		if e := led.groups[id]; e != nil {
			d = e.describe()
		}
	})
	if err != nil {
		return group.Description{}, err
	}
	return d, nil
}

// Listed is one group of a list.
type Listed struct {
	ID           string
	ProtocolType string // empty for a group that only commits
	State        group.State
	Type         group.Type
}

// List is a ListGroups request: all groups of the slots that are served here, sorted by id. Slots
// that are lost meanwhile or still load are left out: tools ask every broker and fail as a whole
// when one does. The error is ctx's.
func (c *Coordinator) List(ctx context.Context) ([]Listed, error) {
	return c.listWhere(ctx, func(*entry) bool { return true })
}

// ListPossibleReaders is List without the groups that have neither a member nor a committed offset in
// one of the topics. It lists all share groups.
func (c *Coordinator) ListPossibleReaders(ctx context.Context, topics map[string]bool) ([]Listed, error) {
	selected := func(topic string) bool { return topics[topic] }
	return c.listWhere(ctx, func(e *entry) bool {
		return e.state() != group.Empty || e.groupType() == group.Share || e.offsets.Count(selected) > 0
	})
}

func (c *Coordinator) listWhere(ctx context.Context, wanted func(*entry) bool) ([]Listed, error) {
	arrived := time.Now()
	served := c.all()
	lists := make([][]Listed, len(served))
	var work sync.WaitGroup
	for i, led := range served {
		work.Go(func() { lists[i] = led.list(ctx, arrived, wanted) })
	}
	work.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b Listed) int { return strings.Compare(a.ID, b.ID) })
	return all, nil
}

// list is empty for a slot that is lost meanwhile.
func (l *leadership) list(ctx context.Context, arrived time.Time, wanted func(*entry) bool) []Listed {
	var list []Listed
	err := l.runAndAwaitCertain(ctx, arrived, func() {
		for id, e := range l.groups {
			if wanted(e) {
				list = append(list, Listed{ID: id, ProtocolType: e.protocolType(), State: e.state(), Type: e.groupType()})
			}
		}
	})
	if err != nil {
		return nil
	}
	return list
}
