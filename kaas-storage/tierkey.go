package storage

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// RemoteTopicPrefix is the prefix of all keys of a topic.
func RemoteTopicPrefix(clusterID, topic, topicID string) string {
	return clusterID + "/" + topic + "/" + topicID + "/"
}

// RemotePrefix is TakeOptions.RemotePrefix for a partition of a topic.
func RemotePrefix(clusterID, topic, topicID string, partition int32) string {
	return RemoteTopicPrefix(clusterID, topic, topicID) + strconv.Itoa(int(partition)) + "/"
}

// RemoteKey is the name of a remote segment, after its partition's prefix. Names sort by End, so a
// listing finds the segment of an offset.
type RemoteKey struct {
	End       int64 // exclusive
	Base      int64
	Position  int64 // bytes of the batches before it in its run
	Timestamp int64 // the largest, or the time of the last append if records have none; ms since 1970
	Epoch     Epoch // of the leader that has uploaded it
	Run       uint64
}

func (k RemoteKey) String() string {
	return fmt.Sprintf("%020d-%d-%d-%d-%d-%016x", k.End, k.Base, k.Position, k.Timestamp, k.Epoch, k.Run)
}

// ParseRemoteKey accepts only what RemoteKey.String returns for a segment.
func ParseRemoteKey(name string) (RemoteKey, bool) {
	fields := strings.SplitN(name, "-", 6)
	if len(fields) < 6 {
		return RemoteKey{}, false
	}
	number := func(i int) int64 {
		n, _ := strconv.ParseInt(fields[i], 10, 64) // the comparison below finds an error
		return n
	}
	k := RemoteKey{End: number(0), Base: number(1), Position: number(2), Timestamp: number(3), Epoch: Epoch(number(4))}
	k.Run, _ = strconv.ParseUint(fields[5], 16, 64)
	return k, k.Base < k.End && k.String() == name
}

// RemoteSegment is a segment that a listing has shown.
type RemoteSegment struct {
	RemoteKey

	Size int64 // of the object, in bytes
}

func parseListed(prefix string, o remote.Object) (RemoteSegment, bool) {
	name, within := strings.CutPrefix(o.Key, prefix)
	key, valid := ParseRemoteKey(name)
	return RemoteSegment{key, o.Size}, within && valid
}

// ListRemoteSegments lists all segments of a partition by their End, including those that are no
// part of its log. It ignores other objects.
func ListRemoteSegments(ctx context.Context, store remote.Store, prefix string) (segments []RemoteSegment, err error) {
	for o, err := range remote.All(ctx, store, prefix, "") {
		if err != nil {
			return nil, err
		}
		if s, valid := parseListed(prefix, o); valid {
			segments = append(segments, s)
		}
	}
	return segments, nil
}

// errMissingSegment is a segment that the manifest holds and a listing lacks.
var errMissingSegment = errors.New("a remote segment is missing")

// listHeld returns the segment of a tiered offset, and those that follow it without a gap on the
// same page of a new listing.
func (t *tiering) listHeld(ctx context.Context, v tierView, offset int64, pageSize int) (held []RemoteSegment, err error) {
	store, prefix := t.store, t.prefix
	if store == nil {
		return nil, errNoStore
	}
	after, next, later := t.keysAbove(offset), offset, 0
	// Only the last segment of a run that was cut can sort after later segments of the log.
	for later < remote.PageSize {
		page, err := store.List(ctx, prefix, after, pageSize)
		if err != nil {
			return nil, err
		}
		for _, o := range page {
			switch s, valid := parseListed(prefix, o); {
			case valid && v.serves(s.RemoteKey, next):
				held, next = append(held, s), v.endOf(s.RemoteKey)
			case valid && v.holds(s.RemoteKey):
				later++
			}
			after = o.Key
		}
		if whole := v.beforeTruncated(held); len(whole) > 0 {
			return whole, nil
		}
		if len(held) > 0 || len(page) < pageSize {
			break
		}
		pageSize = remote.PageSize
	}
	return nil, fmt.Errorf("%w: no whole object in %s has offset %d; restore it, or skip it with DeleteRecords", errMissingSegment, prefix, offset)
}

// nextInRun returns the first listed segment of a run that begins above offset. Without one it
// returns an empty segment at the run's end, which has no object.
func (t *tiering) nextInRun(ctx context.Context, run RemoteRun, offset int64) (RemoteSegment, error) {
	for o, err := range remote.All(ctx, t.store, t.prefix, t.keysAbove(offset)) {
		if err != nil {
			return RemoteSegment{}, err
		}
		s, valid := parseListed(t.prefix, o)
		if valid && s.Base >= run.End {
			break
		}
		if valid && s.Run == run.ID && s.Base > offset {
			return s, nil
		}
	}
	return RemoteSegment{RemoteKey: RemoteKey{Base: run.End, End: run.End, Position: run.Bytes}}, nil
}

// keysAbove is where a listing of the segments that end above offset begins.
func (t *tiering) keysAbove(offset int64) string { return fmt.Sprintf("%s%020d", t.prefix, offset+1) }

// beforeTruncated ends consecutive segments before an object that is too small for its batches, as
// after an interrupted copy of the store.
func (v tierView) beforeTruncated(held []RemoteSegment) []RemoteSegment {
	for i, s := range held {
		end := s.Position
		if run := v.runsFrom(s.Base)[0]; s.End == run.End {
			end = run.Bytes
		} else if i+1 < len(held) {
			end = held[i+1].Position
		}
		if s.Size <= end-s.Position {
			return held[:i]
		}
	}
	return held
}

// heldSegments iterates over the segments of the tiered offsets [from, to), from new listings. It
// skips none: a missing one is errMissingSegment, and ends the iteration like any error.
func (t *tiering) heldSegments(ctx context.Context, v tierView, from, to int64) iter.Seq2[RemoteSegment, error] {
	return func(yield func(RemoteSegment, error) bool) {
		for offset := from; offset < to; {
			held, err := t.listHeld(ctx, v, offset, remote.PageSize)
			if err != nil {
				yield(RemoteSegment{}, err)
				return
			}
			for _, s := range held {
				if offset >= to || !yield(s, nil) {
					return
				}
				offset = v.endOf(s.RemoteKey)
			}
		}
	}
}
