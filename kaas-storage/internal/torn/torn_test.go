package torn

import (
	"bytes"
	"hash/crc32"
	"math/rand/v2"
	"testing"
)

// record has no zero but its last byte, and is followed by zeros, as the last batch of a segment is.
func record(position int64, size int) Record {
	data := make([]byte, size+Sector)
	random := rand.New(rand.NewPCG(uint64(position), uint64(size)))
	for i := range size - 1 {
		data[i] = byte(3 + 4*random.IntN(63))
	}
	return Record{Data: data, Position: position, Size: size, Covered: 8, Checksum: crc32.Checksum(data[8:size], castagnoli)}
}

func TestLostPiecesAreACrash(t *testing.T) {
	for position := range int64(Sector) {
		for name, lose := range map[string]func(data []byte){
			"a sector":    func(data []byte) { clear(data[ToSector(position):][:Sector]) },
			"the end":     func(data []byte) { clear(data[1498-position%6:]) },
			"half a page": func(data []byte) { clear(data[700:760]) },
		} {
			r := record(position, 1500)
			if lose(r.Data); !r.Possible() {
				t.Fatalf("at position %d, the loss of %s is taken for damage", position, name)
			}
		}
	}
}

func TestOneWrongBitIsDamage(t *testing.T) {
	r := record(300, 700)
	clear(r.Data[100:200]) // values may hold zeros
	r.Checksum = crc32.Checksum(r.Data[8:r.Size], castagnoli)
	intact := bytes.Clone(r.Data)
	for bit := 8 * r.Covered; bit < 8*r.Size; bit++ {
		copy(r.Data, intact)
		r.Data[bit/8] ^= 1 << (bit % 8)
		if found, ok := WrongBit(r.Data[r.Covered:r.Size], r.Checksum); !ok || found != bit-8*r.Covered || r.Possible() {
			t.Fatalf("bit %d is found as %d, %t; a crash is possible: %t", bit, found+8*r.Covered, ok, r.Possible())
		}
	}
}
