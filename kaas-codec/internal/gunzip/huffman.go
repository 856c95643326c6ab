package gunzip

import "math/bits"

const (
	maxCodeSize = 15
	tableBits   = 10
	// The sizes of the alphabets. The last two symbols of each are never valid.
	literalCount, distanceCount = 288, 32
	endOfBlock                  = 256
)

// symbol packs, from the lowest bits on: the size of its code, the number of extra bits after the
// code, its kind, and the base of its value. A symbol without a kind is invalid.
type symbol uint32

const (
	isLiteral symbol = 1 << (8 + iota)
	isMatch          // a length or a distance
	isEnd
)

func (s symbol) size() uint  { return uint(s & 15) }
func (s symbol) extra() uint { return uint(s >> 4 & 15) }
func (s symbol) base() int   { return int(s >> 16) }

// value adds the extra bits, which are the lowest of next.
func (s symbol) value(next uint64) int { return s.base() + int(next&(1<<s.extra()-1)) }

func match(base, extra int) symbol { return isMatch | symbol(base<<16|extra<<4) }

// literalSymbol and distanceSymbol compute the tables of RFC 1951, section 3.2.5.
func literalSymbol(n int) symbol {
	switch length := n - endOfBlock - 1; {
	case n < endOfBlock:
		return isLiteral | symbol(n<<16)
	case n == endOfBlock:
		return isEnd
	case length < 4:
		return match(3+length, 0)
	case length < 28:
		return match(3+(4+length%4)<<(length/4-1), length/4-1)
	case length == 28:
		return match(258, 0)
	}
	return 0
}

func distanceSymbol(n int) symbol {
	switch {
	case n < 2:
		return match(1+n, 0)
	case n < distanceCount-2:
		return match(1+(2+n%2)<<(n/2-1), n/2-1)
	}
	return 0
}

// code is a canonical Huffman code.
type code struct {
	table  [1 << tableBits]symbol // by the next bits; 0 for a longer code
	counts [maxCodeSize + 1]int   // of codes, by size
	sorted [literalCount]symbol   // in the order of their codes
}

// decode returns the symbol at the lowest bits of next.
func (c *code) decode(next uint64) symbol {
	if s := c.table[next%(1<<tableBits)]; s != 0 {
		return s
	}
	return c.search(next)
}

func (c *code) search(next uint64) symbol {
	rank, before := 0, 0 // among the codes of one size, and the number of shorter codes
	for _, count := range c.counts[1:] {
		if rank, next = rank<<1|int(next&1), next>>1; rank < count {
			return c.sorted[before+rank]
		}
		rank, before = rank-count, before+count
	}
	return 0
}

// build takes the size of each symbol's code. It is false unless the code is complete, or has a
// single symbol of one bit.
func (c *code) build(sizes []uint8, meaning func(int) symbol) bool {
	*c = code{}
	for _, size := range sizes {
		c.counts[size]++
	}
	var nextCode, nextIndex [maxCodeSize + 2]int
	for size := 1; size <= maxCodeSize; size++ {
		nextCode[size+1], nextIndex[size+1] = (nextCode[size]+c.counts[size])<<1, nextIndex[size]+c.counts[size]
	}
	if used := nextCode[maxCodeSize+1]; used != 2<<maxCodeSize && (used != 1<<maxCodeSize || c.counts[1] != 1) {
		return false
	}
	for n, size := range sizes {
		if size == 0 {
			continue
		}
		s := meaning(n) | symbol(size)
		c.sorted[nextIndex[size]] = s
		for i := int(bits.Reverse16(uint16(nextCode[size])) >> (16 - size)); size <= tableBits && i < len(c.table); i += 1 << size {
			c.table[i] = s
		}
		nextCode[size]++
		nextIndex[size]++
	}
	return true
}

// useFixedCodes follows RFC 1951, section 3.2.6.
func (d *decoder) useFixedCodes() bool {
	var sizes [literalCount + distanceCount]uint8
	n := 0
	for _, run := range [...]struct{ end, size int }{{144, 8}, {256, 9}, {280, 7}, {literalCount, 8}, {len(sizes), 5}} {
		for ; n < run.end; n++ {
			sizes[n] = uint8(run.size)
		}
	}
	return d.literals.build(sizes[:literalCount], literalSymbol) && d.distances.build(sizes[literalCount:], distanceSymbol)
}

// readCodes follows RFC 1951, section 3.2.7.
func (d *decoder) readCodes() bool {
	literals, distances, listed := 257+d.take(5), 1+d.take(5), 4+d.take(4)
	order := [...]int{16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15}
	var sizeSizes [len(order)]uint8
	for _, n := range order[:listed] {
		sizeSizes[n] = uint8(d.take(3))
	}
	var sizeCode code
	if literals > literalCount-2 || distances > distanceCount-2 || !sizeCode.build(sizeSizes[:], literalSymbol) {
		return false
	}
	sizes := make([]uint8, 0, 2*literalCount)
	for len(sizes) < literals+distances {
		d.load()
		s := sizeCode.decode(d.bits)
		d.take(s.size())
		size, repeat := uint8(s.base()), 1
		switch size {
		case 16:
			if len(sizes) == 0 {
				return false
			}
			size, repeat = sizes[len(sizes)-1], 3+d.take(2)
		case 17:
			size, repeat = 0, 3+d.take(3)
		case 18:
			size, repeat = 0, 11+d.take(7)
		}
		for range repeat {
			sizes = append(sizes, size)
		}
	}
	return len(sizes) == literals+distances && d.at <= len(d.in) &&
		d.literals.build(sizes[:literals], literalSymbol) && d.distances.build(sizes[literals:], distanceSymbol)
}
