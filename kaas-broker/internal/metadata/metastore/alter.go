package metastore

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Growth is a request to add partitions to a topic.
type Growth struct {
	Topic string
	Total int32 // the new partition count; higher than the current one
	// Replicas are a manual assignment of the new partitions, as in NewTopic.
	Replicas [][]int32
	// affinity is the configuration that selects the volumes of the new partitions; nil: the
	// topic's.
	affinity map[string]string
	// allowed replaces the checks for clients when the topic's declarer or mirror asks.
	allowed func(row *assignment.Topic) error
}

// CreatePartitions adds partitions to the topics of one request. When it returns, the new
// partitions of each topic without an error are durable and in the catalog. With validateOnly the
// outcomes are what the topics would be. Errors are ErrUnknownTopic, ErrInvalidPartitions,
// ErrPartitionLimit, ErrGuarded, ErrInvalidVolumeBinding, volumes.ErrOffline, an error of the
// assignment store, or a storage error.
//
// The partition count in the assignment is written last, and decides. A repeated call creates the
// directories above that count again, or keeps them as they are.
func (s *Store) CreatePartitions(ctx context.Context, growths []Growth, validateOnly bool) []Outcome {
	s.options.Volumes.AwaitOpening(ctx)
	all := make([]Outcome, len(growths))
	rows := make([]*assignment.Topic, len(growths)) // as they are before
	volumes := make([][]string, len(growths))       // of the new partitions
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		checks := s.checksOf(draft)
		checks.countPlanned(plannedOf(ctx))
		for i, g := range growths {
			if row, found := draft.Named(g.Topic); found {
				all[i].Err = s.mayGrow(row, g)
				if all[i].Err != nil {
					continue
				}
			}
			rows[i], volumes[i], all[i].Err = checks.growth(g)
		}
		return nil
	})
	if err != nil {
		return outcomes(len(growths), err)
	}
	if validateOnly {
		for i, g := range growths {
			if all[i].Err == nil {
				all[i].Topic = s.preview(g.Topic, g.Total, rows[i].Config)
				all[i].Topic.ID = rows[i].ID
			}
		}
		return all
	}
	s.makeGrown(ctx, growths, rows, volumes, all)
	ids := make([]uuid.UUID, len(growths))
	for i, row := range rows {
		if row != nil {
			ids[i] = row.ID
		}
	}
	s.awaitLeaders(ctx, ids)
	return s.shown(ctx, all, ids)
}

func (s *Store) mayGrow(row *assignment.Topic, g Growth) error {
	if g.allowed != nil {
		return g.allowed(row)
	}
	return cmp.Or(checkCopiedPartitions(row), s.mayAlter(row))
}

// growth validates a Growth, and returns the topic's row and the volumes of the new partitions. It
// counts those partitions if the Growth is valid.
func (c *checks) growth(g Growth) (*assignment.Topic, []string, error) {
	row, found := c.draft.Named(g.Topic)
	if !found || row.State != assignment.Live {
		return nil, nil, ErrUnknownTopic
	}
	present := int32(len(row.Partitions))
	if g.Total <= present {
		return nil, nil, fmt.Errorf("%w: there are %d already, %d would not be more", ErrInvalidPartitions, present, g.Total)
	}
	if err := cmp.Or(c.partitions(g.Total), c.partitionLimit(g.Topic, g.Total-present)); err != nil {
		return nil, nil, err
	}
	config := g.affinity
	if config == nil {
		config = row.Config
	}
	if err := c.store.checkReserved(g.Topic, row.Config, config); err != nil {
		return nil, nil, err
	}
	volumes, err := c.choose(config, row.Partitions, g.Total-present)
	if err != nil {
		return nil, nil, err
	}
	c.add(g.Topic, int(g.Total-present))
	return row, volumes, nil
}

// makeGrown creates the directories, and then writes the partition counts. Once begun, it finishes
// even if ctx ends.
func (s *Store) makeGrown(ctx context.Context, growths []Growth, rows []*assignment.Topic, volumes [][]string, all []Outcome) {
	ctx = context.WithoutCancel(ctx)
	var buildings []building
	var at []int // index in growths
	for i, g := range growths {
		if all[i].Err == nil {
			dirs := dirsOf(rows[i])
			dirs.Partitions = g.Total
			buildings, at = append(buildings, building{dirs, volumes[i], rows[i].Mirror.Follows(), rows[i].EpochFloor}), append(at, i)
		}
	}
	if len(buildings) == 0 {
		return
	}
	for n, err := range s.build(ctx, buildings) {
		all[at[n]].Err = err
	}
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		for _, i := range at {
			if all[i].Err == nil {
				all[i].Err = s.putGrown(draft, rows[i].ID, growths[i], volumes[i])
			}
		}
		return nil
	})
	for _, i := range at {
		if err != nil {
			all[i].Err = err
		}
	}
}

// putGrown validates again, because another change may have come first. volumes are those of the
// last partitions, whose directories exist.
func (s *Store) putGrown(draft *assignment.Draft, id uuid.UUID, g Growth, volumes []string) error {
	row, found := draft.Topic(id)
	if !found || row.State != assignment.Live {
		return ErrUnknownTopic
	}
	present := int32(len(row.Partitions))
	if g.Total <= present {
		return fmt.Errorf("%w: there are %d by now, %d would not be more", ErrInvalidPartitions, present, g.Total)
	}
	if s.limitOf(row.Name).Prefix != "" {
		if err := s.checksOf(draft).prefixLimit(row.Name, g.Total-present); err != nil {
			return err
		}
	}
	next := row.Clone()
	next.Partitions = append(next.Partitions, make([]assignment.Partition, g.Total-present)...)
	setVolumes(next, volumes[len(volumes)-int(g.Total-present):])
	s.place(draft, next, present)
	inheritReplicas(next, present)
	for i, replicas := range g.Replicas {
		if at := g.Total - int32(len(g.Replicas)-i); at >= present {
			s.assign(next, at, replicas)
		}
	}
	draft.Put(next)
	return nil
}

// Alteration changes the configuration of one topic.
type Alteration struct {
	Topic string
	// Change alters a copy of the topic's overrides (Kafka's dotted names); its error refuses the
	// alteration. It may be called more than once.
	Change func(overrides map[string]string) error
}

// AlterConfigs changes the configurations of the topics of one request. Those without an error are
// durable and in the catalog when it returns. With validateOnly the outcomes are what the topics
// would be. Errors are ErrUnknownTopic, ErrInvalidConfig, ErrGuarded, that of Change, or one of the
// assignment store's.
//
// All changes are one write of the assignment, which finds each topic by its id.
func (s *Store) AlterConfigs(ctx context.Context, alterations []Alteration, validateOnly bool) []Outcome {
	all := make([]Outcome, len(alterations))
	ids := make([]uuid.UUID, len(alterations))
	err := s.change(ctx, func(draft *assignment.Draft) error {
		configs := configTotal{store: s, bytes: s.totalsOf(draft).configBytes + plannedOf(ctx).ConfigBytes}
		for i, a := range alterations {
			next, err := s.altered(draft, a, &configs)
			all[i].Err = err
			if err != nil {
				continue
			}
			ids[i] = next.ID
			if validateOnly {
				all[i].Topic = s.preview(next.Name, int32(len(next.Partitions)), next.Config)
				all[i].Topic.ID = next.ID
				continue
			}
			draft.Put(next)
		}
		return nil
	})
	if err != nil {
		return outcomes(len(alterations), err)
	}
	if validateOnly {
		return all
	}
	s.notify()
	return s.shown(ctx, all, ids)
}

func (s *Store) altered(draft *assignment.Draft, a Alteration, configs *configTotal) (*assignment.Topic, error) {
	row, found := draft.Named(a.Topic)
	if !found || row.State != assignment.Live {
		return nil, ErrUnknownTopic
	}
	next := row.Clone()
	if next.Config == nil {
		next.Config = map[string]string{}
	}
	if err := a.Change(next.Config); err != nil {
		return nil, err
	}
	if maps.Equal(next.Config, row.Config) {
		return row, nil
	}
	if err := s.mayAlter(row); err != nil && !onlyResumesCleanup(row, next.Config) {
		return nil, err
	}
	if _, err := s.options.Resolve(next.Config); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalidConfig, err)
	}
	if err := cmp.Or(checkCopiedSettings(row, next.Config), s.checkAffinity(row, next.Config)); err != nil {
		return nil, err
	}
	if err := configs.grow(ConfigBytes(next.Config) - ConfigBytes(row.Config)); err != nil {
		return nil, err
	}
	return next, nil
}
