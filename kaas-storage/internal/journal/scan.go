package journal

import (
	"errors"
	"io"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const scanChunk = 1 << 20

// Extent is the place of an entry in its file.
type Extent struct {
	Position int64
	Size     int32
}

// Scan calls visit for each entry of a file, up to the first invalid one, and returns the position
// after the last valid one. What follows it is a torn write or zeros. Entry.Batches is valid only
// during the call.
func Scan(file vfs.File, visit func(Entry, Extent) error) (valid int64, err error) {
	return scanFrom(file, 0, nil, visit)
}

// scanFrom is Scan from the byte position valid on. turn may delay each read.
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
			return valid, nil
		}
		// The next entry is incomplete in the buffer, and needs n bytes.
		kept, want := len(unread), int(min(int64(max(n, scanChunk)), size-valid))
		buffer = slices.Grow(append(buffer[:0], unread...), want-kept)[:want]
		if err := turn.Run(int64(want-kept), func() error { return readFull(file, buffer[kept:], valid+int64(kept)) }); err != nil {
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
