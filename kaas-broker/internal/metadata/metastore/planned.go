package metastore

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
)

type plannedKey struct{}

// WithPlanned returns a context for a validation that counts earlier changes as made. It must not be
// used for a real change, whose limits the client could otherwise lift.
func WithPlanned(ctx context.Context, planned adminapi.Planned) context.Context {
	return context.WithValue(ctx, plannedKey{}, planned)
}

func plannedOf(ctx context.Context) adminapi.Planned {
	planned, _ := ctx.Value(plannedKey{}).(adminapi.Planned)
	return planned
}

func (c *checks) countPlanned(planned adminapi.Planned) {
	c.configs.bytes += planned.ConfigBytes
	for name, partitions := range planned.Partitions {
		c.add(name, int(partitions))
		c.folded[catalog.Fold(name)] = name
	}
}
