// Package freespace deletes a topic or a snapshot from a volume that is too full for the controller
// to do it.
//
// It unlinks the topic's segments, which needs no space, and leaves a deletion request in the
// cluster directory. The active controller, or the next one, does the rest as for DeleteTopics. It
// takes no claim, and touches neither the assignment nor a manifest or a claim, so it fences no
// running broker, and no epoch is forgotten.
package freespace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Some file systems free the space of an unlinked file a little later, and a waiting broker's probe
// takes it for a moment.
const (
	requestTries   = 50
	requestBackoff = 100 * time.Millisecond
)

// Directories are the opened directories of a cluster.
type Directories struct {
	cluster vfs.Dir
	config  *config.Config
	open    stores.Opener
}

// Topic is a topic that has files.
type Topic struct {
	*assignment.Topic

	// Size counts all volumes. Deleting the topic frees only what no snapshot or clone keeps.
	snapshots.Size
}

// Open opens the directories, and changes nothing.
func Open(c *config.Config, open stores.Opener) (*Directories, error) {
	cluster, err := open.Dir(c.ClusterDir, ".")
	if err != nil {
		return nil, fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
	}
	return &Directories{cluster: cluster, config: c, open: open}, nil
}

// Lock excludes the offline commands, but no broker. The caller closes the result.
func (d *Directories) Lock(ctx context.Context) (*dirlock.Lock, error) {
	cluster, err := d.open.Dir(d.config.ClusterDir, ".")
	if err != nil {
		return nil, err
	}
	dirs := []dirlock.Directory{{Path: d.config.ClusterDir, Root: cluster}}
	if data, err := d.open.Dir(d.config.DataDir, "."); err == nil { // the deletion reports the error
		dirs = append(dirs, dirlock.Directory{Path: d.config.DataDir, Root: data})
	}
	return dirlock.Shared(ctx, "free-space", dirs...)
}

// Close releases the directories.
func (d *Directories) Close() error { return d.cluster.Close() }

// Topics returns the wanted topics, the largest first. Deleted topics that still have files are
// among them.
func (d *Directories) Topics(wanted func(*assignment.Topic) bool) ([]Topic, error) {
	a, err := assignment.Read(d.cluster)
	if err != nil {
		return nil, fmt.Errorf("read the list of topics: %w", err)
	}
	var topics []Topic
	for _, row := range a.Topics() {
		if !wanted(row) || row.State == assignment.Making || !row.Cleared.IsZero() {
			continue
		}
		t := Topic{Topic: row}
		err := d.walk(t, func(dir vfs.Dir, name string) error {
			size, err := snapshots.MeasureFile(dir, name)
			t.Add(size)
			return err
		})
		if err != nil {
			return nil, err
		}
		topics = append(topics, t)
	}
	slices.SortStableFunc(topics, func(a, b Topic) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return topics, nil
}

// Delete frees the space of a topic, and requests its deletion. The request comes first, or as soon
// as an unlinked file has made it possible.
//
// A crash before the request leaves a topic that lacks files, and the next call finishes the
// deletion. A leader may still append to the topic until the controller fences it. The topic's id
// is in every path, so a namesake is not affected.
func (d *Directories) Delete(ctx context.Context, t Topic) error {
	if err := d.checkUseful(t); err != nil {
		return err
	}
	failure := metastore.RequestDeletion(d.cluster, t.ID)
	if failure != nil && !stores.IsFull(failure) {
		return fmt.Errorf("request the deletion: %w", failure)
	}
	err := d.walk(t, func(dir vfs.Dir, name string) error {
		err := dir.Remove(name)
		if failure != nil {
			failure = metastore.RequestDeletion(d.cluster, t.ID)
		}
		return err
	})
	for try := 0; failure != nil && try < requestTries && retry.Sleep(ctx, requestBackoff) == nil; try++ {
		failure = metastore.RequestDeletion(d.cluster, t.ID)
	}
	if failure != nil {
		failure = fmt.Errorf("the records are removed, but the deletion is not recorded; free more space, "+
			"or stop the program that takes it, and run this command again: %w", failure)
	}
	return errors.Join(err, failure)
}

// checkUseful refuses to destroy records on a volume with free space while the cluster directory is
// on a full one: brokers could still not start.
func (d *Directories) checkUseful(t Topic) error {
	full := d.open.CheckSpace(d.config.ClusterDir, stores.NoNode)
	if full == nil {
		return nil
	}
	for _, v := range d.config.AllVolumes() {
		holds := slices.ContainsFunc(t.Partitions, func(p assignment.Partition) bool { return p.Location().Volume == v.Name })
		if holds && d.open.CheckSpace(v.Path, stores.NoNode) != nil {
			return nil //nolint:nilerr // the topic is on a full volume, as it should be
		}
	}
	return fmt.Errorf("topic %s is not on the volume of the cluster directory, which is the full one; nothing was deleted: %w", t.Name, full)
}

// walk visits the files that Delete removes, on every volume: a partition may be moving. The copy
// of the topic's settings comes first, because no broker reads it or has it open.
func (d *Directories) walk(t Topic, visit func(dir vfs.Dir, name string) error) error {
	topicPath := path.Dir(topicdir.PartitionPath(topicdir.Topic{Name: t.Name, ID: t.ID}, 0, 0))
	var errs []error
	for _, v := range d.config.AllVolumes() {
		dir, err := d.open.Dir(v.Path, topicPath)
		if err == nil {
			err = errors.Join(walkDir(dir, visit), dir.Close())
		}
		if unlessGone(err) != nil {
			errs = append(errs, fmt.Errorf("volume %s: %w", v.Name, err))
		}
	}
	return errors.Join(errs...)
}

func walkDir(dir vfs.Dir, visit func(dir vfs.Dir, name string) error) error {
	entries, err := dir.List()
	for _, entry := range entries {
		var failure error
		if entry.IsDir {
			var inner vfs.Dir
			if inner, failure = dir.OpenDir(entry.Name); failure == nil {
				failure = errors.Join(walkDir(inner, visit), inner.Close())
			}
		} else if isExpendable(entry.Name) {
			failure = visit(dir, entry.Name)
		}
		err = cmp.Or(unlessGone(err), unlessGone(failure))
	}
	return unlessGone(err)
}

func isExpendable(name string) bool {
	return name == ".config.json" || slices.Contains([]string{".log", ".index", ".timeindex", ".txnindex"}, path.Ext(name))
}

// unlessGone ignores what a running broker has removed meanwhile.
func unlessGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
