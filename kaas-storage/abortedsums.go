package storage

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// abortedSum lets a later leader check a transaction index, which has no checksum of its own.
// Without it, a lost file or a wrong bit would show aborted records to read_committed consumers.
// Earlier releases ignore it, and leave it out of their manifests.
type abortedSum struct {
	Entries  int64   `json:"entries"`
	Checksum *uint32 `json:"crc,omitempty"` // CRC-32C of the entries; nil until a file of an earlier release is read
}

// abortedSums are by the name of the index file. Unless the map is nil, an index without a sum is
// known to be empty.
type abortedSums map[string]abortedSum

// add describes the transaction indexes as they are once they hold the entries below end.
func (sums abortedSums) add(segments []*segment, end int64) abortedSums {
	for _, s := range segments {
		if sum := s.aborted.sum(end); sum.Entries > 0 {
			sums[s.transactions.name.String()] = sum
		}
	}
	return sums
}

func (x *abortedIndex) sum(end int64) abortedSum {
	pending := x.pending(end)
	x.mu.Lock()
	defer x.mu.Unlock()
	sum := abortedSum{Entries: x.stored + int64(len(pending))}
	if x.trust != checksumUnknown {
		sum.Checksum = new(crc32.Update(x.checksum, castagnoli, encodeAborted(pending)))
	}
	return sum
}

// abortedTrust says what is known of the entries in an index file.
type abortedTrust uint8

const (
	checksumVerified abortedTrust = iota // this leadership wrote them, or has read them all
	checksumExpected
	checksumUnknown
)

// expect compares an inherited index with the manifest, without a file call.
func (sums abortedSums) expect(s *segment) error {
	x := &s.aborted
	sum := sums[s.transactions.name.String()]
	switch {
	case x.stored < sum.Entries:
		return s.lostAborted(x.stored*abortedEntrySize, fmt.Sprintf("%d entries of %d that were durable", x.stored, sum.Entries))
	case x.stored == sum.Entries && sum.Checksum != nil:
		x.trust, x.checksum = checksumExpected, *sum.Checksum
	case x.stored > 0:
		x.trust = checksumUnknown
	}
	return nil
}

// keepsAborts refuses a log that lacks a segment with abort markers. Any other missing segment only
// fails its own reads, but this one would show earlier aborted records to read_committed consumers.
func (m *manifest) keepsAborts(dir vfs.Dir, live []*segment, names *partitionNames) error {
	for _, name := range slices.Concat(m.Aborted.names(), names.segments) {
		i, found := slices.BinarySearchFunc(m.Chain, name.epoch, func(c chainEntry, e Epoch) int { return cmp.Compare(c.Epoch, e) })
		inChain := found && name.base >= max(m.Chain[i].First, m.localStart()) && name.base < m.Chain[i].LastSegment
		if name.suffix != abortedSuffix || name.generation > 0 || !inChain || m.replaced(name.base) {
			continue
		}
		if found := segmentsFrom(live, name.base); len(found) == 0 || found[0].base != name.base {
			return m.missingSegment(dir, name.base)
		}
	}
	return nil
}

func (sums abortedSums) names() (names []segmentName) {
	for _, text := range slices.Sorted(maps.Keys(sums)) {
		if name, valid := parseSegment(text); valid {
			names = append(names, name)
		}
	}
	return names
}

// verifyAborted reads an inherited index once, before its first use.
func (s *segment) verifyAborted() error {
	x := &s.aborted
	x.mu.Lock()
	trust, expected, data := x.trust, x.checksum, []byte(nil)
	if trust != checksumVerified {
		data = make([]byte, x.stored*abortedEntrySize)
	}
	x.mu.Unlock()
	if trust == checksumVerified {
		return nil
	}
	if err := s.transactions.readFull(data, 0); err != nil {
		return err
	}
	found := crc32.Checksum(data, castagnoli)
	if trust == checksumExpected && found != expected {
		return s.lostAborted(-1, "the checksum of the transaction index is wrong")
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.trust, x.checksum = checksumVerified, found
	return nil
}
