package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/slotreplay"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// parallelClones is how many partitions are open at a time, to hide a file server's latency.
const parallelClones = 8

// neverTrim is more bytes than a coordinator partition has.
const neverTrim = 1 << 50

// cloneBuilder stages the partitions of a clone, so that any broker can take them over.
type cloneBuilder struct {
	*attempt

	request adminapi.CloneTopic
	source  *source
	engine  *storage.Engine
	stages  map[string]*snapshots.Stage // by volume
	done    atomic.Int64                // partitions, with the coordinator's

	// The results, which only a successful run leaves to its caller.
	clone  *metastore.Clone
	result adminapi.CloneState
	noting sync.Mutex // guards result.Damaged
}

// run takes as long as partitions are finished, and gives up on a volume that hangs.
func (b *cloneBuilder) run(ctx context.Context, read sourceReader) error {
	if len(b.cloning) > 0 { // waiting for it would hold up the snapshots too
		return errors.New("an earlier clone still waits for a volume; see kaas status")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var before int64
	call := vfs.BoundedCall{Slots: b.cloning, OverdueAfter: fileTimeout, Overdue: func() (time.Duration, error) {
		if now := b.done.Load(); now > before {
			before = now
			return fileTimeout, nil
		}
		return 0, adminapi.Refuse(kerr.KafkaStorageError, "a volume does not answer; see kaas status")
	}}
	return b.onVolumes(ctx, call, b.online, func(roots snapshots.Roots) error {
		return read(roots, func(s *source) error {
			b.source = s
			return b.build(ctx, roots)
		})
	})
}

func (b *cloneBuilder) build(ctx context.Context, roots snapshots.Roots) (err error) {
	id, err := b.plan(ctx, roots[0])
	if err != nil {
		return err
	}
	b.stages = map[string]*snapshots.Stage{}
	for i, root := range roots {
		partitions, bytes := b.source.count(root.Volume)
		if partitions == 0 {
			continue
		}
		if b.clone == nil {
			bytes = 0
		}
		if err := cmp.Or(b.checkCloneSpace(b.online[i], bytes), refuseIfFull(b.online[i].AdmitPartitions(partitions))); err != nil {
			return err
		}
		staged, err := root.StageClone(id)
		if err != nil {
			return err
		}
		defer staged.Close()
		b.stages[root.Volume] = staged
		if err := b.inheritDamage(root); err != nil {
			return err
		}
	}
	// The broker's own engine would apply retention, and report these partitions in its metrics.
	b.engine, err = storage.NewEngine(storage.Options{Logger: b.Logger, RetentionInterval: -1, CompactionInterval: -1})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.engine.Close()) }()
	// The replay reads all groups of the cluster, and a clone without groups or open transactions needs none.
	commits := sync.OnceValues(func() (slotreplay.Commits, error) { return b.replaySlots(ctx) })
	if b.request.Groups {
		_, err = commits()
	}
	if err != nil || b.clone == nil {
		return err
	}
	return b.each(ctx, "cloning", b.source.partitions, func(ctx context.Context, p snapshots.Located) error { return b.endTransactions(ctx, p, commits) })
}

// plan returns the id that names the stages. It leaves b.clone nil if only the groups are wanted.
func (b *cloneBuilder) plan(ctx context.Context, first snapshots.Root) (id uuid.UUID, err error) {
	imported := b.request.Import
	if imported != nil {
		level, err := b.source.snapshot.FormatLevel()
		if err = cmp.Or(err, checkLevel(level)); err != nil {
			return id, err
		}
	}
	if imported != nil && imported.GroupsOnly {
		id = uuid.New()
	} else {
		b.clone, err = b.Topics.PlanClone(ctx, b.source.newClone(b.request))
		if err == nil {
			id = b.clone.Dirs.ID
		}
	}
	b.setCloneID(id)
	if err == nil && b.clone != nil && b.clone.ID != uuid.Nil {
		err = b.useReservation(ctx, first)
	}
	return id, err
}

func (b *cloneBuilder) each(ctx context.Context, activity string, all []snapshots.Located, do func(context.Context, snapshots.Located) error) error {
	var done atomic.Int64
	report := func(done int64) { b.reportf("%s, %d of %d partitions left", activity, int64(len(all))-done, len(all)) }
	report(0)
	return eachPartition(ctx, all, func(ctx context.Context, p snapshots.Located) error {
		err := do(ctx, p)
		if err == nil {
			b.done.Add(1)
			report(done.Add(1))
		}
		return err
	})
}

func eachPartition(ctx context.Context, all []snapshots.Located, do func(context.Context, snapshots.Located) error) error {
	work, running := errgroup.WithContext(ctx)
	work.SetLimit(parallelClones)
	for _, p := range all {
		work.Go(func() error {
			if err := running.Err(); err != nil {
				return err
			}
			if err := do(running, p); err != nil {
				return fmt.Errorf("partition %s: %w", p, err)
			}
			return nil
		})
	}
	return work.Wait()
}

// take leads a second set of links, so the snapshot gets no claim and no manifest. It passes no
// volume, whose free space only the broker's own engine may account for.
func (b *cloneBuilder) take(ctx context.Context, p snapshots.Located, o storage.TakeOptions) (*storage.Partition, error) {
	dir, err := b.stages[p.Volume].Link(ctx, b.source.snapshot, p)
	if err != nil {
		return nil, err
	}
	o.Label = "the clone of " + p.String()
	return b.engine.Take(ctx, dir, o)
}

// replaySlots finds the decided commits. They were acknowledged before their markers were written, so
// aborting every open transaction would tear them.
func (b *cloneBuilder) replaySlots(ctx context.Context) (slotreplay.Commits, error) {
	states := make(map[int32]slotreplay.State)
	for _, p := range b.source.slots {
		states[p.Index] = slotreplay.New()
	}
	err := b.each(ctx, "reading the coordinator's decisions", b.source.slots, func(ctx context.Context, p snapshots.Located) error {
		partition, err := b.take(ctx, p, storage.TakeOptions{Config: slot.Config()})
		if err != nil {
			return err
		}
		defer partition.Abandon()
		log, err := slot.Open(ctx, partition, states[p.Index].Apply, slot.Options{TrimBytes: neverTrim})
		if err == nil {
			log.Close()
		}
		return err
	})
	if _, corrupt := errors.AsType[*storage.CorruptionError](err); corrupt && b.request.Snapshot != "" {
		// A staged link that the file server has lost looks the same, and is worth another attempt.
		err = cmp.Or(b.source.refuseDamagedSlots(ctx, b.request.Snapshot), err)
	}
	if err != nil {
		return nil, err
	}
	commits := slotreplay.Commits{}
	for _, state := range states {
		commits.Add(state)
	}
	if b.request.Groups {
		// Only an import and the controller's seeding can write the offsets of share groups.
		b.result.Groups = b.source.groups(states, commits, b.request.Import != nil || b.request.SeedGroups)
	}
	if r := b.request.Rehearsal; r != nil {
		for i := range b.result.Groups {
			b.result.Groups[i].Group = r.Prefix + b.result.Groups[i].Group
		}
	}
	return commits, nil
}

// endTransactions ends a partition's open transactions: no coordinator knows the clone's id.
func (b *cloneBuilder) endTransactions(ctx context.Context, p snapshots.Located, replay func() (slotreplay.Commits, error)) error {
	partition, err := b.take(ctx, p, storage.TakeOptions{Config: b.clone.Storage, MinEpoch: b.clone.MinEpoch})
	if err != nil {
		return err
	}
	if partition.Damage() != nil {
		b.noteDamaged(p.Index)
	}
	var commits slotreplay.Commits
	if slices.ContainsFunc(partition.Producers(), func(s storage.ProducerState) bool { return s.TransactionStart >= 0 }) {
		commits, err = replay()
	}
	decided := func(open storage.ProducerState) bool { return commits.Include(open, p.TopicID, p.Index) }
	if err == nil && b.request.Rehearsal != nil {
		err = partition.Promote(ctx)
	}
	if err == nil {
		err = partition.SettleTransactions(ctx, decided, func(storage.ProducerState) {})
	}
	if err == nil {
		err = b.detach(ctx, p, partition)
	}
	if err == nil {
		return partition.Handover(ctx)
	}
	partition.Abandon()
	if errors.Is(err, errors.ErrUnsupported) {
		return adminapi.Refuse(kerr.PolicyViolation, "%v", err)
	}
	return err
}

// detach lets an imported partition keep the remote segments that the client has copied.
func (b *cloneBuilder) detach(ctx context.Context, p snapshots.Located, partition *storage.Partition) error {
	if b.request.Import == nil || !partition.Tiers().Remote {
		return partition.Detach(ctx)
	}
	start, tiered, err := b.checkRemote(ctx, p)
	if err == nil {
		_, err = partition.DeleteRecords(ctx, start)
	}
	switch {
	case err != nil:
		return err
	case tiered:
		return partition.DetachTiered(ctx)
	}
	return partition.Detach(ctx)
}
