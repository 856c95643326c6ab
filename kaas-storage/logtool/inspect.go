package logtool

import (
	"iter"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Inspection describes a partition's log from its directory, without a claim and without changes.
// If the partition has a leader, the view may be inconsistent: files may be missing, and the last
// batch may be incomplete. To read records, use storage.OpenReader.
type Inspection struct {
	Claims       []string                `json:"claims"`            // the names of the claims
	MovedTo      string                  `json:"movedTo,omitempty"` // the volume that it has moved to
	Manifest     string                  `json:"manifest"`          // the name of the current one
	Journal      string                  `json:"journal,omitempty"` // in the manifest; see BoundJournal
	Epoch        storage.Epoch           `json:"epoch"`
	LogStart     int64                   `json:"logStart"`
	Recovery     RecoveryPoint           `json:"recoveryPoint"`
	LeaderEpochs []LeaderEpoch           `json:"leaderEpochs"`
	Producers    []storage.ProducerState `json:"producers"`
	Segments     []SegmentInfo           `json:"segments"`
	Garbage      []string                `json:"garbage"`          // files that are no longer used
	Mirror       *storage.MirrorState    `json:"mirror,omitempty"` // at the recovery point, or nil
	Remote       *RemoteState            `json:"remote,omitempty"` // nil without tiered storage

	log recovery.View
}

// RecoveryPoint is where a takeover begins to scan.
type RecoveryPoint struct {
	Offset  int64  `json:"offset"`
	Segment string `json:"segment"` // its file; empty if the newest epoch has no batch below Offset
	Bytes   int64  `json:"bytes"`   // position in the segment
}

// LeaderEpoch says at which offset the records of an epoch begin.
type LeaderEpoch struct {
	Epoch storage.Epoch `json:"epoch"`
	First int64         `json:"first"`
}

// SegmentInfo is one file of the log. The newest epoch is open: its leader may still append, so the
// manifest does not say where its files end. A file of an older epoch can be longer than Valid,
// because of a tail that a takeover has copied, or the late writes of a fenced leader.
type SegmentInfo struct {
	Name  string        `json:"name"`
	Base  int64         `json:"base"`
	Epoch storage.Epoch `json:"epoch"`
	End   int64         `json:"end"`   // next offset; -1 in the newest epoch, which is still open
	Valid int64         `json:"valid"` // bytes that belong to the log; all in an open epoch
	Bytes int64         `json:"bytes"` // of the file
}

// Inspect lists a partition's directory, reads its current manifest, and measures its segments. dir
// must stay open while the Inspection is used. With an error it also returns what it has learned so
// far, such as the claims, unless the first listing has failed.
//
// Errors: ErrNoManifest, ErrFutureVersion, *CorruptionError, *StorageError.
func Inspect(dir vfs.Dir) (*Inspection, error) { return inspect(dir, manifest.Read) }

// InspectFiles is Inspect without Inspection.Producers. Its memory does not grow with their number.
func InspectFiles(dir vfs.Dir) (*Inspection, error) { return inspect(dir, manifest.ReadOutline) }

func inspect(dir vfs.Dir, read func(vfs.Dir, logdir.Epoch) (*manifest.Manifest, error)) (*Inspection, error) {
	names, err := logdir.List(dir)
	if err != nil {
		return nil, err
	}
	i := &Inspection{log: recovery.View{Dir: dir, Names: names}}
	for _, number := range names.Claims {
		i.Claims = append(i.Claims, logdir.ClaimName(number))
	}
	if names.Moved != nil {
		i.MovedTo = names.Moved.Volume
	}
	if len(names.Manifests) == 0 {
		return i, names.NoManifest(dir)
	}
	i.log.Manifest, err = read(dir, names.Manifests[len(names.Manifests)-1])
	if err != nil {
		return i, err
	}
	i.describe()
	// Since the first listing, a leader may have begun a segment and rewritten the manifest to
	// count it. Without a second listing, that segment would seem to be missing.
	i.log.Names, err = logdir.List(dir)
	if err != nil {
		return i, err
	}
	if err := i.log.FindSegments(); err != nil {
		return i, err
	}
	if err := i.describeSegments(); err != nil {
		return i, err
	}
	// Garbage is the unreferenced files of older epochs. Files of the newest epoch count as part of
	// the log even if the manifest does not name them yet.
	i.Garbage = i.log.Manifest.Garbage(i.log.Names, i.log.Segments)
	return i, nil
}

// describe fills in the fields that come from the manifest alone.
func (i *Inspection) describe() {
	m := i.log.Manifest
	i.Manifest = logdir.ManifestName(m.Epoch)
	i.Epoch = m.Epoch
	i.LogStart = m.LogStart
	i.Remote = describeRemoteState(m.Remote)
	if m.Journal != nil {
		i.Journal = m.Journal.Name
	}
	if m.Mirror.Phase != "" {
		i.Mirror = new(storage.MirrorState(m.Mirror.State()))
	}
	i.Recovery = RecoveryPoint{Offset: m.RecoveryPoint, Bytes: m.Recovery.ValidBytes}
	if base, found := m.LastSegment(); found {
		i.Recovery.Segment = logdir.SegmentName{Base: base, Epoch: m.Epoch, Suffix: logdir.LogSuffix}.String()
	}
	for _, e := range m.LeaderEpochs {
		i.LeaderEpochs = append(i.LeaderEpochs, LeaderEpoch(e))
	}
	i.Producers = producers.NewTable(m.Producers).States()
}

func (i *Inspection) describeSegments() error {
	for _, s := range i.log.Segments {
		size, err := logdir.SizeOf(i.log.Dir, s.Log.Name)
		if err != nil {
			return &storage.StorageError{Op: "measure segment", Path: i.log.Dir.Path(), Err: err}
		}
		i.Segments = append(i.Segments, SegmentInfo{s.Log.Name.String(), s.Base, s.Epoch, s.End.Load(), s.Size, size})
	}
	return nil
}

// RolledSegmentSizes is like Partition.RolledSegmentSizes, for the inspected segments.
func (i *Inspection) RolledSegmentSizes() iter.Seq[int64] { return segment.RolledSizes(i.log.Segments) }

// Batches iterates over the valid bytes of the segment with this index in Segments. An error ends
// the iteration; it is a *CorruptionError if the bytes are not batches. Checksums are not verified.
func (i *Inspection) Batches(index int) iter.Seq2[PlacedBatch, error] {
	s := i.log.Segments[index]
	return func(yield func(PlacedBatch, error) bool) {
		file, err := logdir.OpenDirect(i.log.Dir, s.Log.Name.String())
		if err != nil {
			yield(PlacedBatch{}, s.WrapError("open segment", err))
			return
		}
		defer file.Close()
		s.Walk(file, func(b segment.PlacedBatch, err error) bool { return yield(PlacedBatch(b), err) })
	}
}

// Verify reads the whole log. It checks the checksums and offsets of the batches, and compares the
// batches with the manifest and the indexes. It changes nothing. report is called for each finding;
// the error is a *StorageError when the reading failed. As in a takeover, the tail may end in a
// torn write, which is a finding but no damage. See also UseJournals.
func (i *Inspection) Verify(report func(storage.Finding)) error {
	return i.log.Verify(func(f recovery.Finding) { report(storage.Finding(f)) })
}

// VerifySegment is Verify for the segment with this index in Segments, and its indexes. It does not
// compare the segment with its neighbors, nor read a journal.
func (i *Inspection) VerifySegment(index int, report func(storage.Finding)) error {
	return i.log.VerifySegment(index, func(f recovery.Finding) { report(storage.Finding(f)) })
}

// UseJournals makes Verify read the journal of a bound partition too, which may have the only copy
// of its last records. The journal is not fenced, so its writer is not disturbed. parent is the
// storage.JournalDir of the partition's volume, and must stay open.
func (i *Inspection) UseJournals(parent vfs.Dir) { i.log.Journals = parent }

// PlacedBatch is a batch and the position of its first byte in its file.
type PlacedBatch struct {
	Position int64
	Batch    batch.Batch // valid until the next one
}
