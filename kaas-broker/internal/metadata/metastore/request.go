package metastore

import (
	"context"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

type requestKey struct{}

// WithRequest names the client's request that the changes of a context belong to. A broker that has
// passed a request on and got no answer passes it on again under the same id: the rows of topics
// remember which request made or deleted them, also for the next controller.
func WithRequest(ctx context.Context, id string) context.Context {
	return context.WithValue(ctx, requestKey{}, id)
}

// requestOf is empty for a request that is never retried.
func requestOf(ctx context.Context) string {
	id, _ := ctx.Value(requestKey{}).(string)
	return id
}

// deletedSince names the topics that an earlier attempt of a request has made, and another request
// has deleted.
func deletedSince(draft *assignment.Draft, request string) map[string]bool {
	if request == "" {
		return nil
	}
	names := map[string]bool{}
	for _, row := range draft.Result().NotLive() {
		if row.Maker == request {
			names[row.Name] = true
		}
	}
	return names
}

// Made finds the topic that an earlier attempt of the same request has made under a name. One that
// is still being made is waited for.
func (s *Store) Made(ctx context.Context, name string) (*catalog.Topic, bool) {
	request := requestOf(ctx)
	if request == "" {
		return nil, false
	}
	changed := make(chan struct{}, 1)
	defer s.options.Assignments.Watch(changed)()
	for {
		row, found := s.options.Assignments.Current().Named(name)
		switch {
		case !found || row.Request != request:
			return nil, false
		case row.State == assignment.Live:
			s.awaitApplied(ctx)
			return s.options.Catalog.Snapshot().ByID(row.ID)
		case row.State != assignment.Making:
			return nil, false
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, false
		}
	}
}

// Deleted finds the topic that an earlier attempt of the same request has deleted. It is named as
// the client has named it: by its id, or with uuid.Nil by its name.
func (s *Store) Deleted(ctx context.Context, name string, id uuid.UUID) (uuid.UUID, bool) {
	request := requestOf(ctx)
	if request == "" {
		return uuid.Nil, false
	}
	for _, row := range s.options.Assignments.Current().NotLive() {
		if row.Request == request && isDeleted(row) && (row.ID == id || id == uuid.Nil && row.Name == name) {
			return row.ID, true
		}
	}
	return uuid.Nil, false
}
