package remoteowner

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

const parallelDeletes = 16

// Purge deletes the objects below the prefix of a deleted topic. It returns nil once the owner's
// listing is empty, or if the cluster has no tokens and so owns no objects.
func (m *Monitor) Purge(ctx context.Context, prefix string) error {
	for {
		page, err := m.listOwned(ctx, prefix, remote.PageSize)
		if err != nil || len(page) == 0 {
			return err
		}
		if err := m.deleteAll(ctx, page); err != nil {
			return err
		}
	}
}

// HasObjects reports whether Purge would delete anything.
func (m *Monitor) HasObjects(ctx context.Context, prefix string) (bool, error) {
	page, err := m.listOwned(ctx, prefix, 1)
	return len(page) > 0, err
}

// listOwned returns the first objects below a prefix, from a store that this cluster owns. An empty
// listing is the last one of a deleted topic, so it also removes the uploads of killed brokers.
func (m *Monitor) listOwned(ctx context.Context, prefix string, limit int) ([]remote.Object, error) {
	if used, err := m.site.Used(ctx); err != nil || !used {
		return nil, err
	}
	if m.site.Store == nil {
		return nil, errors.New("this cluster has used remote storage, but --remote-storage is not set")
	}
	if err := m.requireOK(); err != nil {
		return nil, err
	}
	listing, cancel := context.WithTimeout(ctx, QuietPeriod)
	defer cancel()
	page, err := m.site.Store.List(listing, prefix, "", limit)
	if err != nil {
		return nil, err
	}
	if err := m.Verify(ctx); err != nil || len(page) > 0 {
		return page, err
	}
	return nil, m.abortUploads(ctx, prefix)
}

func (m *Monitor) abortUploads(ctx context.Context, prefix string) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return remote.AbortUploads(ctx, m.unwrapped, prefix)
}

func (m *Monitor) deleteAll(ctx context.Context, objects []remote.Object) error {
	deletes, ctx := errgroup.WithContext(ctx)
	deletes.SetLimit(parallelDeletes)
	for _, object := range objects {
		deletes.Go(func() error {
			if err := errors.Join(ctx.Err(), m.requireOK()); err != nil {
				return err
			}
			return m.site.deleteObject(ctx, object.Key)
		})
	}
	return deletes.Wait()
}

func (m *Monitor) requireOK() error {
	if state, _ := m.Status(); state != OK {
		return stateError(state)
	}
	return nil
}
