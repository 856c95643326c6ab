package metastore

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Access leads requests to the store of the present controller's epoch. While there is none,
// because a write has failed and the next epoch has not begun, requests wait for it as long as
// their clients do. It is safe for concurrent use.
type Access struct {
	mutex   sync.Mutex
	store   *Store
	changed chan struct{} // closed and replaced when store changes
}

// NewAccess returns one without a store.
func NewAccess() *Access { return &Access{changed: make(chan struct{})} }

// Set makes s the store that requests go to; nil: there is none now.
func (a *Access) Set(s *Store) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.store = s
	close(a.changed)
	a.changed = make(chan struct{})
}

// Problems are those of the present store.
func (a *Access) Problems() []Problem {
	a.mutex.Lock()
	s := a.store
	a.mutex.Unlock()
	if s == nil {
		return nil
	}
	return s.Problems()
}

func (a *Access) await(ctx context.Context) (*Store, error) {
	for {
		a.mutex.Lock()
		s, changed := a.store, a.changed
		a.mutex.Unlock()
		if s != nil {
			return s, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", ErrNoController, context.Cause(ctx))
		}
	}
}

// Made is that of the store.
func (a *Access) Made(ctx context.Context, name string) (*catalog.Topic, bool) {
	if requestOf(ctx) == "" {
		return nil, false
	}
	s, err := a.await(ctx)
	if err != nil {
		return nil, false
	}
	return s.Made(ctx, name)
}

// Deleted is that of the store.
func (a *Access) Deleted(ctx context.Context, name string, id uuid.UUID) (uuid.UUID, bool) {
	if requestOf(ctx) == "" {
		return uuid.Nil, false
	}
	s, err := a.await(ctx)
	if err != nil {
		return uuid.Nil, false
	}
	return s.Deleted(ctx, name, id)
}

// CreateTopics is that of the store, or ErrNoController for each topic.
func (a *Access) CreateTopics(ctx context.Context, topics []NewTopic, validateOnly bool) []Outcome {
	s, err := a.await(ctx)
	if err != nil {
		return outcomes(len(topics), err)
	}
	return s.CreateTopics(ctx, topics, validateOnly)
}

// CreatePartitions is that of the store, or ErrNoController for each topic.
func (a *Access) CreatePartitions(ctx context.Context, growths []Growth, validateOnly bool) []Outcome {
	s, err := a.await(ctx)
	if err != nil {
		return outcomes(len(growths), err)
	}
	return s.CreatePartitions(ctx, growths, validateOnly)
}

// AlterConfigs is that of the store, or ErrNoController for each topic.
func (a *Access) AlterConfigs(ctx context.Context, alterations []Alteration, validateOnly bool) []Outcome {
	s, err := a.await(ctx)
	if err != nil {
		return outcomes(len(alterations), err)
	}
	return s.AlterConfigs(ctx, alterations, validateOnly)
}

// DeleteTopics is that of the store, or ErrNoController for each topic.
func (a *Access) DeleteTopics(ctx context.Context, ids []uuid.UUID) []error {
	s, err := a.await(ctx)
	if err != nil {
		return slices.Repeat([]error{err}, len(ids))
	}
	return s.DeleteTopics(ctx, ids)
}

// SetTargets is that of the store, or ErrNoController for each target.
func (a *Access) SetTargets(ctx context.Context, targets []Target) []error {
	s, err := a.await(ctx)
	if err != nil {
		return slices.Repeat([]error{err}, len(targets))
	}
	return s.SetTargets(ctx, targets)
}

// SetReplicas is that of the store, or ErrNoController.
func (a *Access) SetReplicas(ctx context.Context, lists []ReplicaList) error {
	s, err := a.await(ctx)
	if err != nil {
		return err
	}
	return s.SetReplicas(ctx, lists)
}

// Arrived is that of the store, or ErrNoController.
func (a *Access) Arrived(ctx context.Context, topic uuid.UUID, partition int32, location assignment.Location) error {
	s, err := a.await(ctx)
	if err != nil {
		return err
	}
	return s.Arrived(ctx, topic, partition, location)
}
