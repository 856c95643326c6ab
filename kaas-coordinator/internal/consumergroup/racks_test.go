package consumergroup

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
)

// newRackRig has a member named for each rack. The leaders of topic a are in x, x, y and y.
func newRackRig(t *testing.T, assignor string, racks ...string) *rig {
	r := newRig(t)
	r.setLeaders(true, 0, 0, 1, 1)
	for _, rack := range racks {
		h := join(rack, "a")
		h.Assignor, h.RackID = &assignor, &rack
		_, err := r.send(h)
		must.Succeed(t, err)
	}
	return r
}

func (r *rig) setLeaders(stable bool, racks ...int32) {
	r.env.Racks = &consumer.Racks{Names: []string{"x", "y"}, Leaders: map[uuid.UUID][]int32{{'a', 1}: racks}, Stable: stable}
}

// expectLocality sends a member's heartbeat from a rack.
func (r *rig) expectLocality(id, rack string, epoch int32, local, remote int) {
	r.t.Helper()
	h := beat(id, r.m.members.Rows[id].Epoch)
	h.RackID = &rack
	_, err := r.send(h)
	must.Succeed(r.t, err)
	if gotLocal, gotRemote := r.m.Locality(r.env.Racks); r.m.Epoch() != epoch || gotLocal != local || gotRemote != remote {
		r.t.Fatalf("epoch %d with %d local and %d remote, want %d, %d, %d", r.m.Epoch(), gotLocal, gotRemote, epoch, local, remote)
	}
	r.checkLog()
}

func TestGroupFollowsStableRacksOnlyForAGain(t *testing.T) {
	r := newRackRig(t, "uniform", "y", "x")
	r.expectLocality("x", "x", 3, 4, 0)
	r.setLeaders(false, 1, 1, 0, 0)
	r.expectLocality("x", "x", 3, 0, 4)
	r.setLeaders(true, 1, 1, 0, 0)
	r.expectLocality("x", "x", 4, 4, 0)
	r.setLeaders(true, 1, 1, 1, 0)
	r.expectLocality("x", "x", 4, 3, 1)
}

func TestLoadedGroupFollowsRacks(t *testing.T) {
	r := newRackRig(t, "uniform", "y", "x")
	r.setLeaders(true, 1, 1, 0, 0)
	r.m = r.restored()
	r.expectLocality("x", "x", 4, 4, 0)
}

func TestChangedMemberRacksObeyTheAssignmentInterval(t *testing.T) {
	r := newRackRig(t, "uniform", "y", "x")
	r.env.Settings.AssignmentInterval = time.Second
	r.wait(time.Second)
	r.expectLocality("x", "y", 3, 2, 2) // a trial without a gain
	r.expectLocality("y", "x", 3, 0, 4)
	r.wait(time.Second)
	r.expectLocality("y", "x", 4, 4, 0)
}

func TestOtherGroupsIgnoreRacks(t *testing.T) {
	for assignor, racks := range map[string][]string{"range": {"x", "y"}, "uniform": {"unknown", "other"}} {
		r := newRackRig(t, assignor, racks...)
		r.setLeaders(true, 1, 1, 0, 0)
		r.expectLocality(racks[0], racks[0], 3, 0, 0)
	}
}

func TestRackWithoutMembersIsReadAtOnce(t *testing.T) {
	r := newRackRig(t, "uniform", "y", "x")
	r.setLeaders(false, 0, 0, 1, 1)
	_, err := r.send(beat("y", -1))
	must.Succeed(t, err)
	r.expect(beat("x", 3), "4 a0 a1 a2 a3")
}

func TestRebalanceForRacksBacksOffOnAFullVolume(t *testing.T) {
	r := newRackRig(t, "uniform", "y", "x")
	r.expectLocality("x", "x", 3, 4, 0)
	r.setLeaders(true, 1, 1, 0, 0)
	r.full = true
	r.refuses(beat("x", 3), errFull)
	r.expectLocality("x", "x", 3, 0, 4)
	r.full, r.env.Now = false, r.env.Now.Add(rackRetryBackoff)
	r.expectLocality("x", "x", 4, 4, 0)
}
