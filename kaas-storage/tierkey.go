package storage

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// This file names the objects in the remote store, and finds the remote segment of an offset. The
// manifest lists only runs, which are gapless series of segments from one leadership, so that takes
// a listing of the store. A key has the segment's offsets and its run, and keys sort by end offset.
// A segment serves an offset if it has that offset, and belongs to the run that the manifest names
// for it.
//
// The first key that ends above an offset usually serves it. This listing shows the two exceptions.
// The manifest has run A for [0, 150) and run B for [150, 400), because a repair or a restore has
// cut A inside its last segment (TierView.Cut):
//
//	key            serves
//	[0, 100)    A  [0, 100)
//	[150, 200)  B  [150, 200)
//	[150, 250)  C  nothing: the manifest lacks its run, as after an upload by a fenced leader
//	[100, 300)  A  [100, 150): the key has kept its old end, and so sorts after a later segment
//	[200, 400)  B  [200, 400)
//
// A search for offset 120 begins at the second key, and finds its segment at the fourth. So a later
// segment of the log does not prove that the wanted one is missing.

// RemoteTopicPrefix is the prefix of all keys of a topic.
func RemoteTopicPrefix(clusterID, topic, topicID string) string {
	return clusterID + "/" + topic + "/" + topicID + "/"
}

// RemotePrefix is TakeOptions.RemotePrefix for a partition of a topic.
func RemotePrefix(clusterID, topic, topicID string, partition int32) string {
	return RemoteTopicPrefix(clusterID, topic, topicID) + strconv.Itoa(int(partition)) + "/"
}

// errMissingSegment means that a listing lacks a segment that the manifest counts as part of the
// log.
var errMissingSegment = errors.New("a remote segment is missing")

// listServed makes a new listing, and returns the remote segment that serves offset, with those
// that follow it on the same page without a gap. With an error it returns no segments. The error is
// errMissingSegment if the object is absent or truncated, that is, too small for its batches.
func (t *tiering) listServed(ctx context.Context, v manifest.TierView, offset int64, pageSize int) (served []manifest.RemoteSegment, err error) {
	if t.store == nil {
		return nil, errNoStore
	}
	after := t.keysAbove(offset)
	next := offset           // the offset that the next segment of served must have
	beyondGap := 0           // listed segments of the log that do not continue served
	gapEnd := v.FirstLocal() // where the log has records again, for the error message
	// The key of a cut segment can sort after later segments of the log, so the search gives up only
	// after a whole page of those.
	for beyondGap < remote.PageSize {
		page, err := t.store.List(ctx, t.prefix, after, pageSize)
		if err != nil {
			return nil, err
		}
		for _, object := range page {
			after = object.Key
			s, isSegment := manifest.ParseListed(t.prefix, object)
			if !isSegment {
				continue
			}
			if v.Serves(s.RemoteKey, next) {
				served = append(served, s)
				next = v.EndOf(s.RemoteKey)
			} else if v.Contains(s.RemoteKey) {
				beyondGap++
				gapEnd = min(gapEnd, s.Base)
			}
		}
		if whole := v.BeforeTruncated(served); len(whole) > 0 {
			return whole, nil
		}
		if len(served) > 0 { // the object of offset exists, but is truncated
			gapEnd = min(gapEnd, v.EndOf(served[0].RemoteKey))
			break
		}
		if len(page) < pageSize { // the listing has ended
			break
		}
		pageSize = remote.PageSize // the caller's small page was not enough
	}
	return nil, fmt.Errorf("%w: no whole object in %s has offset %d; %s", errMissingSegment, t.prefix, offset, adviseOnGap(v, offset, gapEnd))
}

// adviseOnGap tells the operator what to do about the missing offsets [offset, end). It suggests
// DeleteRecords only for a gap at the log start, where that deletes nothing else.
func adviseOnGap(v manifest.TierView, offset, end int64) string {
	switch {
	case end <= offset:
		return "restore it"
	case offset > v.LogStart:
		return fmt.Sprintf("restore it, or let consumers continue at offset %d", end)
	}
	return fmt.Sprintf("restore it, or give up only the missing records with DeleteRecords before offset %d", end)
}

// nextInRun returns the run's first listed segment that begins above offset. Without one it returns
// an empty segment at the run's end, which has no object. In both cases, the result's Position is
// the number of the run's bytes before it.
func (t *tiering) nextInRun(ctx context.Context, run manifest.RemoteRun, offset int64) (manifest.RemoteSegment, error) {
	for o, err := range remote.All(ctx, t.store, t.prefix, t.keysAbove(offset)) {
		if err != nil {
			return manifest.RemoteSegment{}, err
		}
		s, valid := manifest.ParseListed(t.prefix, o)
		if valid && s.Base >= run.End {
			break
		}
		if valid && s.Run == run.ID && s.Base > offset {
			return s, nil
		}
	}
	return manifest.RemoteSegment{RemoteKey: manifest.RemoteKey{Base: run.End, End: run.End, Position: run.Bytes}}, nil
}

// keysAbove is where a listing of the segments that end above offset begins. A key starts with its
// segment's end offset in 20 digits, so the result sorts just before the keys that end at offset+1.
func (t *tiering) keysAbove(offset int64) string { return fmt.Sprintf("%s%020d", t.prefix, offset+1) }

// servedSegments iterates over the segments of the tiered offsets [from, to), from new listings. It
// skips none: a missing one is errMissingSegment, and ends the iteration like any error.
func (t *tiering) servedSegments(ctx context.Context, v manifest.TierView, from, to int64) iter.Seq2[manifest.RemoteSegment, error] {
	return func(yield func(manifest.RemoteSegment, error) bool) {
		for offset := from; offset < to; {
			served, err := t.listServed(ctx, v, offset, remote.PageSize)
			if err != nil {
				yield(manifest.RemoteSegment{}, err)
				return
			}
			for _, s := range served {
				if offset >= to || !yield(s, nil) {
					return
				}
				offset = v.EndOf(s.RemoteKey)
			}
		}
	}
}
