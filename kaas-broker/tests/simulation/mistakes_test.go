package simulation

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// Each of these rules of the cluster is needed: without it some seed fails. doc.go says how many it
// took.
func TestMistakesAreFound(t *testing.T) {
	testtier.Nightly(t)
	bubble.Finds(t, 1000, map[string]bubble.Change{
		"no check of the claim behind a write": {
			File: "../../../kaas-storage/commit.go",
			Old:  "if err := p.claim.Check(); err != nil {",
			New:  "if err := error(nil); err != nil {",
		},
		"whoever takes a partition does not follow it to where it has moved": {
			File: "../../../kaas-storage/internal/logdir/listing.go",
			Old:  "	case n.Moved != nil:\n",
			New:  "	case false:\n",
		},
		"appends go on during the last step of a move": {
			File: "../../../kaas-storage/move.go",
			Old:  "if err := m.p.pause(); err != nil {",
			New:  "if err := error(nil); err != nil {",
		},
	}, playSeed)
}

// The controller also checks its claim before a change, so random schedules rarely need the check
// after it.
func TestControllerMistakesAreFound(t *testing.T) {
	bubble.Finds(t, 2, map[string]bubble.Change{
		"no check of the claim behind a change of topics": {
			File: "../../internal/cluster/control/term.go",
			Old:  "		Check:   t.brokers.CheckClaim,\n",
		},
		"no check of the claim behind a change of users": {
			File: "../../internal/cluster/control/term.go",
			Old:  "Check: t.brokers.CheckClaim, Publish: t.publishPolicy,",
			New:  "Publish: t.publishPolicy,",
		},
	}, playInterruptedChanges)
}

// The same for the rules about damage and full volumes.
func TestStorageMistakesAreFound(t *testing.T) {
	const engine = "../../../kaas-storage/"
	bubble.Finds(t, 200, map[string]bubble.Change{
		"a wrong checksum in a tail is taken for a crash": {
			File: engine + "internal/recovery/taildamage.go",
			Old:  `return claimed, "has a wrong checksum"`,
			New:  `return 0, ""`,
		},
		"a repair does not name the lost offsets": {
			File: engine + "internal/recovery/repairscan.go",
			Old:  "s.old.FirstLocal()); first <= last {",
			New:  "s.old.FirstLocal()); false {",
		},
		"a repair continues at an end that it does not know": {
			File: engine + "internal/recovery/repair.go",
			Old:  "\tr.report.EndUnknown = true\n",
		},
		"a full volume never takes appends again": {
			File: engine + "internal/volume/reserve.go",
			Old:  "if v.Full() && (m.usage.Free",
			New:  "if v.Full() || (m.usage.Free",
		},
	}, playSeed)
}

// A crash is never damage. Few random schedules tear a write, but these power failures do.
func TestFalseDamageIsFound(t *testing.T) {
	bubble.Finds(t, 20, map[string]bubble.Change{"a torn write is taken for damage": {
		File: "../../../kaas-storage/internal/recovery/tailwalk.go",
		Old:  `w.end, w.old); cause != "" {`,
		New:  "w.end, w.old); true {",
	}, "a stored end is beyond the durable records": {
		File: "../../../kaas-storage/durableend.go",
		Old:  "c.durable.Offset = c.p.watermark.Load()",
		New:  "c.durable.Offset = c.p.watermark.Load() + 1",
	}}, playPowerOff)
}

// The same for the rules of the consumer group protocol.
func TestGroupMistakesAreFound(t *testing.T) {
	const coordinator = "../../../kaas-coordinator/"
	bubble.Finds(t, 200, map[string]bubble.Change{
		"a partition is handed over before its revocation is acknowledged": {
			File: coordinator + "internal/consumergroup/index.go",
			Old:  "range p.Revoking {",
			New:  "range p.Revoking[:0] {",
		},
		"a heartbeat is answered before it is durable and the claim is checked": {
			File: coordinator + "heartbeat.go",
			Old:  "c.awaitCertainInTime(ctx, led, answer, arrived); err != nil {",
			New:  "answer, answer.refusal; err != nil {",
		},
		"a member's epoch and assignment are stored only with its subscription": {
			File: coordinator + "internal/consumergroup/records.go",
			Old:  "groupstate.Change(w, slot.KindConsumerAssignment, id, old.progress, row.progress)",
			New:  "if old.profile != row.profile { groupstate.Change(w, slot.KindConsumerAssignment, id, old.progress, row.progress) }",
		},
		"a commit is not fenced by the member epoch": {
			File: coordinator + "internal/consumergroup/offsets.go",
			Old:  " && member.grantedSince(who.Generation, partitions)",
		},
		"a new coordinator forgets the group's topics": {
			File: coordinator + "internal/consumergroup/restore.go",
			Old:  "m.topics.Set(name, t)",
			New:  "_, _ = name, t",
		},
	}, playSeed)
}

// A broker that takes a partition asks, once it holds a claim, whether it still may.
func TestUnassignedTakeoverIsFound(t *testing.T) {
	bubble.Finds(t, 2, map[string]bubble.Change{"a new leader does not check its assignment": {
		File: "../../internal/leader/ownership/takeovers.go",
		Old:  "return m.checkAssigned(e.key, at, t.location)",
		New:  "return nil",
	}}, playFrozenNewLeader)
}

func TestWrongResetIsFound(t *testing.T) {
	bubble.Finds(t, 1, map[string]bubble.Change{"OFFSET_OUT_OF_RANGE needs no claim check": {
		File: "../../internal/kafka/api/claim.go",
		Old:  "case kerr.NotLeaderForPartition.Code,",
		New:  "case kerr.OffsetOutOfRange.Code, kerr.NotLeaderForPartition.Code,",
	}}, playWokenLeader)
}

// Random schedules rarely deliver a late marker while the next transaction has staged offsets.
func TestLateMarkerIsFound(t *testing.T) {
	bubble.Finds(t, 10, map[string]bubble.Change{
		"offsets by markers without identity": {
			File: "../../../kaas-coordinator/marker.go",
			Old:  "if found && m.Identity <= last.Identity {",
			New:  "if found && false && m.Identity <= last.Identity {",
		},
	}, playLateMarker)
}

// The same for the rules of share groups.
func TestShareMistakesAreFound(t *testing.T) {
	const state, leader = "../../../kaas-coordinator/share/state.go", "../../internal/leader/sharepartition/"
	bubble.Finds(t, 200, map[string]bubble.Change{
		"a write is not fenced by the state epoch": {
			File: state,
			Old:  " || stored.Epoch != w.Epoch",
		},
		"the state is not cut where the log has lost its tail": {
			File: leader + "load.go",
			Old:  "state.Cut(end)",
			New:  "state.Progress",
		},
		"an acknowledgement is confirmed before it is durable": {
			File: leader + "partition.go",
			Old:  "confirmed > t.applied",
			New:  "confirmed > 0",
		},
		"a fetch takes locked records": {
			File: leader + "selection.go",
			Old:  "!unfinished.isAcquired()",
			New:  "true",
		},
	}, playShareGroup)
}
