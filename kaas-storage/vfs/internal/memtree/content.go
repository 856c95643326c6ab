package memtree

import (
	"math/bits"
	"slices"
	"syscall"
)

// A file's bytes live in chunks that never move: growing allocates further
// chunks and copies nothing. The first chunk holds 4 KiB and together they double until 1 MiB is
// reached; from there on each holds 1 MiB. So a manifest costs little, and a
// segment wastes at most one chunk.
const (
	firstChunk   = 4 << 10
	largestChunk = 1 << 20
	// growingChunks is how many chunks lie below the first offset of largestChunk.
	growingChunks = 9
	// LargestFile bounds the chunk table, which the budget does not count.
	LargestFile = 16 << 30
)

// Content is the bytes of one file. A chunk that was never written is nil and
// reads as zeros. Callers synchronize.
type Content struct {
	parts     [][]byte
	Size      int64
	Allocated int64
}

// locate returns the chunk that holds an offset, that chunk's first offset and its length.
func locate(off int64) (index int, start, length int64) {
	switch {
	case off < firstChunk:
		return 0, 0, firstChunk
	case off < largestChunk:
		index = bits.Len64(uint64(off) / firstChunk)
		start = firstChunk << (index - 1)
		return index, start, start
	default:
		number := off/largestChunk - 1
		return growingChunks + int(number), (number + 1) * largestChunk, largestChunk
	}
}

// ReadAt copies what lies between off and the end of the file.
func (c *Content) ReadAt(p []byte, off int64) int {
	if off >= c.Size {
		return 0
	}
	p = p[:min(int64(len(p)), c.Size-off)]
	for done := 0; done < len(p); {
		index, start, length := locate(off + int64(done))
		within := off + int64(done) - start
		wanted := p[done:min(int64(len(p)), int64(done)+length-within)]
		if index < len(c.parts) && c.parts[index] != nil {
			copy(wanted, c.parts[index][within:])
		} else {
			clear(wanted)
		}
		done += len(wanted)
	}
	return len(p)
}

// WriteAt writes as much of p as the budget allows, like a disk that fills up
// in the middle of a write.
func (c *Content) WriteAt(space *Budget, p []byte, off int64) (int, error) {
	if off < 0 {
		return 0, syscall.EINVAL
	}
	if int64(len(p)) > LargestFile-off {
		return 0, syscall.EFBIG
	}
	done := 0
	for done < len(p) {
		part, err := c.writable(space, off+int64(done))
		if err != nil {
			return done, err
		}
		if err := c.GrowBlocks(space, off+int64(min(len(p), done+len(part)))); err != nil {
			return done, err
		}
		done += copy(part, p[done:])
		c.Size = max(c.Size, off+int64(done))
	}
	return done, nil
}

// writable returns the rest of the chunk that holds off, allocating it if need be.
func (c *Content) writable(space *Budget, off int64) ([]byte, error) {
	index, start, length := locate(off)
	if index >= len(c.parts) {
		c.parts = append(c.parts, make([][]byte, index+1-len(c.parts))...)
	}
	if c.parts[index] == nil {
		if !space.Blocks {
			if err := space.Take(length, 0); err != nil {
				return nil, err
			}
			c.Allocated += length
		}
		c.parts[index] = make([]byte, length)
	}
	return c.parts[index][off-start:], nil
}

// GrowBlocks takes the blocks up to end, if the budget counts blocks.
func (c *Content) GrowBlocks(space *Budget, end int64) error {
	more := wholeBlocks(end) - c.Allocated
	if !space.Blocks || more <= 0 {
		return nil
	}
	if err := space.Take(more, 0); err != nil {
		return err
	}
	c.Allocated += more
	return nil
}

func wholeBlocks(size int64) int64 { return (size + firstChunk - 1) / firstChunk * firstChunk }

// Truncate cuts the file to a size that is not above its own, and gives whole chunks behind it
// back.
func (c *Content) Truncate(space *Budget, size int64) {
	var kept int64
	for index, part := range c.parts {
		start := startOf(index)
		switch {
		case part == nil || start+int64(len(part)) <= size:
		case start >= size:
			c.parts[index] = nil
		default:
			clear(part[size-start:]) // what the file may grow over again reads as zeros
		}
		kept += int64(len(c.parts[index]))
	}
	if space.Blocks {
		kept = min(wholeBlocks(size), c.Allocated)
	}
	space.Give(c.Allocated-kept, 0)
	c.Size, c.Allocated = size, kept
}

// startOf returns the first offset of a chunk.
func startOf(index int) int64 {
	switch {
	case index == 0:
		return 0
	case index < growingChunks:
		return firstChunk << (index - 1)
	default:
		return int64(index-growingChunks+1) * largestChunk
	}
}

// Release gives the bytes back.
func (c *Content) Release(space *Budget) {
	space.Give(c.Allocated, 0)
	*c = Content{}
}

// Clone copies the content.
func (c *Content) Clone() Content {
	copied := *c
	copied.parts = make([][]byte, len(c.parts))
	for i, part := range c.parts {
		copied.parts[i] = slices.Clone(part)
	}
	return copied
}
