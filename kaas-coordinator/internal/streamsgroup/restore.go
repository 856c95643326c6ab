package streamsgroup

import (
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/topology"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// Stored gathers the records of one group during a replay. It keeps the last value of each key and
// relates them only at the end, because trimming changes their order. The zero value is empty.
type Stored struct {
	headers    map[string]*header           // at most one, without a name
	topologies map[string]*streams.Topology // likewise
	topics     map[string]*groupstate.Topic
	profiles   map[string]*profile
	progress   map[string]*progress
	targets    map[string]*storedTarget
}

// Apply takes one record. An unknown version is a *slot.VersionError. Nothing is kept of its value.
func (s *Stored) Apply(r slot.Record) error {
	switch r.Key.Kind {
	case slot.KindStreamsGroup:
		return groupstate.Apply(&s.headers, r)
	case slot.KindStreamsTopology:
		return groupstate.Apply(&s.topologies, r)
	case slot.KindStreamsTopic:
		return groupstate.Apply(&s.topics, r)
	case slot.KindStreamsMember:
		return groupstate.Apply(&s.profiles, r)
	case slot.KindStreamsAssignment:
		return groupstate.Apply(&s.progress, r)
	case slot.KindStreamsTarget:
		return groupstate.Apply(&s.targets, r)
	default:
		return nil
	}
}

// IsEmpty reports whether all keys of the group were removed.
func (s *Stored) IsEmpty() bool {
	return len(s.headers)+len(s.topologies)+len(s.topics)+len(s.profiles)+len(s.progress)+len(s.targets) == 0
}

// Check returns slot.ErrCorrupt if the records are not those of a whole group. Each event is one
// batch, so no crash leaves such records.
func (s *Stored) Check() error {
	h, t := s.headers[""], s.topologies[""]
	if h == nil || t == nil || len(s.progress) != len(s.profiles) {
		return fmt.Errorf("records of a streams group are missing: %w", slot.ErrCorrupt)
	}
	// A later release that refuses more topologies must still accept the stored ones.
	if err := topology.Check(t); err != nil {
		return fmt.Errorf("%w: %w", err, slot.ErrCorrupt)
	}
	unknown := func(g grant) bool {
		return g.subtopology < 0 || int(g.subtopology) >= len(t.Subtopologies) || g.partition < 0
	}
	active := map[task]bool{}
	for id, p := range s.progress {
		if s.profiles[id] == nil || p.Epoch > h.AssignmentEpoch {
			return fmt.Errorf("assignment of member %q does not fit the group: %w", id, slot.ErrCorrupt)
		}
		for g := range p.allGrants {
			if unknown(g) || (g.isActive() && active[g.task]) {
				return fmt.Errorf("member %q has an unknown task, or another member's: %w", id, slot.ErrCorrupt)
			}
			active[g.task] = active[g.task] || g.isActive()
		}
	}
	for id, target := range s.targets {
		if s.profiles[id] == nil || slices.ContainsFunc(target.Tasks, unknown) {
			return fmt.Errorf("target of member %q does not fit the group: %w", id, slot.ErrCorrupt)
		}
	}
	return nil
}

// Restore returns the group of records that have passed Check. Timeouts start again; epochs and
// assignments stay as they are.
func Restore(id string, s *Stored, env Env) *Machine {
	m := New(id)
	m.header, m.layout = *s.headers[""], newLayout(s.topologies[""])
	for name, t := range s.topics {
		m.topics.Set(name, t)
	}
	_ = m.resolve(env) // fails only if a repair has lost rows, which the next heartbeat refreshes
	for memberID, p := range s.profiles {
		restored := &member{id: memberID, profile: p, progress: s.progress[memberID], target: valueOf(s.targets[memberID]).Tasks, session: new(time.Time)}
		if len(restored.Revoking) > 0 {
			restored.revokeBy = m.Watch(env.Now.Add(restored.rebalanceTimeout()))
		}
		m.extendSession(env, restored)
		m.members.Set(memberID, restored)
	}
	m.targetLost = m.Size() > 0 && m.header.AssignmentEpoch == m.header.Epoch && !m.isTargetWhole()
	m.Commit()
	return m
}

// isTargetWhole reports whether each task is active in exactly one target, and the reconciled
// members have theirs.
func (m *Machine) isTargetWhole() bool {
	var active grants
	for _, member := range m.members.Rows {
		if member.isReconciled(m.header.AssignmentEpoch) && !member.Assigned.equalRoles(member.target) {
			return false
		}
		for _, g := range member.target {
			if g.isActive() {
				active = append(active, g)
			}
		}
	}
	return len(active) == m.tasks && len(active.sorted()) == m.tasks
}
