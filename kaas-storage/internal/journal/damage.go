package journal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/torn"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file judges the invalid bytes at which the scan of a journal file has stopped. A torn write
// was never acknowledged, so the file simply ends there. Damage may have hit acknowledged records,
// so it is reported, with what can be salvaged, and the scan goes on after it.
//
// An entry is a length and a checksum (headerSize bytes), and then the body that the checksum
// covers. The body names the partition, the epoch and the end offset, which the comments here call
// the entry's header, and then has the batches.

const (
	// damageWindow is how many bytes examine reads. They reach past the rest of one commit and the
	// first entry of the next, which would prove that the invalid bytes were synced.
	damageWindow = maxPending + 2*maxBodySize
	// maxChecked bounds the bytes that findEntries checksums in vain, for data that only looks like
	// an entry.
	maxChecked = 1 << 30
	// lengthBits is the width of an entry's length field.
	lengthBits = 32
)

// Invalid is a part of a journal file that holds no valid entry.
type Invalid struct {
	File     string
	Position int64 // -1 if the file is missing
	Data     []byte
	// Damaged is set if no crash can have left this part. Otherwise the file ends here in a torn
	// write.
	Damaged bool
	// Entry is set if the damage is within one entry whose header can be trusted. Entry.Batches has
	// only the intact batches.
	Entry *Entry
}

// examine reads the bytes at which a scan has ended a second time, and decides whether they are a
// torn write or damage. synced says that the bytes at position are known to have been synced,
// unless they are the zeros after the last entry.
//
// invalid is nil at the end of the file, for zeros, and for an entry that has become valid since
// the scan, as when a fenced owner was still writing it. next is the position at which the scan
// continues, or -1 if the scan is over.
func examine(file vfs.File, position int64, synced bool) (invalid *Invalid, next int64, err error) {
	size, err := file.Size()
	if err != nil || size <= position {
		return nil, -1, err
	}
	rest := make([]byte, min(size-position, damageWindow))
	if err := readFull(file, rest, position); err != nil {
		return nil, -1, err
	}
	if _, _, err := parseEntry(rest); err == nil {
		return nil, position, nil
	}
	invalid = &Invalid{Position: position, Data: torn.TrimZeros(rest)}
	if len(invalid.Data) == 0 {
		return nil, -1, nil
	}
	following, laterCommit := findEntries(rest, len(invalid.Data))
	whole := wholeSize(rest)
	// A crash tears only the last commit, and only before its sync. So the bytes are damaged if they
	// were synced, if a later commit follows, or if they are a whole entry that no tear explains.
	invalid.Damaged = synced || laterCommit || (whole > 0 && !mayBeTorn(rest, position, whole))
	if !invalid.Damaged {
		return invalid, -1, nil
	}
	switch {
	case whole > 0 && (whole >= len(invalid.Data) || isEntry(rest[whole:])):
		// The damage ends with this entry.
		following = whole
		invalid.Entry = salvage(slices.Clone(rest[:whole]))
	case following == 0 && len(rest) == damageWindow:
		// No valid entry was found, and the file may go on. The scan continues at the first position
		// from which an entry could reach the end of rest, and so could have been missed.
		following = damageWindow - headerSize - maxBodySize
	}
	next = -1
	if following > 0 {
		invalid.Data = rest[:following]
		next = position + int64(following)
	}
	invalid.Data = slices.Clone(invalid.Data) // so that the large buffer rest can be freed
	return invalid, next, nil
}

func isEntry(data []byte) bool {
	_, _, err := parseEntry(data)
	return err == nil
}

// findEntries searches rest, which begins with invalid bytes, for valid entries that begin within
// its first used bytes. first is the position of the first one, or 0 if there is none. laterCommit
// reports that one of them belongs to a later commit than the invalid bytes. Those bytes were then
// synced, because a commit begins only after the sync of the one before it.
func findEntries(rest []byte, used int) (first int, laterCommit bool) {
	checked := 0
	for at := 1; at+headerSize < used && checked < maxChecked; at++ {
		if rest[at] != 0 || rest[at+headerSize] != entryVersion {
			continue // a valid length is below 1<<24, so its first byte is zero
		}
		entry, size, err := parseEntry(rest[at:])
		if errors.Is(err, errInvalid) {
			checked += size
		}
		if err != nil {
			continue
		}
		if first == 0 {
			first = at
		}
		// This entry's commit began CommitOffset bytes before it. If that is after the start of
		// rest, the invalid bytes belong to an earlier commit.
		if int64(entry.CommitOffset) < int64(at) {
			return first, true
		}
		at += size - 1
	}
	return first, false
}

// wholeSize returns the size of the invalid entry that rest begins with, or 0 if rest does not hold
// all of it. If the checksum is right with one bit of the stored length changed, it uses that
// length.
func wholeSize(rest []byte) int {
	if len(rest) < headerSize {
		return 0
	}
	fits := func(length uint32) bool { return length >= fixedSize && int64(length) <= int64(len(rest)-headerSize) }
	length := binary.BigEndian.Uint32(rest)
	for bit := range lengthBits {
		if other := length ^ 1<<bit; fits(other) && hasChecksum(rest[:headerSize+other]) {
			return headerSize + int(other)
		}
	}
	if fits(length) {
		return headerSize + int(length)
	}
	return 0
}

func storedChecksum(entry []byte) uint32 { return binary.BigEndian.Uint32(entry[checksumAt:]) }

func hasChecksum(entry []byte) bool {
	return crc32.Checksum(entry[headerSize:], castagnoli) == storedChecksum(entry)
}

// mayBeTorn reports whether a crash can have left the invalid entry of that size at the start of
// rest.
func mayBeTorn(rest []byte, position int64, size int) bool {
	// Zeros from the start of the entry to the next sector boundary may be a lost sector. A single
	// zero proves nothing, because the first byte of an entry is always zero.
	if first := torn.ToSector(position); first > 1 && len(torn.TrimZeros(rest[:min(first, size)])) == 0 {
		return true
	}
	return !hasChecksum(rest[:size]) &&
		torn.Record{Data: rest, Position: position, Size: size, Covered: headerSize, Checksum: storedChecksum(rest)}.Possible()
}

// salvage returns the header and the intact batches of a damaged entry, or nil if the damage may
// have changed which partition it names. It changes data.
func salvage(data []byte) *Entry {
	body := data[headerSize:]
	bit, oneBit := torn.WrongBit(body, storedChecksum(data))
	corrected := slices.Clone(body)
	if oneBit && bit >= 0 {
		corrected[bit/8] ^= 1 << (bit % 8)
	}
	entry, err := parseBody(corrected)
	if err != nil {
		return nil
	}
	// Only the header is taken from the corrected body. The batches are taken as they were read,
	// because other damage can look like one wrong bit.
	damaged := body[len(body)-len(entry.Batches):]
	intact, ordered, sameEpoch := intactBatches(entry, damaged)
	// The header is trusted only if the damage is accounted for in one of three ways:
	//   - It is one wrong bit, which has been corrected.
	//   - The checksum is right, so only the length field was wrong.
	//   - A batch fails its own checksum, and the batches agree with the header.
	inRecords := ordered && len(intact) != len(damaged)
	if !oneBit && !hasChecksum(data) && !inRecords {
		return nil
	}
	// The batches are kept only if all have the entry's epoch. A lower epoch may be that of a
	// mirrored batch, or may be the damage, because a batch's checksum does not cover its epoch.
	entry.Batches = nil
	if ordered && sameEpoch {
		entry.Batches = intact
	}
	return &entry
}

// intactBatches returns the batches in data that have a right checksum. ordered reports that the
// offsets of all batches continue each other up to e.End, and that none has an epoch above e.Epoch.
// sameEpoch reports that all have exactly e.Epoch.
func intactBatches(e Entry, data []byte) (intact []byte, ordered, sameEpoch bool) {
	next := int64(-1) // unknown before the first batch
	sameEpoch = true
	for len(data) > 0 {
		b, rest, err := batch.Next(data)
		if err != nil || b.LeaderEpoch() > e.Epoch || (next >= 0 && b.BaseOffset() != next) {
			return nil, false, false
		}
		sameEpoch = sameEpoch && b.LeaderEpoch() == e.Epoch
		if b.ValidCRC() {
			intact = append(intact, b...)
		}
		next = b.LastOffset() + 1
		data = rest
	}
	return intact, next == e.End, sameEpoch
}
