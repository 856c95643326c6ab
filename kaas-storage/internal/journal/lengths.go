package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The owner of a journal records how many bytes of each file it has acknowledged. Without that
// record, a file that has lost its end would look like one whose last write a crash has torn. That
// matters if the owner keeps the bytes of segments in write buffers in its memory, and so sets
// Options.RecordLengths. After a kill of the owner, no other file then has the lost entries.
//
// The lengths are never synced. They survive a kill in the page cache, as an unbuffered segment
// does. After a power cut a length may be too low or invalid, and then only fails to reveal a loss.
//
// The lengths file lies beside the journal, because earlier releases cannot remove a journal that
// holds an unknown file. It has a slot for each of the latest lengthSlots files, chosen by the
// file's number modulo lengthSlots. A slot has the file's number and length as big-endian int64,
// and their CRC-32C.
const (
	lengthsSuffix = ".lengths"
	lengthSlots   = 16
	slotBytes     = 20

	// These are positions in a slot.
	slotLengthAt   = 8
	slotChecksumAt = 16
)

// recordLength stores the end of c as the acknowledged length of its file. It must follow the claim
// check of c, which proves that those bytes were synced before any fence. Commits call it in order.
//
// A slot that a crash tears fails its checksum, and is ignored. If a fenced owner creates the file
// after the journal's removal, a later sweep removes it.
func (w *Writer) recordLength(c *Commit) error {
	if !w.options.RecordLengths {
		return nil
	}
	if w.lengths == nil {
		file, err := w.witness.parent.Create(w.name + lengthsSuffix)
		if err != nil {
			return fmt.Errorf("record journal length: %w", err)
		}
		w.lengths = file
	}
	slot := binary.BigEndian.AppendUint64(make([]byte, 0, slotBytes), uint64(c.file))
	slot = binary.BigEndian.AppendUint64(slot, uint64(c.end))
	slot = binary.BigEndian.AppendUint32(slot, crc32.Checksum(slot, castagnoli))
	position := (c.file % lengthSlots) * slotBytes
	if _, err := w.lengths.WriteAt(slot, position); err != nil {
		return fmt.Errorf("record journal length: %w", err)
	}
	return nil
}

// readLengths returns the length that each of a journal's latest files must at least have, by name.
// Without a lengths file the map is empty, but not nil.
func readLengths(parent vfs.Dir, journal string) (map[string]int64, error) {
	data := make([]byte, lengthSlots*slotBytes)
	file, err := parent.Open(journal + lengthsSuffix)
	if err == nil {
		_, err = vfs.Direct(file).ReadAt(data, 0)
		_ = file.Close()
	}
	if err != nil && !errors.Is(err, io.EOF) && !vfs.IsGone(err) {
		return nil, err
	}
	lengths := map[string]int64{}
	for slot := range slices.Chunk(data, slotBytes) {
		if crc32.Checksum(slot[:slotChecksumAt], castagnoli) != binary.BigEndian.Uint32(slot[slotChecksumAt:]) {
			continue
		}
		number := int64(binary.BigEndian.Uint64(slot))
		lengths[fileName(number)] = int64(binary.BigEndian.Uint64(slot[slotLengthAt:]))
	}
	return lengths, nil
}
