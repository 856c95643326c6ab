package metastore

import "context"

// Quota counts partitions that a client creates or deletes. An error means that the client must wait.
type Quota func(partitions int32, validateOnly bool) error

type quotaKey struct{}

// WithQuota returns a context whose changes count against a client's controller mutation quota.
func WithQuota(ctx context.Context, quota Quota) context.Context {
	return context.WithValue(ctx, quotaKey{}, quota)
}

// TakeQuota calls the Quota of ctx, if it has one.
func TakeQuota(ctx context.Context, partitions int32, validateOnly bool) error {
	if quota, has := ctx.Value(quotaKey{}).(Quota); has {
		return quota(partitions, validateOnly)
	}
	return nil
}
