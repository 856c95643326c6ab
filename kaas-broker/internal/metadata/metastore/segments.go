package metastore

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// Segments are the sizes of a partition's local segments.
type Segments struct {
	Bytes  int64   // of all records
	Rolled []int64 // see storage.Partition.RolledSegmentSizes
}

// SegmentSizes is StoredSegments for a topic in any state. A partition whose directory or manifest is
// missing or damaged has no segments, because no later call would find any.
func (s *Store) SegmentSizes(ctx context.Context, t *assignment.Topic, partition int32) (Segments, error) {
	var sizes Segments
	location := t.Partitions[partition].Location()
	err := onVolume(ctx, s.options.Volumes, location.Volume, func(v *storage.Volume) (err error) {
		sizes, err = StoredSegments(v, dirsOf(t), partition, location)
		if _, damaged := errors.AsType[*storage.CorruptionError](err); damaged || errors.Is(err, storage.ErrNoManifest) || errors.Is(err, fs.ErrNotExist) {
			return v.CheckMounted()
		}
		return err
	})
	if err != nil {
		return Segments{}, err
	}
	return sizes, nil
}

// StoredSegments measures the files of a partition.
func StoredSegments(volume *storage.Volume, topic topicdir.Topic, partition int32, location assignment.Location) (Segments, error) {
	dir, err := topicdir.OpenPartition(volume, topic, partition, storage.Epoch(location.Copy))
	if err != nil {
		return Segments{}, err
	}
	defer func() { _ = dir.Close() }()
	log, err := logtool.InspectFiles(dir)
	if err != nil {
		return Segments{}, err
	}
	sizes := Segments{Rolled: slices.Collect(log.RolledSegmentSizes())}
	for _, segment := range log.Segments {
		sizes.Bytes += segment.Valid
	}
	return sizes, nil
}
