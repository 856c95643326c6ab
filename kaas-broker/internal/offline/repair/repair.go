// Package repair makes volumes agree that were restored from snapshots of different times. Each
// snapshot must be atomic by itself, and all brokers must be stopped.
//
//	difference                                       repair
//	a volume has a topic or partition that is        it joins the assignment
//	not in the assignment
//	the assignment is damaged or missing             it is rebuilt from the directories, on request
//	other files of the cluster directory are lost    they are replaced with empty ones, on request
//	a topic's settings may be outdated               its retention and compaction are paused
//	records have aged without brokers                the same
//	a partition is not in its recorded directory     its newest directory counts, or an empty one
//	a transaction is open in a partition             it ends as the coordinator had decided, or aborts
//	a mirror topic is promoted only in part          all of it is promoted
//	remote storage has later records or other topics a recovery rebuilds them, without retention
//	remote segments have expired                     the log start moves past them
//	a log ends before its stored end                 the loss is reported, and the stored ends are removed
//	an offset is beyond the end of its log           it moves to the end
//	partitions know later producers than the         all producers get new ids
//	cluster directory
//	the assignment, groups or clients know later     leader epochs jump
//	leader epochs than a partition
//
// An interrupted repair can be repeated: the coordinator's decisions are removed last, and every
// other step finds its work done. The lock excludes other writers, and the claim and the takeovers
// fence a frozen broker.
//
// Most tests of this package need a whole broker. Run them in kaas-broker:
//
//	go test . -run 'Repair'
package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
)

// parallel is how many partitions are open at a time.
const parallel = 16

// Options are the opened parts of a stopped cluster. Remote, Summary and Members are optional.
type Options struct {
	Assignments *assignment.Store
	Volumes     map[string]*storage.Volume // by name
	// Engine must neither apply retention nor compact.
	Engine *storage.Engine
	// Slots are the coordinator's partitions, taken over.
	Slots []*storage.Partition
	// Floor is the cluster's floor of leader epochs.
	Floor storage.Epoch
	// ClusterID begins the keys in remote storage.
	ClusterID string
	Remote    Remote
	// Config resolves the configuration of a topic.
	Config func(overrides map[string]string) (storage.Config, error)
	// Report gets one line for each change that an operator should know, never two at once.
	Report func(line string)
	// Loss also gets those lines of Report that tell of lost data. It may be nil.
	Loss func(line string)
	// Summary gets what is left to do, and the caller finishes it. If it is nil, Run uses its own.
	Summary *Summary
	// Members are the volumes as configured. Without them, topics may use any volume.
	Members []config.Volume
}

// partitionID names a partition of one incarnation of a topic.
type partitionID struct {
	topic uuid.UUID
	index int32
}

type repair struct {
	Options

	restore  *Restore                      // nil unless the volumes were filled from a snapshot
	before   metadata                      // zero if the caller has opened the assignment store
	downtime downtime                      // zero if the caller has opened the assignment store, and in a restore
	loadedBy map[partitionID]storage.Epoch // the highest leader epochs that share groups know

	// reached are the stored log ends. They are nil if the caller has opened the assignment store.
	reached map[assignment.Key]storage.LogEnd

	mutex    sync.Mutex
	ends     map[partitionID]int64 // log end offsets
	plans    map[partitionID]*logtool.RemoteRestore
	reported map[string]bool // an adoption surveys the volumes twice
}

// Run repairs all but the producer ids, which are the cluster directory's.
func Run(ctx context.Context, o Options) error {
	if o.Summary == nil {
		o.Summary = new(Summary)
		if err := Run(ctx, o); err != nil {
			return err
		}
		return o.Summary.Finish(o.Report)
	}
	return newRepair(o).run(ctx)
}

func newRepair(o Options) *repair {
	return &repair{
		Options: o, ends: make(map[partitionID]int64), plans: make(map[partitionID]*logtool.RemoteRestore), reported: make(map[string]bool),
	}
}

func (r *repair) run(ctx context.Context) error {
	state, err := readSlots(ctx, r.Slots)
	if err != nil {
		return err
	}
	defer state.close()
	r.loadedBy = state.shareLeaderEpochs()
	if err := state.abortUndecided(ctx); err != nil {
		return err
	}
	if r.Remote.adopts() {
		if err := r.repairRemote(ctx); err != nil {
			return err
		}
	}
	topics, err := r.survey()
	if err != nil {
		return err
	}
	err = r.eachPartition(ctx, topics, func(ctx context.Context, t *topic, index int32) error {
		return r.repairPartition(ctx, t, index, state)
	})
	if err != nil {
		return err
	}
	if err := r.writeRows(ctx, topics); err != nil {
		return err
	}
	if err := r.repairOffsets(ctx, state); err != nil {
		return err
	}
	return state.forgetTransactions(ctx, func(txn.Transaction) bool { return true })
}

func (r *repair) writeRows(ctx context.Context, topics []*topic) error {
	_, err := r.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		for _, t := range topics {
			draft.Put(t.row)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("write the assignment: %w", err)
	}
	for _, t := range topics {
		r.storeSettings(t)
	}
	return nil
}

// eachPartition goes on after a failure, so that one run names every damaged partition.
func (r *repair) eachPartition(ctx context.Context, topics []*topic, do func(context.Context, *topic, int32) error) error {
	var failures []error
	var work errgroup.Group
	work.SetLimit(parallel)
	for _, t := range topics {
		for index := int32(0); int(index) < len(t.row.Partitions) && ctx.Err() == nil; index++ {
			work.Go(func() error {
				if err := do(ctx, t, index); err != nil {
					r.mutex.Lock()
					defer r.mutex.Unlock()
					failures = append(failures, fmt.Errorf("partition %s: %w", t.label(index), adviseRepair(err, t.row.Name, int(index))))
				}
				return nil
			})
		}
	}
	_ = work.Wait()
	return cmp.Or(context.Cause(ctx), errors.Join(failures...))
}

// adviseRepair adds repair instructions to an error about a damaged log, which only a broker
// repairs. Brokers can start by then, because the assignment has been written and the producer ids
// skipped.
func adviseRepair(err error, topic string, partition int) error {
	if !needsPartitionRepair(err) {
		return err
	}
	return fmt.Errorf("%w; start the brokers without clients, run kaas repair-partition -- %s %d, stop them, and run kaas repair-volumes again",
		err, topic, partition)
}

func needsPartitionRepair(err error) bool {
	return isDamage(err) || errors.Is(err, storage.ErrNoManifest) || errors.Is(err, slot.ErrCorrupt)
}

func (r *repair) reportf(format string, arguments ...any) {
	r.report(fmt.Sprintf(format, arguments...), false)
}

// reportLossf is reportf for data that is lost, skipped or unreadable.
func (r *repair) reportLossf(format string, arguments ...any) {
	r.report(fmt.Sprintf(format, arguments...), true)
}

func (r *repair) report(line string, loss bool) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.reported[line] {
		return
	}
	r.reported[line] = true
	r.Report(line)
	if loss && r.Loss != nil {
		r.Loss(line)
	}
}
