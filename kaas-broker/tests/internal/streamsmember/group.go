package streamsmember

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrTaskHeldTwice is the error of Check.
var ErrTaskHeldTwice = errors.New("a task is held twice")

// Members belong to one group.
type Members []*Member

// Describe returns a group's state, and its members as the coordinator knows them, ordered by id.
// They can go on with heartbeats, but have no topology to join again with.
func Describe(send Send, group string) (state string, members Members, _ error) {
	response, err := send(&kmsg.StreamsGroupDescribeRequest{Groups: []string{group}})
	if err != nil {
		return "", nil, err
	}
	g := response.(*kmsg.StreamsGroupDescribeResponse).Groups[0]
	for _, m := range g.Members {
		members = append(members, &Member{
			Group: group, ID: m.MemberID, Process: m.ProcessID, Epoch: m.MemberEpoch, Active: m.Assignment.ActiveTasks, Standby: m.Assignment.StandbyTasks,
		})
	}
	slices.SortFunc(members, func(a, b *Member) int { return cmp.Compare(a.ID, b.ID) })
	return g.State, members, kerr.ErrorForCode(g.ErrorCode)
}

// Heartbeat sends one for each member, and calls Check after each response. The group has settled
// if no member's epoch or tasks have changed.
func (all Members) Heartbeat(send Send) (settled bool, _ error) {
	settled = true
	for _, m := range all {
		before := *m
		if err := cmp.Or(m.Heartbeat(send), all.Check()); err != nil {
			return false, err
		}
		settled = settled && before.Acknowledged && m.Acknowledged && m.Epoch == before.Epoch
	}
	return settled, nil
}

// Check fails if a task is active on two members, or if a process holds it twice in any roles.
func (all Members) Check() error {
	active, held := map[string]bool{}, map[[2]string]bool{}
	for _, m := range all {
		for _, task := range names(m.Active) {
			if active[task] {
				return fmt.Errorf("%w: %s is active on two members: %v", ErrTaskHeldTwice, task, all)
			}
			active[task] = true
		}
		for _, task := range append(names(m.Active), names(m.Standby)...) {
			if held[[2]string{m.Process, task}] {
				return fmt.Errorf("%w: %s by process %s: %v", ErrTaskHeldTwice, task, m.Process, all)
			}
			held[[2]string{m.Process, task}] = true
		}
	}
	return nil
}

// Tasks counts those of all members.
func (all Members) Tasks() (active, standby int) {
	for _, m := range all {
		active, standby = active+len(names(m.Active)), standby+len(names(m.Standby))
	}
	return active, standby
}

// String has each member's epoch and tasks.
func (all Members) String() string {
	var lines []string
	for _, m := range all {
		lines = append(lines, fmt.Sprintf("%s of %s in epoch %d has %v and the standbys %v", m.ID, m.Process, m.Epoch, names(m.Active), names(m.Standby)))
	}
	return strings.Join(lines, "; ")
}

func names(tasks []kmsg.TaskIDs) (all []string) {
	for _, t := range tasks {
		for _, partition := range t.Partitions {
			all = append(all, fmt.Sprint(t.SubtopologyID, "_", partition))
		}
	}
	slices.Sort(all)
	return all
}
