// Package torn tells a write that a crash has torn from bytes that were damaged afterwards.
//
// kaas writes each position of a file once, and only over zeros or at the end. So every byte that a
// crash loses reads as zero, and a record with a wrong checksum and no lost piece is damaged.
package torn

import (
	"bytes"
	"hash/crc32"
	"math/bits"
)

// Sector is the smallest unit that a disk writes, in bytes.
const Sector = 512

// shortestPiece is the shortest run of zeros that counts as lost although it is no whole sector.
// File servers and their clients can split a write anywhere.
const shortestPiece = 19

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Record is a record whose length is right and whose CRC-32C is wrong.
type Record struct {
	Data     []byte // the record, and a Sector after it unless the file ends before
	Position int64  // in the file
	Size     int
	Covered  int    // the checksum covers Data[Covered:Size]
	Checksum uint32 // as stored
}

// Possible reports whether a crash can have left the record.
func (r Record) Possible() bool {
	data, unaligned := r.Data[:min(len(r.Data), r.Size+Sector)], false
	for from, to := 0, 0; from < r.Size; from, to = to+1, to+1 {
		for to < len(data) && data[to] == 0 {
			to++
		}
		if to == from || to >= r.Size && !r.endExplains(r.Size-from) {
			continue
		}
		sector := from + ToSector(r.Position+int64(from))
		if to == len(data) || sector < r.Size && sector+Sector <= to {
			return true
		}
		unaligned = unaligned || to-from >= shortestPiece
	}
	if !unaligned {
		return false
	}
	_, flipped := WrongBit(data[r.Covered:r.Size], r.Checksum)
	return !flipped
}

// endExplains reports whether other values of the last bytes would make the checksum right. Most
// records end in a zero, and the last record of a file is followed by zeros.
func (r Record) endExplains(bytes int) bool {
	if bytes >= crc32.Size {
		return true
	}
	// Run the CRC backwards: the result is the change that the last four bytes need.
	change := crc32.Checksum(r.Data[r.Covered:r.Size], castagnoli) ^ r.Checksum
	for range 32 {
		top := change >> 31
		change = (change^top*crc32.Castagnoli)<<1 | top
	}
	return change<<(8*bytes) == 0
}

// ToSector is the distance from a position to the next sector boundary, 0 at a boundary.
func ToSector(position int64) int { return int(-position & (Sector - 1)) }

// WrongBit returns the one bit of data, counted from the lowest bit of its first byte, that makes
// its CRC-32C differ from checksum; -1 for a bit of the checksum. Other damage looks like one bit
// with a probability of len(data) in 2^29.
func WrongBit(data []byte, checksum uint32) (bit int, found bool) {
	difference := crc32.Checksum(data, castagnoli) ^ checksum
	if bits.OnesCount32(difference) == 1 {
		return -1, true
	}
	for bit, effect := 8*len(data)-1, uint32(1); bit >= 0; bit-- {
		if effect = effect>>1 ^ effect&1*crc32.Castagnoli; effect == difference {
			return bit, true
		}
	}
	return 0, false
}

// TrimZeros returns data without the zeros at its end.
func TrimZeros(data []byte) []byte {
	var zeros [Sector]byte
	for bytes.HasSuffix(data, zeros[:]) {
		data = data[:len(data)-Sector]
	}
	for len(data) > 0 && data[len(data)-1] == 0 {
		data = data[:len(data)-1]
	}
	return data
}
