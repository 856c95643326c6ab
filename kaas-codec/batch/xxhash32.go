package batch

import (
	"encoding/binary"
	"math/bits"
)

// xxHash32 primes.
const (
	xxPrime1 uint32 = 0x9E3779B1
	xxPrime2 uint32 = 0x85EBCA77
	xxPrime3 uint32 = 0xC2B2AE3D
	xxPrime4 uint32 = 0x27D4EB2F
	xxPrime5 uint32 = 0x165667B1
)

// xxStripe is the size in bytes of one word for each of the four lanes.
const xxStripe = 16

// xxHash32 hashes with seed 0. The lz4 library does not export its own.
func xxHash32(b []byte) uint32 {
	hash, size := xxPrime5, uint32(len(b))
	if whole := len(b) / xxStripe * xxStripe; whole > 0 {
		hash = xxHashStripes(b[:whole])
		b = b[whole:]
	}
	hash += size
	for ; len(b) >= 4; b = b[4:] {
		hash = bits.RotateLeft32(hash+binary.LittleEndian.Uint32(b)*xxPrime3, 17) * xxPrime4
	}
	for _, c := range b {
		hash = bits.RotateLeft32(hash+uint32(c)*xxPrime5, 11) * xxPrime1
	}
	hash = (hash ^ hash>>15) * xxPrime2
	hash = (hash ^ hash>>13) * xxPrime3
	return hash ^ hash>>16
}

// xxHashStripes hashes one or more whole stripes. The loop leaves the last one out, because the compiler
// spends several instructions on each reslicing that might leave nothing.
func xxHashStripes(b []byte) uint32 {
	v1, v2, v3, v4 := xxPrime1, xxPrime2, uint32(0), uint32(0)
	v1 += xxPrime2
	v4 -= xxPrime1
	for ; len(b) > xxStripe; b = b[xxStripe:] {
		v1 = xxRound(v1, b)
		v2 = xxRound(v2, b[4:])
		v3 = xxRound(v3, b[8:])
		v4 = xxRound(v4, b[12:])
	}
	return bits.RotateLeft32(xxRound(v1, b), 1) + bits.RotateLeft32(xxRound(v2, b[4:]), 7) +
		bits.RotateLeft32(xxRound(v3, b[8:]), 12) + bits.RotateLeft32(xxRound(v4, b[12:]), 18)
}

// xxRound adds the first word of b to a lane.
func xxRound(lane uint32, b []byte) uint32 {
	return bits.RotateLeft32(lane+binary.LittleEndian.Uint32(b)*xxPrime2, 13) * xxPrime1
}
