// Package testhook lets brokertest reach into a broker, without a public name in package broker.
package testhook

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-storage"
)

// Hooks are filled in by broker.Open if its context has them.
type Hooks struct {
	// Partition returns a partition that this broker leads. It waits for a running takeover.
	Partition func(ctx context.Context, topic string, index int32) (*storage.Partition, error)
}

type key struct{}

// With returns a context for broker.Open.
func With(ctx context.Context, h *Hooks) context.Context { return context.WithValue(ctx, key{}, h) }

// From returns nil outside of brokertest.
func From(ctx context.Context) *Hooks {
	h, _ := ctx.Value(key{}).(*Hooks)
	return h
}
