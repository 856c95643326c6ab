package control

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/mirror"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/snapshot"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Term is the work of the active controller under one epoch. When a failed write leaves the state on
// disk unknown, the term ends and the next one reads it.
type Term struct {
	Options

	controller  *Controller
	brokers     Brokers
	assignments *assignment.Store
	policies    *policy.Store
	store       *metastore.Store
	mirrors     *mirror.Manager
	snapshots   *snapshot.Manager
	arrivals    arrivals
	usage       *usage.Table // nil without limits
}

// Begin starts a term. It reads the assignment and the policy, or imports the topics of a directory
// that has no assignment yet, and writes both under epoch, which is that of the caller's claim on
// the cluster directory. Changes go to the term from then on. The caller must End or Close it.
func (c *Controller) Begin(ctx context.Context, epoch storage.Epoch, brokers Brokers) (*Term, error) {
	t := &Term{Options: c.options, controller: c, brokers: brokers, arrivals: make(arrivals, 1)}
	if err := t.openStores(ctx, epoch); err != nil {
		return nil, t.Stores.ClusterDirError(err)
	}
	t.storeProtectionsAlone(ctx)
	t.usage = t.newUsageTable()
	c.usage.Store(t.usage)
	brokers.Open(t.assignments, t.policies, t.arrivals.offer)
	t.store = metastore.New(t.storeOptions())
	t.store.CheckMissingData(t.MissingData)
	t.mirrors = mirror.New(t.mirrorOptions())
	t.snapshots = snapshot.New(t.snapshotOptions())
	c.setTerm(t, t.store)
	return t, nil
}

func (t *Term) openStores(ctx context.Context, epoch storage.Epoch) (err error) {
	root := t.Stores.Cluster.Root()
	recorded := t.Stores.RecordedVersions(ctx)
	t.assignments, err = assignment.Open(root, assignment.Options{
		Epoch: int32(epoch), Controller: t.Config.BrokerID,
		Known:   recorded.Assignment,
		Check:   t.brokers.CheckClaim,
		Import:  t.importTopics,
		Publish: t.brokers.Publish,
		Logger:  t.Logger,
	})
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			t.assignments.Close()
		}
	}()
	if err := t.brokers.Prepare(ctx, t.assignments); err != nil {
		return err
	}
	retireImported(root, t.Logger.With().Str("cluster_dir", t.Config.ClusterDir).Logger())
	t.policies, err = policy.Open(root, policy.Options{
		Epoch: int32(epoch), Known: t.assignments.Current().Policy, Stored: recorded.Policy,
		Check: t.brokers.CheckClaim, Publish: t.publishPolicy, Logger: t.Logger,
	})
	return err
}

// publishPolicy names the new version in the assignment, so a broker that has confirmed the
// assignment has the policy too.
func (t *Term) publishPolicy(p *policy.Policy) {
	t.Policies.Apply(p)
	t.assignments.Tell(func(d *assignment.Draft) { d.SetPolicy(p.Version) })
}

func (t *Term) storeOptions() metastore.Options {
	o := metastore.Options{
		Assignments:    t.assignments,
		Catalog:        t.Catalog,
		Floor:          t.Stores.Cluster,
		Volumes:        t.Stores.Volumes,
		VolumeKnown:    t.Stores.Cluster.VolumeKnown,
		Resolve:        t.resolveTopic,
		KeptSettings:   t.keptSettings,
		MaxConfigBytes: t.MaxConfigBytes,
		CheckCapacity:  func(partitions int) error { return cmp.Or(t.Files.Check(partitions), t.CheckMemory(partitions)) },
		TopicLimit:     t.TopicLimit,
		Abandon:        t.DataPlane.CloseTopic,
		Returns:        returns{t},
		HasMirror:      t.hasMirror,
		SoftDelete:     t.longest(protection.SoftDeletion),
		Purge:          t.purgeRemote,
		ClearedAge:     t.Config.Storage.LeftoverRetention,
		PurgeDelay:     t.purgeDelay(),
		Forget:         t.DataPlane.DeleteOffsets,
		Logger:         t.Logger,

		EnforceGuards: t.Elected != nil,
	}
	if t.usage != nil {
		o.Usage = storeUsage{t.usage, t.Limits}
	}
	t.brokers.ConfigureStore(&o)
	return o
}

// resolveTopic also checks the settings of tiered storage. Every change of a topic's configuration
// passes here, whether a client or a KafkaTopic makes it.
func (t *Term) resolveTopic(overrides map[string]string) (topicconfig.Effective, error) {
	effective, err := t.Settings.Resolve(overrides)
	if effective.Remote.Enabled {
		err = cmp.Or(err, topicconfig.CheckTiering(t.Settings.Values(), overrides))
	}
	return effective, err
}

// Run does the controller's work until ctx ends, a store fails or the brokers end the term. It
// returns the reason, or nil.
func (t *Term) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { cancel(t.store.Run(ctx)) }) // returns early when the assignment store has ended
	work.Go(func() {
		select {
		case <-t.policies.Done():
			cancel(t.policies.Err())
		case <-ctx.Done():
		}
	})
	work.Go(func() { t.arrivals.record(ctx, t.store, t.Logger) })
	work.Go(func() { t.protectFiles(ctx) })
	work.Go(func() { t.awaitProtections(ctx) })
	work.Go(func() { t.recordCleanupDefaults(ctx) })
	work.Go(func() { t.sweepLeftovers(ctx) })
	work.Go(func() { t.sweepJournals(ctx) })
	work.Go(func() { t.runMirrors(ctx) })
	work.Go(func() { t.runSnapshots(ctx) })
	work.Go(func() { t.renewRemoteOwner(ctx) })
	if t.usage != nil {
		work.Go(func() { t.usage.Run(ctx) })
	}
	work.Go(func() { t.keepOffsetsTopic(ctx) })
	if t.Elected != nil {
		work.Go(func() { t.Elected(ctx, t) })
	}
	err := t.brokers.Run(ctx)
	cancel(err)
	return errors.Join(err, t.assignments.Err(), t.policies.Err())
}

// sweepJournals removes unused journals until ctx ends.
func (t *Term) sweepJournals(ctx context.Context) {
	if _, err := t.DataPlane.Await(ctx); err != nil { // the slots are open from then on
		return
	}
	unbinder := &journals.Unbinder{Store: t.Journals, Current: t.assignments.Current, Check: t.Stores.Claim.Check}
	sweeper := journals.Sweeper{Store: t.Journals, Dead: t.brokers.IsDead, UnbindSoftDeleted: unbinder.SoftDeleted, Logger: t.Logger}
	sweeper.Run(ctx)
}

// changePolicy makes an edit durable, and waits for the brokers to apply it. With
// active.ErrUnconfirmed the edit is durable all the same. It may run more than once.
func (t *Term) changePolicy(ctx context.Context, edit func(next *policy.Policy) error) (*policy.Policy, error) {
	changed, err := t.policies.ChangeBatched(ctx, edit)
	if err != nil {
		return changed, err
	}
	return changed, t.brokers.Propagated(ctx, t.assignments.Current().Version)
}

// End closes the term. Further changes wait for the next one.
func (t *Term) End() {
	t.controller.setTerm(nil, nil)
	t.Close()
}

// Close closes the last term of a process. Further changes fail.
func (t *Term) Close() {
	t.brokers.Close()
	t.controller.usage.Store(nil)
	t.policies.Close()
	t.assignments.Close()
}

// Assignment is the newest assignment of this term.
func (t *Term) Assignment() *assignment.Assignment { return t.assignments.Current() }

// Watch is assignment.Store.Watch.
func (t *Term) Watch(ch chan<- struct{}) (stop func()) { return t.assignments.Watch(ch) }

// Node is the broker that has this term.
func (t *Term) Node() Node { return t.controller.node }

// RemoveBroker forgets a dead broker. The error wraps declare.ErrRefused.
func (t *Term) RemoveBroker(node int32) error {
	if err := t.brokers.Remove(node); err != nil {
		return declare.Refuse(err)
	}
	return nil
}
