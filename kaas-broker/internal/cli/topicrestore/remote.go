package topicrestore

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	storeAttempts = 4
	storeTimeout  = 10 * time.Minute // covers one object, or the listing of one partition
)

// remotePlan has an entry for each partition of a topic.
type remotePlan []remotePartition

type remotePartition struct {
	// start is above logStart if remote records are missing.
	logStart, start int64
	segments        []logtool.RemoteSegment // to copy
}

func (p remotePlan) needed() bool { return p.bytes() > 0 }

func (p remotePlan) bytes() (total int64) {
	for _, partition := range p {
		for _, s := range partition.segments {
			total += s.Size
		}
	}
	return total
}

func (p remotePlan) starts() map[int32]int64 {
	starts := map[int32]int64{}
	for i, partition := range p {
		if partition.start > partition.logStart {
			starts[int32(i)] = partition.start
		}
	}
	return starts
}

func (p remotePlan) describeGaps(topic string) (lines []string) {
	for i, partition := range p {
		if partition.start > partition.logStart {
			lines = append(lines, fmt.Sprintf("%s-%d lacks the offsets %d to %d, because remote records are missing", topic, i, partition.logStart, partition.start-1))
		}
	}
	return lines
}

// planRemote compares the topic's manifests with the store, if some records are only there.
func (r *restore) planRemote(ctx context.Context, t *topic) (remotePlan, error) {
	plan, logs := make(remotePlan, len(t.partitions)), make([]*logtool.Inspection, len(t.partitions))
	for i, p := range t.partitions {
		log, err := readManifest(r.backup.Index(), p)
		if err != nil {
			return nil, fmt.Errorf("the backup is incomplete or damaged: partition %s: %w", p, err)
		}
		plan[i].logStart = log.LogStart
		if plan[i].start, _ = log.ReadableWith(nil); plan[i].start > log.LogStart {
			logs[i] = log
		}
	}
	switch gaps := plan.describeGaps(t.Source); {
	case len(gaps) == 0, r.OpenStore == nil && r.AllowGaps:
		return plan, nil
	case r.OpenStore == nil:
		return nil, errors.New("some of its records are only in remote storage; add the brokers' --remote-storage, or give them up with --allow-gaps")
	}
	err := r.withStore(ctx, false, r.part.Inventory.ClusterID, func(store remote.Store) error {
		work, ctx := errgroup.WithContext(ctx)
		work.SetLimit(parallel)
		for i, log := range logs {
			if log != nil {
				work.Go(func() error { return plan[i].list(ctx, store, r.sourcePrefix(t, i), log) })
			}
		}
		return work.Wait()
	})
	if gaps := plan.describeGaps(t.Source); err == nil && len(gaps) > 0 && !r.AllowGaps {
		err = fmt.Errorf("%s; put the objects back, or give those offsets up with --allow-gaps", gaps[0])
	}
	return plan, err
}

func (p *remotePartition) list(ctx context.Context, store remote.Store, prefix string, log *logtool.Inspection) error {
	return withRetries(ctx, func(ctx context.Context) error {
		listed, err := logtool.ListRemoteSegments(ctx, store, prefix)
		p.start, p.segments = log.ReadableWith(listed)
		return err
	})
}

// readManifest accepts that the segments are missing, because an index has none.
func readManifest(index *snapshots.Snapshot, p snapshots.Located) (*logtool.Inspection, error) {
	dir, err := index.OpenPartition(p)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	log, err := logtool.Inspect(dir)
	if log == nil || log.Manifest == "" {
		return nil, err
	}
	return log, nil
}

func (r *restore) sourcePrefix(t *topic, partition int) string {
	return storage.RemotePrefix(r.part.Inventory.ClusterID, t.Source, t.row.ID.String(), int32(partition))
}

// withStore refuses a store without any object of the cluster. With a wrong URL, all records would
// count as missing, and copies would never be purged.
func (r *restore) withStore(ctx context.Context, shared bool, clusterID string, work func(remote.Store) error) error {
	store, err := r.OpenStore(ctx, shared)
	if err != nil {
		return err
	}
	if closer, is := store.(io.Closer); is {
		defer closer.Close()
	}
	var page []remote.Object
	err = withRetries(ctx, func(ctx context.Context) (err error) {
		page, err = store.List(ctx, clusterID+"/", "", 1)
		return err
	})
	switch {
	case err != nil:
		return fmt.Errorf("list the remote store: %w", err)
	case len(page) == 0:
		return fmt.Errorf("the remote store has nothing of the cluster %s; correct --remote-storage", clusterID)
	}
	return work(store)
}

// copyRemote reserves a topic id for the request, and copies the remote segments to its prefix.
// They keep their names, which the manifests hold.
//
// The copies have no effect until the topic is in the assignment, and each attempt has a new random
// id. The controller purges an unused prefix after the import's removal.
func (r *restore) copyRemote(ctx context.Context, t *topic, request *adminapi.ImportedTopic) (err error) {
	if t.remote, err = r.planRemote(ctx, t); err != nil { // retention may have run during the download
		return err
	}
	if request.ID, err = metastore.NewTopicID(); err != nil {
		return err
	}
	first, total := r.targets[0], display.Bytes(t.remote.bytes())
	if err := first.Reserve(t.Target, request.ID); err != nil {
		return fmt.Errorf("reserve a topic id: %w", err)
	}
	r.Report(fmt.Sprintf("copying %s of %s in remote storage", total, t.Source))
	var done atomic.Int64
	defer r.Progress(func() string { return fmt.Sprintf("%s: copied %s of %s", t.Target, display.Bytes(done.Load()), total) })()
	return r.withStore(ctx, first.Shared(), first.Inventory.ClusterID, func(store remote.Store) error {
		work, ctx := errgroup.WithContext(ctx)
		work.SetLimit(parallel)
		for i, partition := range t.remote {
			from, to := r.sourcePrefix(t, i), storage.RemotePrefix(first.Inventory.ClusterID, t.Target, request.ID.String(), int32(i))
			for _, s := range partition.segments {
				work.Go(func() error {
					err := withRetries(ctx, func(ctx context.Context) error { return copyObject(ctx, store, from+s.String(), to+s.String(), s.Size) })
					if err != nil {
						return fmt.Errorf("copy %s%s: %w", from, s, err)
					}
					done.Add(s.Size)
					return nil
				})
			}
		}
		return work.Wait()
	})
}

// copyObject reads the object twice, because a PUT begins with the checksum. So no object is held
// in memory.
func copyObject(ctx context.Context, store remote.Store, from, to string, size int64) error {
	read := func(use func(io.Reader) error) error {
		content, err := store.Get(ctx, from, 0, size)
		if err != nil {
			return err
		}
		defer content.Close()
		return use(content)
	}
	sum := md5.New()
	err := read(func(content io.Reader) error {
		_, err := io.Copy(sum, content)
		return err
	})
	if err != nil {
		return err
	}
	return read(func(content io.Reader) error {
		return store.Put(ctx, to, remote.Body{Reader: content, Size: size, MD5: [md5.Size]byte(sum.Sum(nil))})
	})
}

func withRetries(ctx context.Context, call func(context.Context) error) error {
	for attempt := 1; ctx.Err() == nil; attempt++ {
		bounded, cancel := context.WithTimeout(ctx, storeTimeout)
		err := call(bounded)
		cancel()
		if err == nil || attempt == storeAttempts || errors.Is(err, remote.ErrNotFound) {
			return err
		}
		_ = retry.Sleep(ctx, retry.Delay(time.Second, time.Minute, attempt))
	}
	return ctx.Err()
}
