package volume

import (
	"math"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/printable"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The amounts that the estimate of free space uses.
const (
	// MinMargin is the least Measurement.Margin, in bytes.
	MinMargin = 256 << 10
	// partitionMargin is what each led partition adds to the margin, in bytes. A takeover needs a
	// block each for a claim, a manifest, its copy of the log's tail and that copy's indexes. The rest
	// allows for the partitions of a failed broker, which this one may have to take over too.
	partitionMargin = 32 << 10
	// minInodeMargin is the inode margin without partitions. Each adds the files of two segments.
	minInodeMargin = 64
	// However many partitions there are, they get at most a sixteenth of the volume's bytes and a
	// quarter of its inodes as a margin.
	byteMarginDivisor  = 16
	inodeMarginDivisor = 4
	// FilesOfSegment counts a log file and its indexes.
	FilesOfSegment = 4
	// filesOfPartition counts a directory, a claim, a manifest and the one that replaces it.
	filesOfPartition = 4
	// minTailLimit is the least Space.TailLimit. It keeps a nearly full volume from making a
	// checkpoint for every commit.
	minTailLimit = 64 << 10
	// Essential appends go on down to half of the margin, and essential work down to a quarter.
	essentialAppendDivisor = 2
	essentialWorkDivisor   = 4
	// An estimate is trusted for an eighth of what the last measurement has left. MeasureDue trusts
	// it for at least a sixteenth of the margin.
	trustedDivisor       = 8
	trustedMarginDivisor = 16
	// othersQueuedFactor is how many bytes Admit assumes that other brokers have queued for each
	// byte that this one has.
	othersQueuedFactor = 2
)

// Space estimates a volume's free space between two measurements, without a file call.
//
// A write adds its bytes to Admitted before it begins, and to Written when it has ended. The
// estimate is the measured free space, less all admitted bytes that had not been written when the
// measurement began. These counters only grow, so a measurement loses no write that is under way.
// Files and Made do the same for inodes.
//
// As the free space falls, work stops in this order. Measurement has the floor and the margin.
//
//	floor + margin  work that can be done later (Spare)
//	floor           appends (Admit)
//	margin          new partitions (AdmitPartitions)
//	margin / 2      essential appends (Admit)
//	margin / 4      essential work (Spare)
//
// Essential appends are transaction markers, and the batches of storage.TakeOptions.Essential
// partitions. Essential work frees space, or saves bytes that a takeover would otherwise drop.
type Space struct {
	disk    vfs.FS // nil while the space counts as unlimited
	minFree int64  // the configured floor, in bytes
	percent int    // the configured floor, in percent of the volume

	measuring chan struct{} // holds a token during the file call
	last      atomic.Pointer[Measurement]
	Admitted  atomic.Int64 // bytes
	Written   atomic.Int64 // those of them that the file system has counted, or never will
	Files     atomic.Int64 // admitted
	Made      atomic.Int64 // those of them that the file system has counted, or never will
	// Journaled is the size of this process's journals. As many bytes of segments are unsynced, and
	// NFS reserves no space for those, so they are subtracted from the free space.
	Journaled atomic.Int64

	Partitions atomic.Int64 // that are led here
	Tails      atomic.Int64 // those of them with bytes after their recovery point
	TailBytes  atomic.Int64 // the sum of those bytes
}

// Measurement is one answer of the file system, and the limits that follow from it.
type Measurement struct {
	usage         vfs.Usage
	free, inodes  int64 // the free bytes less Space.Journaled, and the free inodes
	written, made int64 // Space.Written and Space.Made before the file call

	Margin      int64 // bytes kept for takeovers, checkpoints and essential writes
	floor       int64 // bytes below which appends stop; at least the margin
	InodeMargin int64 // free inodes below which appends stop
}

// Limited reports whether the free space is measured.
func (s *Space) Limited() bool { return s.disk != nil }

// LimitTo is for the placeholder volume of partitions that were opened without one. It makes that
// volume measure the free space of disk, unless disk reports none. The placeholder writes no file of
// its own there, and so has no reserve. Call LimitTo before the first takeover.
func (v *Volume) LimitTo(disk vfs.FS) {
	if _, isMount := vfs.Describe(disk); !isMount {
		return
	}
	v.Space.disk = disk
	if m, err := v.Measure(); err != nil || m.usage.Total == 0 {
		v.Space.unlimit()
	}
}

func (s *Space) unlimit() {
	s.disk = nil
	s.last.Store(&Measurement{free: math.MaxInt64, inodes: math.MaxInt64})
}

// Measure asks the file system for its free space.
func (v *Volume) Measure() (*Measurement, error) {
	s := &v.Space
	s.measuring <- struct{}{}
	defer func() { <-s.measuring }()
	m := &Measurement{written: s.Written.Load(), made: s.Made.Load(), inodes: math.MaxInt64}
	usage, err := s.disk.Usage()
	if err != nil {
		return nil, &logdir.StorageError{Op: "measure free space", Path: ".", Err: vfs.MountError(err)}
	}
	partitions := s.Partitions.Load()
	m.usage = usage
	m.free = usage.Free - s.Journaled.Load()
	forPartitions := min(partitions*partitionMargin, usage.Total/byteMarginDivisor)
	m.Margin = max(v.reserve.size/2, MinMargin, forPartitions)
	m.floor = max(m.Margin, s.minFree, usage.Total/100*int64(min(s.percent, 100)))
	if usage.Inodes > 0 {
		m.inodes = usage.FreeInodes
		m.InodeMargin = min(minInodeMargin+2*FilesOfSegment*partitions, usage.Inodes/inodeMarginDivisor)
	}
	s.last.Store(m)
	return m, nil
}

// MeasureDue reports whether, since the last measurement, this process has used an eighth of what
// was left above the floor. Other brokers see the same free space, and each could use all of it
// before the next periodic measurement, a second later. On a volume that is far from full, that
// measurement always comes first.
func (v *Volume) MeasureDue() bool {
	m := v.Space.last.Load()
	bytes := v.Space.Written.Load() - m.written
	files := v.Space.Made.Load() - m.made
	// Near the floor, the lower bound keeps every small write from causing a measurement.
	byteLimit := max((m.free-m.floor)/trustedDivisor, m.Margin/trustedMarginDivisor)
	fileLimit := max(m.inodes-m.InodeMargin, 0) / trustedDivisor
	return v.Space.Limited() && (bytes > byteLimit || files > fileLimit)
}

// Left returns the bytes and inodes that will be free when all that was admitted is written, and
// the measurement that this estimate starts from.
func (s *Space) Left() (bytes, inodes int64, m *Measurement) {
	m = s.last.Load()
	files := s.Files.Load() - m.made // each takes a block
	return m.free - (s.Admitted.Load() - m.written) - files*logdir.FileBlock, m.inodes - files, m
}

// Charge counts bytes as admitted and as written in one step. It is for writes whose end is not
// reported separately.
func (s *Space) Charge(bytes int64) {
	s.Admitted.Add(bytes)
	s.Written.Add(bytes)
}

// ChargeFiles is Charge for files.
func (s *Space) ChargeFiles(files int64) {
	s.Files.Add(files)
	s.Made.Add(files)
}

// Admit returns nil if an append of size bytes may be queued. Stopping here keeps the writes that
// are under way from failing. An essential append may use half of the margin. tail is the number of
// bytes after the partition's recovery point, which a takeover would have to copy.
//
// Admit only checks: the caller adds the bytes to Space.Admitted. It marks the volume as full if the
// append would go below the floor. Its other refusals concern only this append.
func (v *Volume) Admit(size, tail int64, essential bool) error {
	if full := v.FullError(); full != nil && !essential {
		return full
	}
	bytes, inodes, m := v.Space.Left()
	bytes -= size
	if essential && bytes >= m.Margin/essentialAppendDivisor && inodes >= m.InodeMargin/essentialAppendDivisor {
		return nil
	}
	if err := v.shortage(bytes, inodes, m); err != nil {
		v.reserve.full.CompareAndSwap(nil, &err)
		return err
	}
	// Other brokers have queued appends too, which no measurement shows. If theirs are twice as large
	// as this broker's, they must not reach more than half of the margin below the floor.
	queued := v.Space.Admitted.Load() - v.Space.Written.Load()
	tooMuchQueued := bytes-othersQueuedFactor*queued < m.floor-m.Margin/2
	// A slow checkpoint must not let a tail outgrow the space for its copy.
	tailTooLong := tail > bytes/2
	if tooMuchQueued || tailTooLong {
		return v.fullf("has little free space, and earlier writes must finish first")
	}
	// The placeholder volume (see LimitTo) has no reserve to release for a takeover, so the copy of
	// the tail must fit into the free space.
	if v.FS == nil && tail+size+copyOverhead > bytes {
		return v.fullf("has too little free space to recover an append of %s", printable.Bytes(size))
	}
	return nil
}

// AdmitPartitions returns nil if the volume has space for the directories, claims and manifests of
// that many new partitions, and counts it as used.
func (v *Volume) AdmitPartitions(n int) error {
	files := int64(n) * filesOfPartition
	bytes, inodes, m := v.Space.Left()
	// As in MeasureDue, the estimate is trusted only for an eighth of what is left.
	if files*logdir.FileBlock > (bytes-m.Margin)/trustedDivisor || files > (inodes-m.InodeMargin)/trustedDivisor {
		if _, err := v.Measure(); err != nil {
			return err
		}
		bytes, inodes, m = v.Space.Left()
	}
	if n > 0 && (bytes-files*logdir.FileBlock < m.Margin || inodes-files < m.InodeMargin) {
		return v.fullf("has too few free bytes or inodes for %d new partitions", n)
	}
	v.Space.ChargeFiles(files)
	return nil
}

// shortage returns why so little free space counts as full, or nil.
func (v *Volume) shortage(bytes, inodes int64, m *Measurement) error {
	switch {
	case bytes < m.floor:
		return v.fullf("has reached its minimum of %s of free space", printable.Bytes(m.floor))
	case inodes < m.InodeMargin:
		return v.fullf("has reached its minimum of %d free inodes", m.InodeMargin)
	}
	return nil
}

// Spare reports whether the volume can spare size bytes for work that can be done later, and if so
// counts them as used. Unlike Admit it leaves some space to appends, and does not mark the volume
// as full. Essential work may go on after appends have stopped, down to a quarter of the margin.
func (v *Volume) Spare(size int64, essential bool) bool {
	bytes, _, m := v.Space.Left()
	fits := v.Fits(size) || (essential && bytes-size >= m.Margin/essentialWorkDivisor)
	if fits {
		v.Space.Charge(size)
	}
	return fits
}

// SpareAhead is Spare for the blocks or zeros that are allocated ahead of a segment's end. Each
// request is limited to half of TailLimit, which is one partition's share of the free space, so
// that all partitions together leave space for records.
func (v *Volume) SpareAhead(size int64) bool {
	return size <= v.Space.TailLimit()/2 && v.Spare(size, false)
}

// Fits reports whether so many bytes would leave appends one margin above the floor. It counts
// nothing as used.
func (v *Volume) Fits(size int64) bool {
	bytes, _, m := v.Space.Left()
	return !v.Full() && bytes-size >= addBytes(m.floor, m.Margin)
}

// HasJournalSpace reports whether commits may use a journal, which stores their bytes a second
// time. It turns false near the floor, early enough that the removal of journal files frees space
// before appends stop.
func (v *Volume) HasJournalSpace() bool {
	return v.Fits(v.Space.Journaled.Load() + v.Space.last.Load().Margin)
}

// Usage is the size and the free space when they were last measured.
func (v *Volume) Usage() vfs.Usage { return v.Space.last.Load().usage }

// addBytes adds two amounts of bytes, and saturates.
func addBytes(a, b int64) int64 {
	if b > 0 && a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}

// WriteSaved writes a file that preserves the invalid bytes that a takeover has found. It returns
// ErrStorageFull instead of using the last quarter of the margin, which takeovers need.
func (v *Volume) WriteSaved(dir vfs.Dir, name string, data []byte) error {
	if !v.Spare(int64(len(data)), true) {
		return logdir.ErrStorageFull
	}
	return vfs.WriteFileAtomic(dir, name, data)
}
