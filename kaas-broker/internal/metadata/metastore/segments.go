package metastore

import (
	"context"
	"errors"
	"io/fs"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// SegmentSizes is StoredSegments for a topic in any state. A partition whose directory or manifest is
// missing or damaged has no segments, because no later call would find any.
func (s *Store) SegmentSizes(ctx context.Context, t *assignment.Topic, partition int32) ([]int64, error) {
	var sizes []int64
	home := t.Partitions[partition].Home()
	err := onVolume(ctx, s.options.Volumes, home.Volume, func(v *storage.Volume) (err error) {
		sizes, err = StoredSegments(v, dirsOf(t), partition, home)
		if _, damaged := errors.AsType[*storage.CorruptionError](err); damaged || errors.Is(err, storage.ErrNoManifest) || errors.Is(err, fs.ErrNotExist) {
			return v.CheckMounted()
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return sizes, nil
}

// StoredSegments returns the bytes of records in each local segment of a partition, by its files.
func StoredSegments(volume *storage.Volume, topic topicdir.Topic, partition int32, home assignment.Home) ([]int64, error) {
	dir, err := topicdir.OpenPartition(volume, topic, partition, storage.Epoch(home.Copy))
	if err != nil {
		return nil, err
	}
	defer func() { _ = dir.Close() }()
	log, err := storage.Inspect(dir)
	if err != nil {
		return nil, err
	}
	sizes := make([]int64, len(log.Segments))
	for i, segment := range log.Segments {
		sizes[i] = segment.Valid
	}
	return sizes, nil
}
