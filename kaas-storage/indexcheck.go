package storage

import (
	"errors"
	"math"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The sparse indexes have no checksum. So an entry counts only if the log agrees with it, and a
// wrong one costs a longer scan.

// seek returns the position of a batch that ends at or before offset, or 0.
func (s *segment) seek(headers *headerReader, offset int64) (int64, error) {
	for relative := min(max(offset-s.base, 0), math.MaxUint32); relative >= 0; {
		entry, found, err := s.index.atOrBefore(uint32(relative), &s.offsets)
		if err != nil {
			return 0, s.fail("read index", err)
		}
		if !found || entry.position == 0 {
			break
		}
		// The header of a batch that is not committed yet cannot be read, and nor can a damaged one.
		if s.agrees(headers, entry) {
			return int64(entry.position), nil
		}
		relative = int64(entry.relative) - 1
	}
	return 0, nil
}

func (s *segment) agrees(headers *headerReader, entry offsetEntry) bool {
	header, _, err := headers.header(int64(entry.position))
	return err == nil && header.LastOffset() == s.base+int64(entry.relative)
}

// seekTimestamp returns the offset of the batch that a time index entry speaks of, or the segment's
// base if the log disagrees.
func (s *segment) seekTimestamp(file vfs.File, entry timeEntry) (offset int64, err error) {
	offset = s.base + int64(entry.relative)
	position, _, err := s.locate(file, offset)
	if err != nil {
		if failed := (*StorageError)(nil); errors.As(err, &failed) {
			return 0, err
		}
		return s.base, nil
	}
	agrees := false
	err = s.scan(file, position, func(header batch.Batch, _, _ int64) bool {
		agrees = header.LastOffset() == offset && recordTimestamp(header) == entry.timestamp
		return false
	})
	if !agrees {
		offset = s.base
	}
	return offset, err
}

// confirmNewest corrects the largest timestamp of an inherited segment from its batch headers, before
// retention deletes it for its age: a damaged or shortened time index makes a segment look older.
// With timestamps that rise, it reads only the end of the file.
func (s *segment) confirmNewest(claimed timeEntry) error {
	defer s.log.closeUnused()
	defer s.offsets.closeUnused()
	file, err := s.log.acquire()
	if err != nil {
		return s.fail("open segment", err)
	}
	defer s.log.release()
	from, err := s.seekTimestamp(file, claimed)
	if err != nil {
		return err
	}
	position, err := s.seek(newHeaderReader(file, s.committed.Load()), from)
	if err != nil {
		return err
	}
	newest := timeEntry{timestamp: batch.NoTimestamp}
	err = s.scan(file, position, func(header batch.Batch, _, _ int64) bool {
		if timestamp := recordTimestamp(header); timestamp > newest.timestamp {
			newest = timeEntry{timestamp, uint32(header.LastOffset() - s.base)}
		}
		return true
	})
	if asDamage(err) != nil {
		newest.timestamp, err = max(newest.timestamp, s.modified.Load()), nil // the rest cannot be read
	}
	if err == nil {
		s.index.confirm(newest)
	}
	return err
}
