package ownership_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Partitions on an offline volume are distinguished from those that fail for other reasons.
func TestPartitionsOfAnOfflineVolumeAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine, err := storage.NewEngine(storage.Options{})
		must.Succeed(t, err)
		topic := &catalog.Topic{Name: "t", ID: uuid.New(), Partitions: 3, Locations: []assignment.Location{{Volume: "bulk"}, {Volume: "nowhere"}, {Volume: "bulk"}}}
		all := catalog.New()
		all.Update([]*catalog.Topic{topic}, nil)
		m := ownership.New(ownership.Options{Engine: engine, Catalog: all, Volumes: volumes.Fixed([]config.Volume{{Name: "default"}, {Name: "bulk"}}, nil)})
		ctx, cancel := context.WithCancel(t.Context())
		ran := make(chan error, 1)
		go func() { ran <- m.Run(ctx) }()
		synctest.Wait()
		if h := m.Health(); len(h.Failed) != 3 || h.Offline != 2 {
			t.Errorf("%d away of %+v", h.Offline, h.Failed)
		}
		cancel()
		must.Succeed(t, <-ran)
		must.Succeed(t, errors.Join(m.Shutdown(context.Background()), engine.Close()))
	})
}
