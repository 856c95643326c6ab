package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// storeInterval is how often the active controller tries to store revocations that are only in
// memory.
const storeInterval = time.Second

// fullVolumeBrokers adds to a term of either mode what a full cluster directory has left undone:
// revocations that are only in memory, and the deletions of kaas free-space.
type fullVolumeBrokers struct {
	control.Brokers

	options  *Options
	policies *policy.Store // set by Open
}

func (o *Options) withFullVolume(brokers control.Brokers) control.Brokers {
	return &fullVolumeBrokers{Brokers: brokers, options: o}
}

func (b *fullVolumeBrokers) Prepare(ctx context.Context, assignments *assignment.Store) error {
	root := b.options.Stores.Cluster.Root()
	if known := b.options.Policies; known.Known() {
		if err := policy.StoreUnsaved(root, assignments.Current().Epoch, known.Current()); err != nil {
			return err
		}
	}
	// Before the first takeover, which would take the removed segments for damage.
	if _, err := metastore.ApplyRequests(root, assignments); err != nil {
		return err
	}
	return b.Brokers.Prepare(ctx, assignments)
}

func (b *fullVolumeBrokers) Open(assignments *assignment.Store, policies *policy.Store, arrived func([]active.Led)) {
	b.policies = policies
	b.Brokers.Open(assignments, policies, arrived)
}

func (b *fullVolumeBrokers) ConfigureStore(o *metastore.Options) {
	o.Requests = b.options.Stores.Cluster.Root()
	b.Brokers.ConfigureStore(o)
}

func (b *fullVolumeBrokers) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var storing sync.WaitGroup
	defer storing.Wait()
	defer cancel()
	storing.Go(func() { b.storeRevocations(ctx) })
	return b.Brokers.Run(ctx)
}

// storeRevocations runs until ctx ends.
func (b *fullVolumeBrokers) storeRevocations(ctx context.Context) {
	defer b.options.Unstored(false)
	for retry.Sleep(ctx, storeInterval) == nil {
		if b.policies.Unsaved() {
			_, _ = b.policies.Change(ctx, func(*policy.Policy) error { return nil }) // Unsaved tells
		}
		b.options.Unstored(b.policies.Unsaved())
	}
}
