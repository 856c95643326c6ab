package journal

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

// On a local disk, the sync of a file that has grown also waits for its new length. So a small
// write that grows the file is followed by zeros, which the next writes overwrite without changing
// the length. A scan ends at the zeros.
const (
	smallWrite = 32 << 10  // the largest write that is followed by zeros
	zerosAhead = 256 << 10 // how many zeros are written at once
	// Large writes overwrite the zeros at once, which then only double the bytes written. So after a
	// large write, this many small ones go without.
	smallWithoutZeros = 8
)

// appendFile is the file that a Writer appends to.
type appendFile struct {
	vfs.File

	size    int64 // of the entries
	zeros   int64 // where the zeros after them end
	pause   int   // small writes that are still to go without zeros
	noZeros bool  // the file system gains nothing from them, or has refused them
}

func (f *appendFile) append(data []byte) error {
	if _, err := f.WriteAt(data, f.size); err != nil {
		return err
	}
	f.size += int64(len(data))
	if len(data) > smallWrite {
		f.pause = smallWithoutZeros
		return nil
	}
	if f.pause > 0 {
		f.pause--
		return nil
	}
	extender, canExtend := f.File.(vfs.Extender)
	if canExtend && !f.noZeros && f.size > f.zeros {
		// The zeros only save time, so an error does not fail the append. It ends their use in this
		// file.
		err := extender.Extend(f.size, zerosAhead)
		f.noZeros = err != nil
		f.zeros = f.size + zerosAhead
	}
	return nil
}
