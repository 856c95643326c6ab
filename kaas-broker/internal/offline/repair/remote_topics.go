package repair

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/affinity"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// storedTopic is what the store has of a topic.
type storedTopic struct {
	name       string
	id         uuid.UUID
	partitions map[int32]bool // that have segments

	// From the partitions' newest segments.
	remoteowner.Description
	epoch     storage.Epoch
	timestamp int64
}

func (r *repair) remotePrefix(name string, id uuid.UUID, index int32) string {
	return storage.RemotePrefix(r.ClusterID, name, id.String(), index)
}

// listStore finds the partitions that have segments. It skips the rest of one that fills a page.
func (r *repair) listStore(ctx context.Context) ([]*storedTopic, error) {
	found := make(map[uuid.UUID]*storedTopic)
	for after, more := "", true; more; {
		var page []remote.Object
		err := withRetries(ctx, func(ctx context.Context) (err error) {
			page, err = r.Remote.Store.List(ctx, r.ClusterID+"/", after, remote.PageSize)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("list remote storage: %w", err)
		}
		for _, object := range page {
			name, id, index, ok := r.parseKey(object.Key)
			after = object.Key
			if !ok {
				continue
			}
			if found[id] == nil {
				found[id] = &storedTopic{name: name, id: id, partitions: make(map[int32]bool)}
			}
			found[id].partitions[index], after = true, r.remotePrefix(name, id, index)+"~"
		}
		more = len(page) == remote.PageSize
	}
	return slices.Collect(maps.Values(found)), nil
}

// parseKey accepts only the keys of segments, as a leader writes them.
func (r *repair) parseKey(key string) (name string, id uuid.UUID, index int32, ok bool) {
	parts := strings.Split(key, "/")
	if len(parts) != 5 {
		return "", uuid.Nil, 0, false
	}
	id, _ = uuid.Parse(parts[2]) // after an error the key differs below
	number, _ := strconv.ParseUint(parts[3], 10, 31)
	name, index = parts[1], int32(number)
	_, ok = logtool.ParseRemoteKey(parts[4])
	return name, id, index, ok && key == r.remotePrefix(name, id, index)+parts[4] && catalog.ValidateName(name) == nil
}

// describe reads a topic's partition count, and the settings that its latest records came with.
func (r *repair) describe(ctx context.Context, s *storedTopic) error {
	var mutex sync.Mutex
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(parallel)
	for index := range s.partitions {
		read := func(ctx context.Context) error {
			segment, text, err := logtool.DescribeRemote(ctx, r.Remote.Store, r.remotePrefix(s.name, s.id, index))
			if err != nil {
				return err
			}
			d, err := parseDescription(text)
			if err != nil {
				return err
			}
			mutex.Lock()
			defer mutex.Unlock()
			if s.Config == nil || segment.Timestamp > s.timestamp {
				s.Config, s.timestamp = d.Config, segment.Timestamp
			}
			s.Partitions, s.epoch = max(s.Partitions, d.Partitions), max(s.epoch, segment.Epoch)
			return nil
		}
		work.Go(func() error { return withRetries(ctx, read) })
	}
	return work.Wait()
}

func parseDescription(text string) (d remoteowner.Description, _ error) {
	if err := json.Unmarshal([]byte(text), &d); err != nil {
		return d, fmt.Errorf("read the topic's settings in a remote segment: %w", err)
	}
	if d.Partitions < 1 || d.Partitions > metastore.DefaultMaxPartitions {
		return d, fmt.Errorf("a remote segment says that the topic has %d partitions", d.Partitions)
	}
	return d, nil
}

// addStored tells the topics which partitions the store has. A recovery adds those that the volumes
// lack.
func (r *repair) addStored(ctx context.Context, topics []*topic, stored []*storedTopic) ([]*topic, error) {
	byID, taken := make(map[uuid.UUID]*topic), make(map[string]*topic)
	for _, t := range topics {
		byID[t.row.ID] = t
		if t.row.HoldsName() {
			taken[catalog.Fold(t.row.Name)] = t
		}
	}
	stored = slices.DeleteFunc(stored, func(s *storedTopic) bool {
		row, listed := r.Assignments.Current().Topic(s.id)
		deleted := listed && row.State == assignment.Deleting
		if deleted {
			r.advisef("topic %s: with id %s is deleted, and its remote records will be DELETED "+
				"after kaas.remote.delete.delay.ms; to keep them, recover onto a backup from before the deletion instead", s.name, s.id)
		}
		return deleted
	})
	for _, s := range stored {
		if err := r.describe(ctx, s); err != nil {
			return nil, fmt.Errorf("topic %s: %w; if an object is damaged, restore it or move it out of the store", s.name, err)
		}
	}
	// A topic begins above the epochs of a deleted one with the same name.
	slices.SortFunc(stored, func(a, b *storedTopic) int { return cmp.Or(cmp.Compare(b.epoch, a.epoch), cmp.Compare(a.name, b.name)) })
	for _, s := range stored {
		t := byID[s.id]
		if t == nil {
			t = r.addTopic(s, taken)
			if t == nil {
				continue
			}
			topics = append(topics, t)
		} else if int(s.Partitions) > len(t.row.Partitions) {
			r.reportf("topic %s: its partition count rises from %d to %d, as in remote storage", s.name, len(t.row.Partitions), s.Partitions)
		}
		// Also without a recovery: a partition that is added later would delete these objects.
		t.stored = s.partitions
		if err := r.addPartitions(t, int(s.Partitions)); err != nil {
			return nil, err
		}
	}
	return topics, nil
}

// addTopic returns a topic without partitions for one that only the store has, or nil.
func (r *repair) addTopic(s *storedTopic, names map[string]*topic) *topic {
	const replace = "topic %s: to get the one with id %s instead, start the brokers, copy the records that you need out of the other topic, " +
		"delete the other topic, stop the brokers, and run --recover-remote"
	other := names[catalog.Fold(s.name)]
	if other != nil || r.Remote.Mode != Recover {
		r.advisef("topic %s: no broker will remove the objects of the id %s from remote storage; if you do not need them, "+
			"delete the prefix %s/ there", s.name, s.id, path.Join(r.ClusterID, s.name, s.id.String()))
	}
	switch {
	case other != nil: // as a soft-deleted topic it would expire, with its objects
		r.reportLossf("topic %s: with id %s is NOT recovered, because another topic has its name; its objects stay in remote storage", s.name, s.id)
		// If the other topic has later objects, this one is its deleted predecessor.
		if r.Remote.Mode == Recover && other.stored == nil {
			r.requiref(replace+"; to keep the other topic, run --adopt-remote", s.name, s.id)
		} else {
			r.advisef(replace, s.name, s.id)
		}
		return nil
	case r.Remote.Mode != Recover:
		r.reportLossf("topic %s: with id %s is only in remote storage, and stays there", s.name, s.id)
		r.advisef(recoverAdvice)
		return nil
	}
	t := &topic{row: &assignment.Topic{Name: s.name, ID: s.id, State: assignment.Live, Config: s.Config}}
	names[catalog.Fold(s.name)] = t
	r.reportf("topic %s: is added from remote storage, with a partition count of %d", s.name, s.Partitions)
	r.reportf("topic %s: may have been deleted, because objects outlive their topic; if so, delete it again", s.name)
	return t
}

// addPartitions spreads new partitions over the volumes that the topic may use. The choice ignores
// their load, so that a repeated repair finds the directories that it has created.
func (r *repair) addPartitions(t *topic, count int) error {
	first := len(t.row.Partitions)
	t.growTo(count)
	if first >= count || len(r.Members) == 0 {
		return nil
	}
	eligible, err := affinity.Of(t.row.Config).Eligible(r.Members)
	if err != nil {
		return fmt.Errorf("topic %s cannot be recovered: %w; add a volume that it may use to --log-dirs (in the chart: storage.pool), "+
			"run kaas once with it, and repeat this command", t.row.Name, err)
	}
	for index := first; index < count; index++ {
		t.row.Partitions[index].Volume = eligible[(int(t.row.ID[0])+index)%len(eligible)]
	}
	return nil
}

// reviseSoftDeletion restores a soft-deleted topic that is about to be rebuilt, because its objects
// would expire with it. If the topic stays deleted, it reports when that happens.
func (r *repair) reviseSoftDeletion(t *topic, topics []*topic) {
	row, rebuilt := t.row, false
	if row.State != assignment.SoftDeleted || len(t.stored) == 0 {
		return
	}
	for index := range t.stored {
		plan := r.plan(t, index)
		rebuilt = rebuilt || plan != nil && plan.Rebuilds
	}
	hasName := func(other *topic) bool {
		return other.row.HoldsName() && catalog.Fold(other.row.Name) == catalog.Fold(row.Name)
	}
	remedy := "run kaas topics restore"
	switch {
	case slices.ContainsFunc(topics, hasName):
		remedy = "copy the records that you need out of the topic that has its name, delete that topic, and " + remedy
	case rebuilt:
		row.State, row.KeepFor = assignment.Live, 0
		r.reportf("topic %s: was soft-deleted, and is restored, because remote storage has later records", row.Name)
		if !topicconfig.IsCleanupPaused(row.Config) {
			r.pauseCleanup(t)
		}
		return
	}
	row.KeepFor = max(row.KeepFor, keepUnlisted) // it may have been restored after the snapshot
	r.advisef("topic %s: with id %s is soft-deleted, and its remote records will be DELETED in %s; to keep them, %s",
		row.Name, row.ID, row.KeepFor.Truncate(time.Second), remedy)
}
