package journal

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

// On a local disk, the sync of a file that has grown also waits for its new length. So small writes
// go into zeros that an earlier sync has covered. A scan ends at the zeros.
const (
	smallWrite = 32 << 10
	zerosAhead = 256 << 10
)

// appendFile is the file that a Writer appends to.
type appendFile struct {
	vfs.File

	size    int64 // of the entries
	zeros   int64 // where the zeros after them end
	noZeros bool  // the file system gains nothing from them, or has refused them
}

func (f *appendFile) append(data []byte) error {
	if _, err := f.WriteAt(data, f.size); err != nil {
		return err
	}
	f.size += int64(len(data))
	if extender, can := f.File.(vfs.Extender); can && !f.noZeros && len(data) <= smallWrite && f.size > f.zeros {
		f.noZeros = extender.Extend(f.size, zerosAhead) != nil
		f.zeros = f.size + zerosAhead
	}
	return nil
}
