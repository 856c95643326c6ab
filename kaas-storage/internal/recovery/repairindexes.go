package recovery

// A repair checks the three indexes of each source against its batches, and rewrites the source if
// one of them is wrong. The offset index and the time index are sparse: they list only some
// batches. The transaction index lists every aborted transaction. The steps are:
//
//   - Before the scan, readTransactionIndexes reads each transaction index into
//     repairSource.stored.
//   - During the scan of a source, an indexAudit checks its sparse indexes. The scan collects the
//     aborts that the batches show in repairSource.aborted.
//   - At the end of the source, judgeIndexes gives the verdict on all three indexes.
//   - After the last source, finishTransactionIndexes corrects the last stable offsets.
//
// repairSource.trust says how far a transaction index can be believed. It is ChecksumVerified if
// the manifest proves the index right, and ChecksumUnknown if no checksum covers it.
// ChecksumExpected, despite its name, means here that the index is wrong, or that the source is in
// the tail and has none.

import (
	"hash/crc32"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

const indexDisagrees = "the index does not agree with the log"

// indexAudit compares the sparse indexes of a repair's source with its batches.
type indexAudit struct {
	verifier       verifier // appends what the two checks report to findings
	base           int64    // the source's first offset, to which index entries are relative
	offsets, times *indexCheck
	findings       []Finding
	last           int64 // byte position of the last batch
}

// segmentOf describes the files of a source.
func (r *repairPlan) segmentOf(source *repairSource) *segment.Segment {
	return segment.NewCompacted(r.dir, source.name.Base, source.name.Epoch, source.name.Generation, segment.FileInherited)
}

// auditIndexes begins the audit of a source. It returns nil for one without durable indexes.
func (s *sourceScan) auditIndexes() (a *indexAudit, err error) {
	if s.source.tail || s.file.file == nil {
		return nil, nil
	}
	a = &indexAudit{base: s.source.base}
	a.verifier = verifier{log: &View{Dir: s.dir}, report: func(f Finding) { a.findings = append(a.findings, f) }}
	files := s.segmentOf(s.source)
	defer files.Close()
	files.InheritIndexes(s.names, s.source.counts)
	a.offsets, a.times, err = a.verifier.openIndexes(files)
	return a, err
}

// pass compares the indexes with the next batch, which lies at a byte position. a may be nil.
func (a *indexAudit) pass(b batch.Batch, position int64) {
	if a != nil {
		relative := uint32(b.LastOffset() - a.base)
		a.offsets.pass(&a.verifier, position, relative)
		a.times.pass(&a.verifier, segment.RecordTimestamp(b), relative)
		a.last = position
	}
}

// judgeIndexes decides whether the source keeps its indexes. A rewrite rebuilds all three.
func (s *sourceScan) judgeIndexes() {
	source := s.source
	a := s.indexes
	var wrong []Finding
	if a != nil && !source.rewrite {
		a.offsets.finish(&a.verifier)
		a.times.finish(&a.verifier)
		if n := len(a.times.entries); a.times.largest > 0 && (n == 0 || a.times.entries[n-1].value != a.times.largest) {
			a.verifier.damagedf(a.times.file, -1, "the index lacks the largest timestamp")
		}
		// An empty offset index is no damage in a file that is short enough to be read without one.
		if len(a.offsets.entries) == 0 && a.last > max(int64(s.config.IndexInterval), segment.ReadChunk) {
			a.verifier.damagedf(a.offsets.file, -1, "the index is missing")
		}
		wrong = a.findings[:min(len(a.findings), 1)] // only the first one is reported
		source.counts.OffsetEntries = int64(len(a.offsets.entries))
		source.counts.TimeEntries = int64(len(a.times.entries))
	}
	if source.indexAgrees(s.scanned.dense) {
		source.aborted = slices.Clone(source.stored)
	} else if !source.tail {
		// The finding is about the whole file (-1), and counts as damage (true).
		wrong = append(wrong, Finding{s.segmentOf(source).Transactions.Name.String(), -1, indexDisagrees, true})
	}
	source.rewrite = source.rewrite || len(wrong) > 0
	if !s.rebuilt { // without a manifest, nothing says how much of an index was durable
		s.report.Findings = append(s.report.Findings, wrong...)
	}
	if source.name.Generation > 0 {
		s.scanned.dense = source.end // batches may be missing anywhere in a compacted file
	}
}

// indexAgrees reports whether the stored transaction index has each abort that the batches show. An
// index that is already known to be wrong never agrees.
//
// The scan takes a transaction's first surviving batch for its start, so the index may know better.
// For example, the index says that a transaction began at 10, but retention has removed the offsets
// below 20, and the scan finds its first batch at 25. That is no damage.
//
// So the two may differ for a transaction of which batches may be missing. The code calls it
// sparse, which has nothing to do with the sparse indexes. That is any transaction in a compacted
// file, and one that begins below dense, the offset from which the local log has no gap. If the
// batches show a sparse transaction, a verified index is believed. Otherwise the index must list
// the abort with the same first offset, or with an earlier one that makes the transaction sparse.
func (s *repairSource) indexAgrees(dense int64) bool {
	sparse := func(a segment.AbortedTransaction) bool { return a.FirstOffset < dense || s.name.Generation > 0 }
	for _, found := range s.aborted {
		if s.trust == segment.ChecksumVerified && sparse(found) {
			continue
		}
		i, listed := findAborted(s.stored, found.LastOffset)
		if !listed {
			return false
		}
		a := s.stored[i]
		if a.ProducerID != found.ProducerID || a.FirstOffset > found.FirstOffset {
			return false
		}
		if a.FirstOffset < found.FirstOffset && !sparse(a) {
			return false
		}
	}
	return s.trust != segment.ChecksumExpected
}

// finishTransactionIndexes restores the rule by which a read stops searching: no transaction that
// is aborted later begins below an entry's last stable offset. It goes backward through the log,
// and lowers each last stable offset to the earliest start of a transaction that is aborted later
// or still open. A changed index needs a rewrite.
//
// For example, one entry has its marker at 50 and the last stable offset 51, and the next entry is
// for a transaction from 40 to 70. A read of the offsets below 45 would stop at the first entry,
// and the records from 40 on would seem committed. So 51 is lowered to 40.
func (r *repairPlan) finishTransactionIndexes() {
	earliest := producers.NewTransactions(r.scanned.producers).FirstUnstable()
	for _, source := range slices.Backward(r.sources) {
		for i, a := range slices.Backward(source.aborted) {
			source.aborted[i].LastStable = min(a.LastStable, earliest)
			earliest = min(a.FirstOffset, earliest)
		}
		source.counts.AbortedEntries = int64(len(source.aborted))
		if !source.rewrite && !slices.Equal(source.aborted, source.stored) {
			source.rewrite = true
			if len(r.report.Findings) == 0 {
				r.damagedf(r.segmentOf(source).Transactions.Name.String(), -1, indexDisagrees)
			}
		}
	}
}

// readTransactionIndexes precedes the scan. It sets repairSource.stored and repairSource.trust,
// which says how far each index can be believed.
func (r *repairPlan) readTransactionIndexes() error {
	r.scanned = newTransactionScan(r.old.FirstLocal(), r.unfinished)
	for _, source := range r.sources {
		source.trust = segment.ChecksumExpected // wrong, until it is shown to be sound
		if source.tail {
			continue
		}
		name := r.segmentOf(source).Transactions.Name.String()
		entries, err := readEntries(r.dir, name, segment.AbortedEntrySize, source.counts.AbortedEntries)
		if err != nil {
			return &logdir.StorageError{Op: "read transaction index", Path: r.dir.Path() + "/" + name, Err: err}
		}
		sum := r.old.Aborted[name]
		count := int64(len(entries))
		// The manifest may give two numbers of entries: sum.Entries were durable at least, and
		// counts.AbortedEntries, unless it is unbounded, is how many belong to the log.
		sound := count >= sum.Entries && (count == source.counts.AbortedEntries || source.counts.AbortedEntries == unbounded)
		for _, entry := range entries {
			a, err := segment.DecodeAborted(entry)
			sound = sound && err == nil && a.LastOffset >= source.base && a.LastOffset < source.end
			source.stored = append(source.stored, a)
		}
		switch {
		case !sound: // the index stays marked as wrong
		case count == 0 && (r.old.Aborted != nil || source.counts.AbortedEntries == 0):
			// The manifest confirms that the index is empty. Either it counts no entry, or it has
			// the sums of all indexes with entries, and none for this one.
			source.trust = segment.ChecksumVerified
		case sum.Checksum == nil || count > sum.Entries:
			source.trust = segment.ChecksumUnknown
		case *sum.Checksum == crc32.Checksum(slices.Concat(entries...), logdir.Castagnoli):
			source.trust = segment.ChecksumVerified
		}
		if source.trust == segment.ChecksumExpected {
			source.stored = nil
		}
	}
	return nil
}
