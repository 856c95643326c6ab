package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sort"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file decides which local files form the log below the own segments. There are two kinds. The
// manifest lists each compacted file. Of a closed epoch it has only the bounds, so that epoch's
// segments are found in a listing of the directory. Where both kinds have an offset, the compacted
// file counts.
//
// A segment's name has its base but not its end. It ends where the next listed segment of its epoch
// begins, or at the epoch's End, and at the latest where the next compacted file begins. For
// example, let the chain have epoch 3 with First 0, LastSegment 200 and End 250, and let a repair
// have replaced that epoch's segment at 100:
//
//	file in the directory    offsets       why
//	segment 0 of epoch 3     [0, 100)      the compacted file begins before the next segment
//	compacted file 100       [100, 200)    Compacted says so
//	segment 200 of epoch 3   [200, 250)    it is the last, and counts only up to ValidBytes
//	segment 270 of epoch 3   none          it is above LastSegment, and so is garbage
//
// The first functions maintain the list of compacted files. PlaceSegments then puts both kinds in
// order, and checks for missing files. Garbage names the files that are left over.

// CompactedFile is a file of the log that a compaction or a repair has written. It stands for all
// offsets in [Base, End), so a record of that range that it lacks is gone for good. Base, Epoch and
// Generation form its name. Generation is above 0, which tells it from a segment that a leader has
// appended to.
type CompactedFile struct {
	Base       int64        `json:"base"`
	End        int64        `json:"end"` // exclusive; other files end at Base and begin at End
	Epoch      logdir.Epoch `json:"epoch"`
	Generation uint32       `json:"generation"`
	segment.IndexState
}

// validateCompacted requires the ranges to be in order, to end above the local start, and to lie
// below the segment of the recovery point, which a new leader must scan.
func (m *Manifest) validateCompacted() error {
	next := int64(0)
	for _, c := range m.Compacted {
		inOrder := next <= c.Base && c.Base < c.End
		inLog := m.FirstLocal() < c.End && c.End <= m.RecoverySegment
		validName := 0 <= c.Epoch && c.Epoch <= m.Epoch && c.Generation > 0
		if !inOrder || !inLog || !validName || !c.Possible() {
			return fmt.Errorf("impossible compacted file at offset %d", c.Base)
		}
		next = c.End
	}
	// Compaction rewrites every file whose keys it has seen, so Cleaned cannot be above the end of
	// the last compacted file.
	if m.Cleaned < 0 || m.Cleaned > next {
		return errors.New("compaction has seen keys behind its files")
	}
	return nil
}

// pruneCompacted forgets the compacted files that end at or below the local start.
func (m *Manifest) pruneCompacted() {
	m.Compacted = slices.DeleteFunc(slices.Clone(m.Compacted), func(c CompactedFile) bool { return c.End <= m.FirstLocal() })
	if len(m.Compacted) == 0 {
		m.Compacted = nil
		m.Cleaned = 0
	}
}

// Replace records the outputs of a compaction, which must be in order and at least one. They take
// the place of the compacted files in their range. cleaned is the new value of m.Cleaned.
func (m *Manifest) Replace(outputs []CompactedFile, cleaned int64) {
	first, end := outputs[0].Base, outputs[len(outputs)-1].End
	kept := slices.DeleteFunc(slices.Clone(m.Compacted), func(c CompactedFile) bool { return c.Base >= first && c.End <= end })
	at := 0
	for at < len(kept) && kept[at].Base < first {
		at++
	}
	m.Compacted = slices.Insert(kept, at, outputs...)
	m.Cleaned = cleaned
}

// Replaced reports whether a compacted file stands for the file that begins at base. Compaction
// replaces whole files.
func (m *Manifest) Replaced(base int64) bool {
	i := sort.Search(len(m.Compacted), func(i int) bool { return base < m.Compacted[i].End })
	return i < len(m.Compacted) && base >= m.Compacted[i].Base
}

// UntilCompacted returns the offset at which the segment that begins at base ends. The caller
// passes the base of the next listed segment, or the epoch's end, as end. That is too high if
// compaction has replaced and removed the segments in between, so the result is at most the base of
// the next compacted file.
func (m *Manifest) UntilCompacted(base, end int64) int64 {
	if i := sort.Search(len(m.Compacted), func(i int) bool { return m.Compacted[i].Base > base }); i < len(m.Compacted) {
		return min(m.Compacted[i].Base, end)
	}
	return end
}

// mergeCompactedEpochs drops the epochs of the chain whose files have all been replaced, except the
// last one. Otherwise the chain of a compacted log would grow with every leadership.
//
// The next entry is extended down over the dropped offsets, because validateChain, in this release
// and in earlier ones, refuses a chain with a gap. No file of its epoch is expected for those
// offsets, since compacted files cover them.
func (m *Manifest) mergeCompactedEpochs() {
	files := m.Compacted
	replaced := m.FirstLocal() // compacted files cover the entry's local offsets below this one
	kept := m.Chain[:0]
	for i := range m.Chain {
		entry := m.Chain[i]
		replaced = max(replaced, entry.First)
		for len(files) > 0 && files[0].Base <= replaced { // the files need not be adjacent
			replaced = max(replaced, files[0].End)
			files = files[1:]
		}
		if entry.End <= replaced && i+1 < len(m.Chain) {
			m.Chain[i+1].First = entry.First
			continue
		}
		kept = append(kept, entry)
	}
	m.Chain = kept
}

// ClosedEpoch returns an epoch's entry in the chain.
func (m *Manifest) ClosedEpoch(epoch logdir.Epoch) (ChainEntry, bool) {
	i, found := slices.BinarySearchFunc(m.Chain, epoch, func(c ChainEntry, e logdir.Epoch) int { return cmp.Compare(c.Epoch, e) })
	if !found {
		return ChainEntry{}, false
	}
	return m.Chain[i], true
}

// placement is a file of the log, with the bounds that the manifest gives it.
type placement struct {
	segment *segment.Segment
	counts  segment.IndexState // how many of its bytes and index entries are valid
	end     int64              // the offset after its last record
}

// PlaceSegments lists the files of the log that m names, in order: compacted ones, and those of the
// chain that none of these replaces. It measures each of them. The segments that m's own epoch has
// appended to are not among them.
func PlaceSegments(dir vfs.Dir, m *Manifest, names *logdir.Listing) ([]*segment.Segment, error) {
	return m.PlaceWithRows(dir, names, nil, func(int, int) error { return nil })
}

// PlaceWithRows is PlaceSegments, but takes the length and the times of a file from rows, and
// measures only the files that have no row there. It calls progress after each segment, and stops
// at its error.
func (m *Manifest) PlaceWithRows(dir vfs.Dir, names *logdir.Listing, rows segment.Table, progress func(done, total int) error) ([]*segment.Segment, error) {
	files := make([]placement, 0, len(rows))
	for _, c := range m.Compacted {
		files = append(files, placement{segment.NewCompacted(dir, c.Base, c.Epoch, c.Generation, segment.FileInherited), c.IndexState, c.End})
	}
	for _, entry := range m.Chain {
		found, err := chainSegments(dir, entry, names, m)
		if err != nil {
			return nil, err
		}
		files = append(files, found...)
	}
	var segments []*segment.Segment
	for _, file := range files {
		s := file.segment
		err := s.Inherit(segment.Inheritance{Names: names, Rows: rows, Aborted: m.Aborted}, file.counts, file.end)
		if s.Compacted() && errors.Is(err, fs.ErrNotExist) {
			return nil, s.Corrupt(-1, "compacted file is missing")
		} else if err != nil {
			return nil, err
		}
		if modified, known := m.Modified[s.Log.Name.String()]; known {
			s.Modified.Store(modified)
		}
		// The segment's transaction index must have all entries that the manifest knows of.
		if err := m.Aborted.Expect(s); err != nil {
			return nil, err
		}
		segments = append(segments, s)
		if err := progress(len(segments), len(files)); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(segments, func(a, b *segment.Segment) int { return cmp.Compare(a.Base, b.Base) })
	for i := len(segments) - 2; i >= 0; i-- {
		// Retention can judge a segment's age by this time. A compacted file was written after its
		// records were appended, so the time of the next segment can be the better bound.
		segments[i].Modified.Store(min(segments[i].Modified.Load(), segments[i+1].Modified.Load()))
	}
	return segments, cmp.Or(m.joined(dir, segments), m.keepsAborts(dir, segments, names))
}

// joined requires the ranges of the segments to cover every offset from the local start to
// OwnFirst. A gap would read as if compaction had removed its records.
//
// That does not find a segment that is missing between two others of its epoch. A segment's range
// ends at the next listed one, so the range before it grows over the hole. Such a loss shows only
// when a read reaches its offsets; but see keepsAborts.
func (m *Manifest) joined(dir vfs.Dir, segments []*segment.Segment) error {
	next := m.FirstLocal()
	for i, s := range segments {
		if s.Base > next || (i > 0 && s.Base != next) {
			return m.missingSegment(dir, next)
		}
		next = s.End.Load()
	}
	if next < m.OwnFirst {
		return m.missingSegment(dir, next)
	}
	return nil
}

// missingSegment returns the damage of a missing file that should begin at offset.
func (m *Manifest) missingSegment(dir vfs.Dir, offset int64) error {
	name := logdir.SegmentName{Base: offset, Suffix: logdir.LogSuffix}
	for _, entry := range m.Chain {
		if offset >= entry.First && offset < entry.End {
			name.Epoch = entry.Epoch
		}
	}
	return logdir.MissingSegment(dir, name)
}

// chainSegments finds an epoch's segments by name, between the bounds of its chain entry. Segments
// wholly below the local start, and those that compacted files stand for, may be gone. Otherwise
// the epoch's last segment must exist.
func chainSegments(dir vfs.Dir, entry ChainEntry, names *logdir.Listing, m *Manifest) ([]placement, error) {
	bases := names.Bases(entry.Epoch, entry.First, entry.LastSegment)
	segments := make([]placement, 0, len(bases))
	for i, base := range bases {
		end := entry.End
		if i+1 < len(bases) {
			end = bases[i+1]
		}
		end = m.UntilCompacted(base, end)
		if end <= m.FirstLocal() || m.Replaced(base) {
			continue
		}
		// Only an epoch's last segment can have bytes that do not count, such as a tail that was
		// copied. The others are valid to their end.
		counts := segment.Uncounted()
		if base == entry.LastSegment {
			counts = entry.IndexState
		}
		segments = append(segments, placement{segment.New(dir, base, entry.Epoch, segment.FileInherited), counts, end})
	}
	if last := entry.LastSegment; !m.Replaced(last) && (len(segments) == 0 || segments[len(segments)-1].segment.Base != last) {
		return nil, m.missingSegment(dir, last)
	}
	return segments, nil
}

// keepsAborts refuses a log that lacks a segment with abort markers. Any other missing segment only
// fails its own reads. But this one's transaction index also says which records of earlier segments
// were aborted, and without it read_committed consumers would see them.
//
// Such a segment is known by its transaction index, which the manifest or the listing names. The
// last segment of an epoch needs no check here, because chainSegments requires it.
func (m *Manifest) keepsAborts(dir vfs.Dir, live []*segment.Segment, names *logdir.Listing) error {
	for _, name := range slices.Concat(m.Aborted.Names(), names.Segments) {
		if name.Suffix != logdir.AbortedSuffix || name.Generation > 0 {
			continue
		}
		entry, found := m.ClosedEpoch(name.Epoch)
		inChain := found && name.Base >= max(entry.First, m.FirstLocal()) && name.Base < entry.LastSegment
		if !inChain || m.Replaced(name.Base) {
			continue
		}
		if found := segment.From(live, name.Base); len(found) == 0 || found[0].Base != name.Base {
			return m.missingSegment(dir, name.Base)
		}
	}
	return nil
}

// KeepModified reduces m.Modified, the stored times of the last appends, to the files of the live
// segments.
func (m *Manifest) KeepModified(live []*segment.Segment) {
	kept := make(map[string]int64, len(m.Modified))
	for _, s := range live {
		name := s.Log.Name.String()
		if modified, known := m.Modified[name]; known {
			kept[name] = modified
		}
	}
	m.Modified = kept
}

// Garbage lists the files of older epochs that are no part of the log: their manifests, the tails
// that were copied, and what fenced leaders have left. live must have all segments of the log. Only
// epochs below that of m are named, so a successor's files never are.
//
// The files may be removed only after m is synced and a claim check has then passed. Until then,
// the next leader may start from an older manifest, which still needs them. n must have been listed
// before that check, so that it shows the directory at a time when m's writer was not yet fenced.
func (m *Manifest) Garbage(n *logdir.Listing, live []*segment.Segment) []string {
	keep := make(map[logdir.SegmentName]bool, len(live))
	for _, s := range live {
		keep[s.Log.Name] = true
	}
	var names []string
	for _, s := range n.Segments {
		log := s
		log.Suffix = logdir.LogSuffix // an index is live if its log file is
		if s.Epoch < m.Epoch && !keep[log] {
			names = append(names, s.String())
		}
	}
	for _, e := range n.Manifests {
		if e < m.Epoch {
			names = append(names, logdir.ManifestName(e))
		}
	}
	for _, t := range n.Temporaries {
		if t.Epoch < m.Epoch {
			names = append(names, t.Name)
		}
	}
	return names
}
