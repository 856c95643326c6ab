package push

import (
	"context"
	"encoding/binary"
	"hash/maphash"
	"math"
)

const (
	notFound = -1
	// neighborhood is how many offsets around a record are searched for an identical one.
	neighborhood = 64
	// candidates is how many records findAny looks for in one scan.
	candidates = 10_000
)

// find returns the offset in s of a record that was read from another span, or notFound.
//
// It tries the same offset, and then scans from the record's timestamp. Identical records are told
// apart by their order, unless retention may have deleted some of them.
func (s span) find(ctx context.Context, r *record, other span) (int64, error) {
	found, twins := int64(notFound), false
	if r.offset >= s.start && r.offset < s.stable {
		err := s.scan(ctx, r.offset-neighborhood, r.offset+neighborhood, func(near record) bool {
			if equal := near.equal(*r); equal && near.offset == r.offset {
				found = r.offset
			} else if equal {
				twins = true
			}
			return true
		})
		if err != nil || found != notFound && !twins {
			return found, err
		}
	}
	rank, trimmed := 0, false
	err := other.scanEqual(ctx, r, r.offset, func(offset int64) bool {
		rank, trimmed = rank+1, trimmed || offset == other.start && offset > 0
		return true
	})
	if err != nil {
		return notFound, err
	}
	err = s.scanEqual(ctx, r, s.stable, func(offset int64) bool {
		if trimmed = trimmed || offset == s.start && offset > 0; trimmed && found != notFound {
			return false
		}
		if rank--; rank < 0 {
			found = offset
		}
		return rank >= 0
	})
	return found, err
}

// scanEqual visits the offsets below to whose records equal r.
func (s span) scanEqual(ctx context.Context, r *record, to int64, visit func(offset int64) bool) error {
	return s.scanSince(ctx, r.timestamp, to, func(other record) bool { return !other.equal(*r) || visit(other.offset) })
}

// scanSince is scan from the first record that is as new as a timestamp. It may begin earlier,
// because markers bear the time at which they were written.
func (s span) scanSince(ctx context.Context, timestamp, to int64, visit func(record) bool) (err error) {
	from := s.start
	if timestamp >= 0 { // negative ones are commands
		if from, err = s.offset(ctx, replicated, timestamp); err != nil || from < 0 {
			return err
		}
	}
	return s.scan(ctx, from, to, visit)
}

// findAny returns the first offset in s of any record that the other span has from and below to, or
// notFound. It is for records that s may have lost to retention or compaction.
func (s span) findAny(ctx context.Context, other span, from, to int64) (int64, error) {
	seed, found := maphash.MakeSeed(), int64(notFound)
	for found == notFound {
		wanted, oldest := map[uint64]bool{}, int64(math.MaxInt64)
		err := other.scan(ctx, from, to, func(r record) bool {
			wanted[r.hash(seed)], oldest, from = true, min(oldest, r.timestamp), r.offset+1
			return len(wanted) < candidates
		})
		if err != nil || len(wanted) == 0 {
			return notFound, err
		}
		err = s.scanSince(ctx, oldest, s.stable, func(r record) bool {
			if wanted[r.hash(seed)] {
				found = r.offset
			}
			return found == notFound
		})
		if err != nil {
			return notFound, err
		}
	}
	return found, nil
}

func (r record) hash(seed maphash.Seed) uint64 {
	var h maphash.Hash
	h.SetSeed(seed)
	add := func(field []byte) {
		_, _ = h.Write(binary.AppendVarint(nil, int64(len(field))))
		_, _ = h.Write(field)
	}
	maphash.WriteComparable(&h, r.timestamp)
	add(r.Key)
	add(r.Value)
	for _, header := range r.Headers {
		add([]byte(header.Key))
		add(header.Value)
	}
	return h.Sum64()
}
