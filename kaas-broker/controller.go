package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// controller is this broker as the controller of a cluster, for one epoch.
type controller struct {
	ledger  *assignment.Ledger
	decided *policy.Ledger
	store   *metastore.Store
	elected func(context.Context, *Term)
	format  func(context.Context) // works on the format level
	failure error                 // why there is nothing of these
}

// run works as controller until ctx ends, or returns why that is not possible any more.
func (c *controller) run(ctx context.Context) error {
	if c.store == nil {
		return c.failure
	}
	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	work.Go(func() { c.elected(ctx, &Term{ledger: c.ledger, store: c.store}) })
	work.Go(func() { c.format(ctx) })
	work.Go(func() {
		defer cancel()
		_ = awaitEnd(ctx, c.decided)
	})
	return cmp.Or(c.store.Run(ctx), c.decided.Err())
}

// awaitEnd returns why a ledger has ended, or nil when ctx has.
func awaitEnd(ctx context.Context, decided *policy.Ledger) error {
	select {
	case <-decided.Done():
		return decided.Err()
	case <-ctx.Done():
		return nil
	}
}

func (c *controller) close() {
	if c.decided != nil {
		c.decided.Close()
	}
	if c.ledger != nil {
		c.ledger.Close()
	}
}

// openOffice is takeOffice for a start. On a volume without any room nothing can be written: then
// topics and users are taken as they are, so that what can be served is, and the epoch begins when
// there is room.
func (b *Broker) openOffice() (*controller, error) {
	c, err := b.takeOffice()
	if !errors.Is(err, syscall.ENOSPC) && !errors.Is(err, syscall.EDQUOT) {
		return c, err
	}
	a, unread := assignment.Read(b.stores.Cluster.Root())
	if unread != nil {
		return nil, errors.Join(err, unread)
	}
	if err := b.policies.read(b.stores.Cluster.Root(), a.Policy); err != nil {
		return nil, err
	}
	b.follower.Apply(a)
	return &controller{failure: err}, nil
}

// takeOffice begins a controller's epoch: it reads the assignment, or the topics of a directory
// that has none yet, and the policy, and writes both under its own epoch. The cluster directory
// must have been claimed, except in memory, where nobody else is.
func (b *Broker) takeOffice() (*controller, error) {
	root := b.stores.Cluster.Root()
	o := assignment.Options{
		Epoch:      int32(b.stores.Claim.Epoch()),
		Controller: b.config.BrokerID,
		Import:     func() ([]*assignment.Topic, error) { return metastore.Import(root, b.stores.Data) },
		Publish:    b.follower.Apply,
		Logger:     b.log,
	}
	if b.config.Mode != config.ModeDev {
		o.Check = b.stores.Cluster.CheckClaim
	}
	ledger, err := assignment.Open(root, o)
	if err != nil {
		return nil, fmt.Errorf("cluster directory %s: %w", b.config.ClusterDir, err)
	}
	b.retireImported()
	decided, err := b.openPolicies(ledger, o.Check)
	if err != nil {
		ledger.Close()
		return nil, err
	}
	topics := b.metadata(ledger)
	topics.Abandon, topics.Forget = b.partitions.Abandon, b.groups.DeleteTopic
	c := &controller{ledger: ledger, decided: decided, store: metastore.New(topics), elected: b.elected}
	c.format = func(ctx context.Context) { b.format.Control(ctx, b.singleFormatTerm(ledger, decided)) }
	b.topics.Set(c.store)
	b.policies.set(&policyOffice{ledger: decided})
	return c, nil
}

// The pause before a new epoch begins behind one that has failed.
const (
	firstOfficePause = 50 * time.Millisecond
	lastOfficePause  = 5 * time.Second
)

// govern is the only broker's work as controller, until ctx ends. After a write that failed nobody
// knows what topics there are on the disk: then a new epoch begins, which reads them.
func (b *Broker) govern(ctx context.Context) error {
	failure := b.controller.run(ctx)
	for ctx.Err() == nil {
		b.topics.Set(nil)
		b.policies.set(nil)
		b.controller.close()
		if !b.beginNextEpoch(ctx, failure) {
			<-ctx.Done()
			return nil
		}
		failure = b.controller.run(ctx)
	}
	return nil
}

// beginNextEpoch tries until it has succeeded. It gives up when ctx ends, and when another process
// has taken the directory over: then watchCluster ends the broker.
func (b *Broker) beginNextEpoch(ctx context.Context, failure error) bool {
	for pause := firstOfficePause; failure != nil; pause = min(2*pause, lastOfficePause) {
		if errors.Is(failure, clusterdir.ErrFenced) {
			return false
		}
		b.log.Warn().Err(failure).Dur("pause", pause).Msg("topics could not be written; they are read again")
		select {
		case <-ctx.Done():
			return false
		case <-time.After(pause):
		}
		failure = b.renewOffice(ctx)
	}
	return true
}

// renewOffice begins the next epoch, unless another process has taken the directory over: two never
// fight over one.
func (b *Broker) renewOffice(ctx context.Context) error {
	if err := b.stores.Claim.Renew(ctx); err != nil {
		return err
	}
	next, err := b.takeOffice()
	if err != nil {
		return err
	}
	b.controller = next
	return nil
}
