package segment

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// ErrEndOfBatches means that the file has no further valid batch that continues the log.
var ErrEndOfBatches = errors.New("no further valid batch")

// BatchReader reads runs of whole batches and trusts none: it ends at the first that is short,
// malformed, fails its checksum, or does not begin at the next offset.
type BatchReader struct {
	File     vfs.File
	Position int64
	Size     int64
	Unread   []byte
	// AllowsEpoch checks the leader epoch of a batch, which its checksum does not cover.
	AllowsEpoch func(batch.Batch) bool
}

// ReadChunk is the size in bytes of a sequential read.
const ReadChunk = 1 << 20

// Next returns the batches from offset on that one read has brought, at least one. The view is
// valid until the next call.
func (r *BatchReader) Next(offset int64) ([]byte, error) {
	for {
		run, err := r.Run(offset)
		if len(run) > 0 {
			return run, nil
		}
		if !errors.Is(err, batch.ErrTruncated) {
			return nil, ErrEndOfBatches
		}
		if err := r.fill(); err != nil {
			return nil, err
		}
	}
}

// Run removes the valid batches from offset on from Unread, and returns them with the reason why no
// more follow.
func (r *BatchReader) Run(offset int64) ([]byte, error) {
	all := r.Unread
	for {
		b, rest, err := batch.Next(r.Unread)
		if err == nil && (b.BaseOffset() != offset || !r.AllowsEpoch(b) || !b.ValidCRC()) {
			err = ErrEndOfBatches
		}
		if err != nil {
			return all[:len(all)-len(r.Unread)], err
		}
		r.Unread = rest
		offset = b.LastOffset() + 1
	}
}

// fill reads on. The buffer grows to hold one batch whatever its size, but never beyond what the
// file has left, so that a torn length cannot claim memory.
func (r *BatchReader) fill() error {
	left := r.Size - r.Position
	if left == 0 {
		return ErrEndOfBatches
	}
	want := int64(ReadChunk)
	if len(r.Unread) > batch.HeaderSize {
		want = max(want, BatchSize(r.Unread)-int64(len(r.Unread)))
	}
	want = min(want, left)
	buf := make([]byte, int64(len(r.Unread))+want)
	kept := copy(buf, r.Unread)
	n, err := r.File.ReadAt(buf[kept:], r.Position)
	if err != nil && !(errors.Is(err, io.EOF) && int64(n) == want) {
		return fmt.Errorf("read at %d: %w", r.Position, logdir.OrUnexpectedEOF(err))
	}
	r.Position += int64(n)
	r.Unread = buf
	return nil
}

// PlacedBatch is a batch and the position of its first byte in its file.
type PlacedBatch struct {
	Position int64
	Batch    batch.Batch // valid until the next one
}

// Walk yields each whole batch, without verifying its checksum. An error ends the walk.
func (s *Segment) Walk(file vfs.File, yield func(PlacedBatch, error) bool) {
	if err := s.Log.truncation(); err != nil {
		yield(PlacedBatch{}, err)
		return
	}
	reader := BatchReader{File: file, Size: s.Size}
	for {
		position := reader.Position - int64(len(reader.Unread))
		b, rest, err := batch.Next(reader.Unread)
		switch {
		case err == nil:
			reader.Unread = rest
			if !yield(PlacedBatch{position, b}, nil) {
				return
			}
			continue
		case !errors.Is(err, batch.ErrTruncated):
			s.walkEnds(file, position, err, yield)
			return
		}
		err = reader.fill()
		switch {
		case err == nil:
		case !errors.Is(err, ErrEndOfBatches):
			yield(PlacedBatch{Position: position}, s.WrapError("read segment", err))
			return
		default:
			s.walkEnds(file, position, io.ErrUnexpectedEOF, yield)
			return
		}
	}
}

// walkEnds says why no further batch comes, unless the file is at its end, or was made longer ahead
// of batches that are still to come.
func (s *Segment) walkEnds(file vfs.File, position int64, cause error, yield func(PlacedBatch, error) bool) {
	zeros, err := OnlyZeros(file, position, s.Size)
	switch {
	case err != nil:
		yield(PlacedBatch{Position: position}, s.WrapError("read segment", err))
	case position < s.Size && (!zeros || s.End.Load() != OpenEnd):
		yield(PlacedBatch{Position: position}, s.Corrupt(position, cause.Error()))
	}
}

// zerosChunk is how many bytes OnlyZeros reads at once.
const zerosChunk = 64 << 10

// OnlyZeros reports whether the file holds only zeros between two positions, as the space that is
// reserved ahead of its batches does.
func OnlyZeros(file vfs.File, from, until int64) (bool, error) {
	buffer := make([]byte, min(max(until-from, 0), zerosChunk))
	for from < until {
		piece := buffer[:min(int64(len(buffer)), until-from)]
		if n, err := file.ReadAt(piece, from); n < len(piece) {
			return false, err
		}
		if bytes.Count(piece, []byte{0}) != len(piece) {
			return false, nil
		}
		from += int64(len(piece))
	}
	return true, nil
}
