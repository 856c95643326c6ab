package journal

import (
	"errors"
	"io"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// scanChunk is how many bytes a scan buffers, unless one entry needs more.
const scanChunk = 1 << 20

// Extent is the place of an entry in its file.
type Extent struct {
	Position int64
	Size     int32
}

// Scan calls visit for each entry of a file, up to the first invalid one, and returns the position
// after the last valid one. Whatever follows is a torn write, zeros or damage, and Scan does not
// tell these apart. Entry.Batches is valid only during the call.
func Scan(file vfs.File, visit func(Entry, Extent) error) (valid int64, err error) {
	return scanFrom(file, 0, nil, visit)
}

// scanFrom is Scan from the byte position valid on, which it advances past each valid entry. turn
// may delay each read, and may be nil.
func scanFrom(file vfs.File, valid int64, turn pace.Turn, visit func(Entry, Extent) error) (int64, error) {
	size, err := file.Size()
	if err != nil {
		return valid, err
	}
	var buffer, unread []byte
	for {
		entry, n, err := parseEntry(unread)
		switch {
		case err == nil:
			if err := visit(entry, Extent{valid, int32(n)}); err != nil {
				return valid, err
			}
			unread = unread[n:]
			valid += int64(n)
			continue
		case errors.Is(err, ErrFutureVersion):
			return valid, err
		case errors.Is(err, errInvalid), valid+int64(n) > size:
			return valid, nil // the entry is invalid, or the file ends before its n bytes
		}
		// The next entry is incomplete in the buffer, and needs n bytes. Its unread part moves to the
		// front of the buffer, and the file fills the rest.
		kept := len(unread)
		want := int(min(int64(max(n, scanChunk)), size-valid))
		buffer = append(buffer[:0], unread...)
		buffer = slices.Grow(buffer, want-kept)[:want]
		fill := func() error { return readFull(file, buffer[kept:], valid+int64(kept)) }
		if err := turn.Run(int64(want-kept), fill); err != nil {
			return valid, err
		}
		unread = buffer
	}
}

func readFull(file vfs.File, into []byte, position int64) error {
	n, err := file.ReadAt(into, position)
	switch {
	case n == len(into):
		return nil
	case err == nil || errors.Is(err, io.EOF):
		return io.ErrUnexpectedEOF
	}
	return err
}
