package consumergroup

import (
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Stored gathers the records of one group during a replay. It keeps the last value of each key and
// relates them only in Restore, because trimming changes the order of keys. The zero value is
// empty.
type Stored struct {
	headers  map[string]*header // at most one, without a name
	profiles map[string]*profile
	progress map[string]*progress
	targets  map[string]*storedTarget
	topics   map[string]*groupstate.Topic
	matches  map[string]*match
}

// Apply takes one record. An unknown version is a *slot.VersionError. Nothing is kept of its value.
func (s *Stored) Apply(r slot.Record) error {
	switch r.Key.Kind {
	case slot.KindConsumerGroup:
		return groupstate.Apply(&s.headers, r)
	case slot.KindConsumerMember:
		return groupstate.Apply(&s.profiles, r)
	case slot.KindConsumerAssignment:
		return groupstate.Apply(&s.progress, r)
	case slot.KindConsumerTarget:
		return groupstate.Apply(&s.targets, r)
	case slot.KindConsumerTopic:
		return groupstate.Apply(&s.topics, r)
	case slot.KindConsumerRegex:
		return groupstate.Apply(&s.matches, r)
	default:
		return nil
	}
}

// IsEmpty reports whether all keys of the group were removed.
func (s *Stored) IsEmpty() bool {
	return len(s.headers)+len(s.profiles)+len(s.progress)+len(s.targets)+len(s.topics)+len(s.matches) == 0
}

// Check returns slot.ErrCorrupt if the records are not those of a whole group. Each event is one
// batch, so no crash leaves such records.
func (s *Stored) Check() error {
	if s.headers[""] == nil {
		return fmt.Errorf("no %s record: %w", slot.KindConsumerGroup, slot.ErrCorrupt)
	}
	for id, p := range s.profiles {
		if s.progress[id] == nil || !slices.Contains([]memberState{stable, unrevoked, unreleased}, s.progress[id].State) ||
			(p.Classic != nil && len(p.Classic.Protocols) == 0) {
			return fmt.Errorf("member %q is incomplete: %w", id, slot.ErrCorrupt)
		}
	}
	for id := range s.targets {
		if s.profiles[id] == nil {
			return fmt.Errorf("target of unknown member %q: %w", id, slot.ErrCorrupt)
		}
	}
	if len(s.progress) != len(s.profiles) {
		return fmt.Errorf("assignment of an unknown member: %w", slot.ErrCorrupt)
	}
	return nil
}

// Restore returns the group of records that have passed Check. Timeouts start again; epochs and
// assignments stay as they are.
func Restore(id string, c Config, s *Stored, env Env) *Machine {
	m := New(id, c)
	m.header = *s.headers[""]
	for name, t := range s.topics {
		m.topics.Set(name, t)
	}
	for pattern, matched := range s.matches {
		m.matches.Set(pattern, matched)
		m.freshness[pattern] = freshness{at: env.Now, restored: true}
	}
	for memberID, p := range s.profiles {
		restored := &member{id: memberID, profile: p.sealed(), progress: s.progress[memberID], timeouts: &timeouts{}}
		if target := s.targets[memberID]; target != nil {
			restored.target = target.Partitions
		}
		if len(restored.Revoking) > 0 && restored.Classic == nil {
			restored.revokeBy = m.Watch(env.Now.Add(restored.rebalanceTimeout()))
		}
		m.extendSession(env, restored)
		m.members.Set(memberID, restored)
	}
	m.Commit()
	return m
}
