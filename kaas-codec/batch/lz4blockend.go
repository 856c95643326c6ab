package batch

// An lz4 block is a series of sequences. Each has a token with two lengths, literal bytes, and a
// match: the offset of earlier bytes to copy. The last sequence has no match. The format has two
// rules for the end of a block, on which liblz4 and Java rely to copy whole words. Go's decoder
// checks neither.

import "fmt"

const (
	// lz4LastLiterals is the least number of literals that must follow the last match.
	lz4LastLiterals = 5
	// lz4LastMatch is the least distance from the start of the last match to the end of the block.
	// Decoders measure it to the end of their buffer, which has the size of the frame's largest block.
	// Some compressors rely on that, so this package does the same.
	lz4LastMatch = 12

	lz4MinMatch   = 4
	lz4OffsetSize = 2
	lz4LongLength = 15 // a length in a token that further bytes continue
)

// appendPortableLz4Block is appendLz4Block for a block that must keep the rules for its end.
//
// Walking the sequences to find the last one costs about as much as decoding them. So the block's
// last five bytes are zeros while it is decoded. If they are literals, the decoder only copies them.
// Otherwise it fails, because it soon reads them as a match with the offset 0.
func appendPortableLz4Block(out, block []byte, largest int) ([]byte, error) {
	if len(block) <= lz4LastLiterals {
		// Java takes a block without content for the end of the records.
		if literals := int(block[0] >> 4); literals == 0 || literals != len(block)-1 {
			return nil, fmt.Errorf("a block is empty, or ends with a match: %w", ErrMalformed)
		}
		return append(out, block[1:]...), nil
	}
	tail := (*[lz4LastLiterals]byte)(block[len(block)-lz4LastLiterals:])
	literals := *tail
	clear(tail[:])
	start := len(out)
	out, err := appendLz4Block(out, block, largest)
	*tail = literals
	if err != nil {
		return nil, fmt.Errorf("a block is corrupt, or does not end with five literals: %w", ErrMalformed)
	}
	copy(out[len(out)-lz4LastLiterals:], literals[:])
	unused := largest - (len(out) - start)
	if hasLateLz4Match(block, lz4LastMatch-unused) {
		return nil, fmt.Errorf("the last match of a block is too near its end: %w", ErrMalformed)
	}
	return out, nil
}

// hasLateLz4Match reports whether the last match of a valid block, with the literals after it, is
// shorter than least bytes. Few literals need a token that counts them, which most blocks lack.
func hasLateLz4Match(block []byte, least int) bool {
	for literals := lz4LastLiterals; literals+lz4MinMatch < least && literals < len(block); literals++ {
		if int(block[len(block)-1-literals]>>4) == literals {
			return lz4TailSize(block) < least
		}
	}
	return false
}

// lz4TailSize returns how many bytes a valid block yields from the start of its last match on.
func lz4TailSize(block []byte) int {
	match := 0
	for at := 0; ; {
		token := int(block[at])
		var literals int
		literals, at = lz4Length(block, at+1, token>>4)
		at += literals
		if at == len(block) {
			return match + literals
		}
		match, at = lz4Length(block, at+lz4OffsetSize, token&lz4LongLength)
		match += lz4MinMatch
	}
}

// lz4Length completes a length from a token, and returns the position after it.
func lz4Length(block []byte, at, inToken int) (length, next int) {
	length = inToken
	for more := inToken == lz4LongLength; more; at++ {
		length += int(block[at])
		more = block[at] == 0xff
	}
	return length, at
}
