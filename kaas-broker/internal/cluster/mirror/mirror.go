package mirror

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// mirror is one mirror during one term.
type mirror struct {
	*Options

	name      string
	log       zerolog.Logger
	snapshots *atomic.Int64
	deleted   atomic.Bool
	// turn has an element during a change of the mirror's definition or topics.
	turn chan struct{}

	// These start the next run of a task early.
	wakeTopics, wakePromotions signal

	mu   sync.Mutex
	seen observations
}

// observations are what the tasks of a mirror have found in this term.
type observations struct {
	since   time.Time
	servers serverCache

	listing      listing                  // the newest; zero before the first
	watermarks   map[assignment.Key]int64 // the last known of the source
	unread       map[assignment.Key]bool  // the last attempt to read these watermarks has failed
	errors       [taskCount]error
	failingSince time.Time // while there are errors
	// topicsFor and groupsFor are the scopes of the last runs that have listed them.
	topicsFor, groupsFor scope

	copies     map[string]topicCopy
	reports    map[assignment.Key]report
	trends     map[uuid.UUID]trend
	lagUnknown map[string]time.Time // by topic: since when
	waits      map[uuid.UUID]string // what the promotion of a topic waits for

	groups      []adminapi.MirrorGroup
	groupCounts map[string]int // by topic
	importedAt  time.Time      // when the last imported snapshot was taken
	offsetsNote string
	noGroups    bool // the source lists none

	access accessState

	promotedAt     time.Time // of the last promotion
	forced         map[uuid.UUID]bool
	promotedGroups map[uuid.UUID]adminapi.PromotedGroups
}

func newMirror(g *Manager, name string) *mirror {
	return &mirror{
		Options: &g.options, name: name, log: g.options.Logger.With().Str("mirror", name).Logger(), snapshots: &g.snapshots,
		turn: make(chan struct{}, 1), wakeTopics: newSignal(), wakePromotions: newSignal(),
		seen: observations{
			since: time.Now(), groupCounts: map[string]int{},
			forced: map[uuid.UUID]bool{}, promotedGroups: map[uuid.UUID]adminapi.PromotedGroups{},
		},
	}
}

// definition is zero after the mirror's deletion.
func (m *mirror) definition() policy.Mirror { return m.Policy().Mirrors[m.name] }

// observe reads or changes the observations.
func (m *mirror) observe(use func(*observations)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	use(&m.seen)
}

// exclusively runs a change while no other change of this mirror runs. It must not wait for the
// source, or a forced promotion would.
func (m *mirror) exclusively(ctx context.Context, change func() error) error {
	select {
	case m.turn <- struct{}{}:
	case <-ctx.Done():
		return fmt.Errorf("wait for another change of mirror %s: %w", m.name, ctx.Err())
	}
	defer func() { <-m.turn }()
	if m.deleted.Load() {
		return notFound(m.name)
	}
	return change()
}

// edit changes the definition.
//
// The change is one write of the policy, for which the policy store checks the controller's claim.
func (m *mirror) edit(ctx context.Context, edit func(*policy.Mirror)) error {
	return m.editChecked(ctx, func(_ *policy.Policy, d *policy.Mirror) error {
		edit(d)
		return nil
	})
}

// editChecked is edit for a change that depends on the rest of the policy. An error changes nothing.
func (m *mirror) editChecked(ctx context.Context, edit func(*policy.Policy, *policy.Mirror) error) error {
	return m.changePolicy(ctx, func(next *policy.Policy) error {
		d, defined := next.Mirrors[m.name]
		if !defined {
			return notFound(m.name)
		}
		err := edit(next, &d)
		next.Mirrors[m.name] = d
		return err
	})
}

// rows are the topics of this mirror, promoted ones included.
func (m *mirror) rows() []*assignment.Topic {
	return filter(m.Assignments.Current().Topics(), func(t *assignment.Topic) bool { return t.Mirror.Name == m.name && t.HoldsName() })
}

// following are the topics of this mirror that are not promoted.
func (m *mirror) following() []*assignment.Topic {
	return filter(m.rows(), func(t *assignment.Topic) bool { return t.Mirror.Follows() })
}

// partitionsOf yields each partition of some topics, as this cluster and as the source names it.
func partitionsOf(rows ...*assignment.Topic) iter.Seq2[assignment.Key, offset.Partition] {
	return func(yield func(assignment.Key, offset.Partition) bool) {
		for _, row := range rows {
			for i := range int32(len(row.Partitions)) {
				if !yield(assignment.Key{Topic: row.ID, Partition: i}, offset.Partition{Topic: row.Name, Partition: i}) {
					return
				}
			}
		}
	}
}

// sourcePartitionsOf is the keys of partitionsOf, and those of the partitions that only the source
// has.
func (l listing) sourcePartitionsOf(row *assignment.Topic) []assignment.Key {
	keys := make([]assignment.Key, len(row.Partitions)+l.missingPartitions(row))
	for i := range keys {
		keys[i] = assignment.Key{Topic: row.ID, Partition: int32(i)}
	}
	return keys
}

func namesOf(rows []*assignment.Topic) []string {
	names := make([]string, len(rows))
	for i, row := range rows {
		names[i] = row.Name
	}
	return names
}

func idsOf(rows []*assignment.Topic) []uuid.UUID {
	ids := make([]uuid.UUID, len(rows))
	for i, row := range rows {
		ids[i] = row.ID
	}
	return ids
}

func filter[T any](all []T, keep func(T) bool) (kept []T) {
	for _, element := range all {
		if keep(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

// setOf returns a sorted list without duplicates. The definition's lists are such sets.
func setOf(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

func has(set []string, name string) bool {
	_, found := slices.BinarySearch(set, name)
	return found
}

func without(set, removed []string) []string {
	return filter(set, func(name string) bool { return !has(removed, name) })
}
