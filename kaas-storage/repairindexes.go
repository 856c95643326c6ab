package storage

import (
	"hash/crc32"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// indexAudit compares the sparse indexes of a repair's source with its batches.
type indexAudit struct {
	verifier       verifier
	base           int64
	offsets, times *indexCheck
	findings       []Finding
	last           int64 // position of the last batch
}

// segmentOf describes the files of a source.
func (r *repairPlan) segmentOf(source *repairSource) *segment {
	return newCompacted(r.dir, source.name.base, source.name.epoch, source.name.generation, fileInherited)
}

// auditIndexes returns nil for a source without durable indexes.
func (s *sourceScan) auditIndexes() (a *indexAudit, err error) {
	if s.source.tail || s.file.file == nil {
		return nil, nil
	}
	a = &indexAudit{base: s.source.base}
	a.verifier = verifier{inspection: &Inspection{dir: s.dir}, report: func(f Finding) { a.findings = append(a.findings, f) }}
	files := s.segmentOf(s.source)
	defer files.close()
	files.inheritIndexes(s.names, s.source.counts)
	a.offsets, a.times, err = a.verifier.openIndexes(files)
	return a, err
}

func (a *indexAudit) pass(b batch.Batch, position int64) {
	if a != nil {
		relative := uint32(b.LastOffset() - a.base)
		a.offsets.pass(&a.verifier, position, relative)
		a.times.pass(&a.verifier, recordTimestamp(b), relative)
		a.last = position
	}
}

// settleIndexes decides whether the source keeps its indexes. A rewrite rebuilds all three.
func (s *sourceScan) settleIndexes() {
	source, a := s.source, s.indexes
	var wrong []Finding
	if a != nil && !source.rewrite {
		a.offsets.finish(&a.verifier)
		a.times.finish(&a.verifier)
		if n := len(a.times.entries); a.times.largest > 0 && (n == 0 || a.times.entries[n-1].value != a.times.largest) {
			a.verifier.damagedf(a.times.file, -1, "the index lacks the largest timestamp")
		}
		if len(a.offsets.entries) == 0 && a.last > max(int64(s.config.IndexInterval), readChunk) {
			a.verifier.damagedf(a.offsets.file, -1, "the index is missing")
		}
		wrong = a.findings[:min(len(a.findings), 1)]
		source.counts.OffsetEntries, source.counts.TimeEntries = int64(len(a.offsets.entries)), int64(len(a.times.entries))
	}
	if s.outcomes.keeps(source) {
		source.aborted = source.stored
	} else if !source.tail {
		wrong = append(wrong, Finding{s.segmentOf(source).transactions.name.String(), -1, "the index does not agree with the log", true})
	}
	source.counts.AbortedEntries = int64(len(source.aborted))
	source.rewrite = source.rewrite || len(wrong) > 0
	if !s.rebuilt { // without a manifest, nothing says how much of an index was durable
		s.report.Findings = append(s.report.Findings, wrong...)
	}
	if source.name.generation > 0 {
		s.outcomes.dense = source.end
	}
}

// readTransactionIndexes precedes the scan, because a later entry can tell how a transaction ended.
func (r *repairPlan) readTransactionIndexes() error {
	r.outcomes = newTransactionOutcomes(r.old)
	for _, source := range r.sources {
		if source.trust = checksumExpected; source.tail {
			continue
		}
		name := r.segmentOf(source).transactions.name.String()
		entries, err := readEntries(r.dir, name, abortedEntrySize, source.counts.AbortedEntries)
		if err != nil {
			return &StorageError{Op: "read transaction index", Path: r.dir.Path() + "/" + name, Err: err}
		}
		sum, count := r.old.Aborted[name], int64(len(entries))
		sound := count >= sum.Entries && (count == source.counts.AbortedEntries || source.counts.AbortedEntries == unbounded)
		for _, entry := range entries {
			a, err := decodeAborted(entry)
			sound = sound && err == nil && a.LastOffset >= source.base && a.LastOffset < source.end
			source.stored = append(source.stored, a)
		}
		switch {
		case !sound:
		case sum.Checksum == nil || count > sum.Entries:
			source.trust = checksumUnknown
		case *sum.Checksum == crc32.Checksum(slices.Concat(entries...), castagnoli):
			source.trust = checksumVerified
		}
		if source.trust == checksumExpected {
			source.stored = nil
		}
		for _, a := range source.stored {
			r.outcomes.known[a.ProducerID] = append(r.outcomes.known[a.ProducerID], a)
		}
	}
	return nil
}
