package recovery

import (
	"encoding/binary"
	"fmt"
	"path"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/torn"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file helps a takeover to tell damage from the remains of a crash. damagedBatch judges the
// invalid bytes at the end of the tail, and MissedManifest detects a lost manifest. Damage fails
// the takeover, because acknowledged records may be missing. What a crash can explain is left out
// of the log, and saveDropped keeps a copy of it.
//
// A position in a segment is written only once, over zeros or at the end of the file. So whatever a
// crash loses is absent, or reads as zeros.

const (
	// checksumAt is the position of a batch's checksum, and checksumFrom the first byte that it
	// covers.
	checksumAt   = 17
	checksumFrom = 21
	// lengthBits is the width of a batch's length field.
	lengthBits = 32
)

// maxExamined bounds what is read of the bytes after the last valid batch. It is more than the
// largest request.
const maxExamined = 128 << 20

// damagedBatch examines rest, the bytes from the position at which a tailWalk has ended. The batch
// with the given offset should begin there, with a leader epoch that old allows. If the bytes are
// a whole batch that no crash can have left, it returns the batch's size and what is wrong with it.
// Otherwise cause is empty.
//
// A crash can tear any unsynced write, so damage is reported only on evidence that the batch was
// written whole. The first row that matches decides:
//
//	rest begins with                                      verdict
//	less than a header, or zeros of a lost sector         torn
//	a right checksum, offset, magic byte and epoch        valid: written since the walk
//	a right checksum, but one of the others wrong         damaged header
//	a wrong offset or magic byte                          not known to be a batch: taken as torn
//	a right checksum once a bit of the length is flipped  damaged length
//	a length that is too small, or passes the end         torn
//	a batch with zeros that a lost piece can explain      torn
//	any other batch                                       damaged: wrong checksum
func damagedBatch(rest []byte, position, offset int64, old *manifest.Manifest) (size int64, cause string) {
	if len(rest) < batch.HeaderSize {
		return 0, ""
	}
	// Zeros from position up to the next sector boundary may be a sector that a crash has lost. But
	// a batch begins with its offset in eight big-endian bytes. If the boundary lies among the
	// leading zeros of that number, the zeros are what was written, and explain nothing.
	expected := binary.BigEndian.AppendUint64(nil, uint64(offset))
	toBoundary := min(torn.ToSector(position), len(rest))
	beginsWithZeros := len(torn.TrimZeros(rest[:toBoundary])) == 0
	if beginsWithZeros && (toBoundary > len(expected) || len(torn.TrimZeros(expected[:toBoundary])) > 0) {
		return 0, ""
	}
	b := batch.Batch(rest)
	claimed := segment.BatchSize(rest) // according to its length field
	fits := func(size int64) bool { return size >= batch.HeaderSize && size <= int64(len(rest)) }
	// The checksum covers neither the base offset, the length, the leader epoch nor the magic byte.
	// placed says that the first and the last of these are as expected.
	placed := b.BaseOffset() == offset && b[segment.MagicAt] == segment.Magic
	if fits(claimed) && b[:claimed].ValidCRC() {
		if placed && old.AllowsEpoch(b) {
			return 0, "" // the old leader has finished writing it meanwhile
		}
		return claimed, "has a damaged header"
	}
	if !placed {
		return 0, "" // neither the checksum nor the header shows that this is a batch
	}
	// A checksum that is right with one bit of the length changed shows that the batch is complete.
	length := binary.BigEndian.Uint32(rest[segment.LengthAt:])
	for bit := range lengthBits {
		size := int64(length^(1<<bit)) + segment.LengthOverhead
		if fits(size) && b[:size].ValidCRC() {
			return size, "has a damaged length"
		}
	}
	if !fits(claimed) || (torn.Record{Data: rest, Position: position, Size: int(claimed), Covered: checksumFrom, Checksum: b.CRC()}).Possible() {
		return 0, ""
	}
	return claimed, "has a wrong checksum"
}

// journalDamage is the error for damage in a journal that may have cost the partition records. A
// negative position stands for a missing file.
func journalDamage(name string, damage *journal.Invalid) error {
	cause := "damaged entries may have held acknowledged records of this partition"
	if damage.Position < 0 {
		cause = "the file is missing, and was not trimmed: it may have held acknowledged records of this partition"
	}
	return &logdir.CorruptionError{
		Dir: path.Join(journal.Dir, name), File: damage.File, Offset: damage.Position,
		Cause: cause,
	}
}

// MissedManifest returns a *CorruptionError if the current manifest is lost and an older one, of
// the epoch highest, is still there. Only a leader with a manifest appends records, so records of a
// later epoch prove the loss. It opens only segments of later epochs, which a sound log has only
// after a failed takeover.
func MissedManifest(dir vfs.Dir, names *logdir.Listing, highest logdir.Epoch) error {
	for _, name := range names.Segments {
		if name.Epoch <= highest || name.Suffix != logdir.LogSuffix {
			continue
		}
		file, size, err := logdir.OpenSized(dir, name)
		if logdir.IsGone(err) {
			continue // a takeover that failed has removed its copy
		}
		if err != nil {
			return err
		}
		appended := hasOwnRecords(segment.NewHeaderReader(file, size), name.Epoch)
		_ = file.Close()
		if appended {
			return &logdir.CorruptionError{Dir: dir.Path(), File: logdir.ManifestName(name.Epoch), Offset: -1, Cause: "the manifest is missing"}
		}
	}
	return nil
}

// hasOwnRecords reports whether a segment has records that were appended in its own epoch, not
// copied.
func hasOwnRecords(headers *segment.HeaderReader, epoch logdir.Epoch) bool {
	var position int64
	for {
		b, size, err := headers.Header(position)
		if err != nil {
			return false // the end of the file, or a torn copy
		}
		// A repair writes an empty batch and markers before its manifest, so those prove no loss.
		if logdir.Epoch(b.LeaderEpoch()) == epoch && b.Count() > 0 && !b.Control() {
			return true
		}
		position += size
	}
}

func readRest(dir vfs.Dir, name logdir.SegmentName, position int64) ([]byte, error) {
	return FilePart{name.String(), position, maxExamined}.read(dir)
}

// FilePart is some bytes of a file. Size may reach past its end.
type FilePart struct {
	Name           string
	Position, Size int64
}

func (p FilePart) read(dir vfs.Dir) (data []byte, err error) {
	defer func() {
		if err != nil {
			err = &logdir.StorageError{Op: "read", Path: dir.Path() + "/" + p.Name, Err: err}
		}
	}()
	file, err := logdir.OpenDirect(dir, p.Name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	size, err := file.Size()
	if err != nil || size <= p.Position {
		return nil, err
	}
	data = make([]byte, min(p.Size, size-p.Position))
	if n, err := file.ReadAt(data, p.Position); n < len(data) {
		return nil, logdir.OrUnexpectedEOF(err)
	}
	return data, nil
}

// SavedName returns the name for a copy of bytes that are left out of the log. kaas never reads it.
func SavedName(file string, position int64) string {
	return fmt.Sprintf("%s.%d.saved", file, position)
}

// save copies the part, without its trailing zeros, to a file beside it. It returns the number of
// those bytes, even if they could not be written. For a part with only zeros it makes no file.
//
// The file appears by a rename, and needs no fence. It is named for a position in a segment, which
// is written only once, so a repetition or another leader saves the same bytes.
func (p FilePart) save(dir vfs.Dir, v *volume.Volume) (int64, error) {
	data, err := p.read(dir)
	data = torn.TrimZeros(data)
	if len(data) == 0 {
		return 0, logdir.NilIfGone(err)
	}
	if err := v.WriteSaved(dir, SavedName(p.Name, p.Position), data); err != nil {
		return int64(len(data)), &logdir.StorageError{Op: "save dropped bytes of", Path: dir.Path() + "/" + p.Name, Err: err}
	}
	return int64(len(data)), nil
}

// DroppedPart is what a takeover has left out of the log, because a crash can explain it.
type DroppedPart struct {
	FilePart

	Err error // why it was not saved
}

// saveDropped preserves the bytes that the takeover has left out of the log. It must run after the
// manifest is written, because the manifest needs the free space more, and before the old files are
// removed.
func (t *Takeover) saveDropped(dir vfs.Dir, parts []FilePart) {
	for _, part := range parts {
		size, err := part.save(dir, t.space.volume)
		part.Size = size
		if size > 0 || err != nil {
			t.Dropped = append(t.Dropped, DroppedPart{part, err})
		}
	}
}
