package batch

import "encoding/binary"

// checkStructure refuses uncompressed records that do not fill their batch: a log that holds such a
// batch stops every consumer in front of it. Kafka decodes all records and also finds damage inside
// one.
func checkStructure(batch Batch) error {
	if records := batch.records(); batch.Compression() == None && !fillExactly(records, batch.Count()) {
		return reject(ErrInvalidRecord, "the lengths of %d records do not add up to %d bytes", batch.Count(), len(records))
	}
	return nil
}

// fillExactly reports whether so many records fill the bytes to the end, by their lengths alone.
//
// It reads one number and jumps. Where a record is as long as the one before, the processor need
// not wait for that number to look at the next record: that takes a quarter of the time.
func fillExactly(records []byte, count int32) bool {
	var (
		at      int
		step    int    // from the record before to this one
		written uint32 // the length of the record before as it is written, in the bits of mask
		mask    uint32
	)
	for ; count > 0; count-- {
		if at > len(records)-minRecordSize {
			return false
		}
		if word := binary.LittleEndian.Uint32(records[at:]); mask == 0 || word&mask != written {
			size, width := recordLength(records[at:], word)
			if size < minRecordSize-1 || size > len(records) {
				return false
			}
			step, mask = width+size, 1<<(8*width)-1
			if width > 4 {
				mask = 0 // word does not hold all of it
			}
			written = word & mask
		}
		at += step
	}
	return at == len(records)
}

// recordLength reads a record's length, and how many bytes it is written in. word holds the first
// four of b. The length is negative when it cannot be read.
func recordLength(b []byte, word uint32) (size, width int) {
	var zigzag uint32
	switch {
	case word&0x80 == 0:
		zigzag, width = word&0x7f, 1
	case word&0x8000 == 0:
		zigzag, width = word&0x7f|word>>1&0x3f80, 2
	default:
		length, rest, ok := takeVarint32(b)
		if !ok {
			return -1, 0
		}
		return int(length), len(b) - len(rest)
	}
	return int(zigzag>>1) ^ -int(zigzag&1), width
}
