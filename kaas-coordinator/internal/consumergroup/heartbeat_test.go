package consumergroup

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// revoking returns a group in which x, at epoch 2, has to revoke a2 and a3 for y, at epoch 3.
func revoking(t *testing.T) *rig {
	r := newRig(t)
	r.expect(join("x", "a"), "2 a0 a1 a2 a3")
	r.expect(join("y", "a"), "3")
	r.expect(beat("x", 2), "2 a0 a1")
	return r
}

// settled continues revoking until both are at epoch 3.
func settled(t *testing.T) *rig {
	r := revoking(t)
	r.expect(owning("x", 2, "a0 a1"), "3 unchanged")
	r.expect(beat("y", 3), "3 a2 a3")
	return r
}

func TestPartitionMovesOnlyAfterItsRevocation(t *testing.T) {
	r := revoking(t)
	r.expect(beat("y", 3), "3 unchanged")
	r.expect(owning("x", 2, "a0 a1 a3"), "2 unchanged")
	r.expect(beat("y", 3), "3 unchanged")
	if r.m.State() != group.Reconciling {
		t.Errorf("state is %v", r.m.State())
	}
	r.expect(owning("x", 2, "a0 a1"), "3 unchanged")
	if len(r.written) != 1 || r.written[0].Key != (slot.Key{Kind: slot.KindConsumerAssignment, ID: "g", Name: "x"}) {
		t.Errorf("one member's step wrote %v", r.written)
	}
	r.expect(beat("y", 3), "3 a2 a3")
	if r.m.State() != group.Stable {
		t.Errorf("state is %v", r.m.State())
	}
}

func TestSteadyHeartbeatWritesAndAllocatesNothing(t *testing.T) {
	r := settled(t)
	request, err := Prepare("g", beat("x", 3), r.config)
	must.Succeed(t, err)
	allocations := testing.AllocsPerRun(10, func() {
		_, err := r.m.Heartbeat(r.env, &request)
		if records, _ := r.m.Changes(); err != nil || len(records) > 0 {
			t.Fatal(records, err)
		}
		r.m.Commit()
	})
	if allocations > 0 {
		t.Errorf("%v allocations", allocations)
	}
}

func TestEpochs(t *testing.T) {
	r := settled(t)
	r.refuses(beat("x", 4), consumer.ErrFencedEpoch)
	r.refuses(owning("x", 1, "a0"), consumer.ErrFencedEpoch)
	r.refuses(beat("x", 2), consumer.ErrFencedEpoch)
	r.refuses(owning("x", 2, "a0 a2"), consumer.ErrFencedEpoch)
	r.refuses(beat("z", 3), group.ErrUnknownMember)
	r.expect(owning("x", 2, "a0 a1"), "3 unchanged") // the response with epoch 3 was lost
	r.expect(join("x", "a"), "3 a0 a1")
}

func TestTimeouts(t *testing.T) {
	r := revoking(t)
	r.wait(29 * time.Second)
	r.expect(beat("x", 2), "2 unchanged")
	r.expect(beat("y", 3), "3 unchanged")
	r.wait(time.Second)
	r.expectMembers("y") // x was alive, but did not revoke
	r.expect(beat("y", 3), "4 a0 a1 a2 a3")
	r.wait(44 * time.Second)
	r.expectMembers("y")
	r.wait(time.Second)
	r.expectMembers()
	if len(r.log) != 1 {
		t.Errorf("an empty group has the keys %v", r.log)
	}
}

func TestRebalanceTimeoutRunsAfterAFailover(t *testing.T) {
	r := revoking(t)
	r.m = r.restored()
	r.wait(30 * time.Second)
	r.expectMembers("y")
}

func TestAssignmentInterval(t *testing.T) {
	r := newRig(t)
	r.env.Settings.AssignmentInterval = time.Second
	r.expect(join("x", "a", "b"), "2 a0 a1 a2 a3 b0 b1")
	r.expect(join("y", "b"), "2")
	fewer := beat("x", 2)
	fewer.Topics = []string{"a"}
	r.expect(fewer, "2 a0 a1 a2 a3") // an unsubscribed topic does not wait for the target
	if r.m.State() != group.Assigning {
		t.Errorf("state is %v", r.m.State())
	}
	r.wait(time.Second)
	r.expect(owning("x", 2, "a0 a1 a2 a3"), "4 unchanged")
	r.expect(beat("y", 2), "4 b0 b1")
}

func TestStaticMember(t *testing.T) {
	r := newRig(t)
	r.expect(static("i", join("x", "a")), "2 a0 a1 a2 a3")
	r.expect(static("i", join("x", "a")), "2 a0 a1 a2 a3") // the response was lost
	r.refuses(static("i", join("y", "a")), consumer.ErrUnreleasedInstance)
	r.expect(static("i", beat("x", -2)), "-2 unchanged")
	r.expect(static("i", join("y", "a")), "2 a0 a1 a2 a3")
	r.refuses(static("i", beat("x", 2)), group.ErrFencedInstance)
	r.expect(static("i", beat("y", -2)), "-2 unchanged")
	r.wait(45 * time.Second)
	r.expectMembers()
}

func TestTopicGrowsVanishesAndReturns(t *testing.T) {
	r := newRig(t)
	r.expect(join("x", "b"), "2 b0 b1")
	r.setTopics(r.topics.with("a", 1, 5))
	r.expect(beat("x", 2), "2 unchanged")
	r.setTopics(r.topics.with("b", 1, 3))
	r.expect(beat("x", 2), "3 b0 b1 b2")
	r.setTopics(r.topics.with("b", 1, 0))
	r.expect(beat("x", 3), "3")
	r.setTopics(r.topics.with("b", 2, 1))
	r.expect(owning("x", 3, ""), "5 b0'")
}

func TestSnapshotBehindThePredecessorRevokesNothing(t *testing.T) {
	for name, behind := range map[string]*catalog{
		"no topic":         {},
		"fewer partitions": new(catalog).with("b", 2, 1),
		"earlier topic":    new(catalog).with("b", 1, 9),
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.setTopics(r.topics.with("b", 2, 2))
			r.expect(matching("b", join("x")), "1")
			r.resolve("x", nil)
			r.expect(beat("x", 1), "2 b0' b1'")
			r.m = r.restored()
			r.setTopics(behind)
			r.expect(beat("x", 2), "2 unchanged")
			r.resolve("x", nil)
			r.expect(beat("x", 2), "2 unchanged")
			if r.m.Epoch() != 2 {
				t.Errorf("the group epoch rose to %d", r.m.Epoch())
			}
		})
	}
}

func TestCommitEpochs(t *testing.T) {
	for name, c := range map[string]struct {
		member        string
		epoch         int32
		partition     int32
		transactional bool
		want          error
	}{
		"current epoch, any partition":    {"x", 3, 3, false, nil},
		"older epoch, held since":         {"x", 2, 0, false, nil},
		"older epoch, revoked":            {"x", 2, 2, false, consumer.ErrStaleEpoch},
		"older epoch, granted later":      {"y", 2, 2, false, consumer.ErrStaleEpoch},
		"newer epoch":                     {"x", 4, 0, false, consumer.ErrStaleEpoch},
		"stale in a transaction":          {"x", 2, 2, true, consumer.ErrStaleEpoch},
		"unknown member":                  {"z", 3, 0, false, group.ErrUnknownMember},
		"administrator":                   {"", -1, 0, false, group.ErrUnknownMember},
		"transaction without a member id": {"", -1, 0, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			one := func(yield func(uuid.UUID, int32) bool) { yield(uuid.UUID{'a', 1}, c.partition) }
			wants(t, settled(t).m.CheckCommit(group.Identity{MemberID: c.member, Generation: c.epoch}, c.transactional, one), c.want)
		})
	}
}

func TestRefusals(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*consumer.Heartbeat)
		want   error
	}{
		"blank member id":     {func(h *consumer.Heartbeat) { h.MemberID, h.RequireMemberID = " ", true }, consumer.ErrInvalidRequest},
		"no timeout":          {func(h *consumer.Heartbeat) { h.RebalanceTimeout = unchanged }, consumer.ErrInvalidRequest},
		"owns partitions":     {func(h *consumer.Heartbeat) { h.Owned = parse("a0") }, consumer.ErrInvalidRequest},
		"no subscription":     {func(h *consumer.Heartbeat) { h.Topics = nil }, consumer.ErrInvalidRequest},
		"dynamic member, -2":  {func(h *consumer.Heartbeat) { h.Epoch = -2 }, consumer.ErrInvalidRequest},
		"unknown assignor":    {func(h *consumer.Heartbeat) { h.Assignor = new("sticky") }, consumer.ErrUnsupportedAssignor},
		"long member id":      {func(h *consumer.Heartbeat) { h.MemberID = strings.Repeat("m", maxIDBytes+1) }, consumer.ErrInvalidRequest},
		"too many topics":     {func(h *consumer.Heartbeat) { h.Topics = make([]string, maxTopics+1) }, consumer.ErrInvalidRequest},
		"huge subscription":   {func(h *consumer.Heartbeat) { h.Topics = []string{strings.Repeat("t", maxSubscriptionBytes)} }, consumer.ErrInvalidRequest},
		"invalid expression":  {func(h *consumer.Heartbeat) { h.Regex = new("a)(") }, consumer.ErrInvalidRegex},
		"long expression":     {func(h *consumer.Heartbeat) { h.Regex = new(strings.Repeat("a", maxRegexBytes+1)) }, consumer.ErrInvalidRegex},
		"expression too wide": {func(h *consumer.Heartbeat) { h.Regex = new(strings.Repeat("(ab){1000}", 6)) }, consumer.ErrInvalidRegex},
	} {
		t.Run(name, func(t *testing.T) {
			h := join("z", "a")
			c.change(&h)
			settled(t).refuses(h, c.want)
		})
	}
}

func TestGroupMemoryIsBounded(t *testing.T) {
	r := newRig(t)
	large := strings.Repeat("t", maxSubscriptionBytes-2*memberOverhead)
	for i := range maxGroupBytes/maxSubscriptionBytes + 1 {
		request, err := Prepare("g", join(fmt.Sprint(i), large), r.config)
		must.Succeed(t, err)
		if _, err = r.m.Heartbeat(r.env, &request); i == maxGroupBytes/maxSubscriptionBytes {
			wants(t, err, group.ErrGroupMaxSize)
			return
		}
		must.Succeed(t, err)
		r.m.Commit()
	}
}

func TestGroupLimits(t *testing.T) {
	r := newRig(t)
	for i := range maxRegexes {
		_, err := r.send(matching(fmt.Sprint("t", i), join(fmt.Sprint("m", i))))
		must.Succeed(t, err)
	}
	r.refuses(matching("another", join("x")), consumer.ErrInvalidRegex)
	r.expect(matching("t0", join("x")), "1")
	r.m.config.MaxSize = r.m.Size()
	r.refuses(join("y"), group.ErrGroupMaxSize)
	r.expect(beat("x", 1), "1 unchanged")
}

func TestChangeOfThePreferredAssignorRebalances(t *testing.T) {
	for name, restarts := range map[string]bool{"static members restart": true, "members send a heartbeat": false} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.expect(static("x", join("x", "a")), "2 a0 a1 a2 a3")
			r.expect(static("y", join("y")), "2")
			r.expect(static("z", join("z")), "2")
			// The second vote makes the majority, and the third changes nothing.
			for _, step := range []struct{ id, want string }{{"z", "2"}, {"y", "3"}, {"x", "3 a0 a1 a2 a3"}} {
				h := static(step.id, join(step.id, r.m.members.Rows[step.id].Topics...))
				if h.Assignor = new("uniform"); !restarts {
					h.Epoch = 2
				}
				r.expect(h, step.want)
			}
		})
	}
}
