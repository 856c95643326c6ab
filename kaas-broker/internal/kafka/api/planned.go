package api

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
)

// withPlanned passes a request's adminapi.Planned on to the metadata store, if the request only validates.
func withPlanned(ctx context.Context, tags *kmsg.Tags, validateOnly bool) context.Context {
	if !validateOnly {
		return ctx
	}
	planned, found, err := adminapi.Get[adminapi.Planned](tags)
	if !found || err != nil {
		return ctx
	}
	return metastore.WithPlanned(ctx, planned)
}
