package manifest

// The outline of a manifest is all but its producers, which can take more memory than the process has.
// Only a takeover needs them, and it has a budget for them. Other readers use the outline, so that a
// partition which is too large to be led can still be deleted, measured and checked.

import (
	"bufio"
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// outlineBuffer is how much of a large manifest is read at once. A smaller one is read whole.
const outlineBuffer = 256 << 10

var errLarge = errors.New("the manifest is large")

// ReadOutline is Read without Manifest.Producers. The result must never be written.
func ReadOutline(dir vfs.Dir, e logdir.Epoch) (*Manifest, error) {
	m, err := ReadIf(dir, e, func(producers int) error {
		if producers*producerBytes > outlineBuffer {
			return errLarge
		}
		return nil
	})
	if errors.Is(err, errLarge) {
		m, err = readLargeOutline(dir, e)
	}
	if err != nil {
		return nil, err
	}
	m.Producers = nil
	return m, nil
}

// ReadHighestOutline is ReadHighest with ReadOutline.
func ReadHighestOutline(dir vfs.Dir) (*logdir.Listing, *Manifest, error) {
	return readHighest(dir, ReadOutline)
}

func readLargeOutline(dir vfs.Dir, e logdir.Epoch) (*Manifest, error) {
	name := logdir.ManifestName(e)
	data, err := cutProducers(dir, name)
	if _, malformed := errors.AsType[*jsontext.SyntacticError](err); malformed {
		return nil, &logdir.CorruptionError{Dir: dir.Path(), File: name, Offset: -1, Cause: "not a manifest: " + err.Error()}
	}
	if err != nil {
		return nil, &logdir.StorageError{Op: "read manifest", Path: dir.Path(), Err: err}
	}
	return decodeFile(dir, e, data)
}

// span is a range of a file's bytes.
type span struct{ start, end int64 }

func (s span) of(file io.ReaderAt) io.Reader {
	return bufio.NewReaderSize(io.NewSectionReader(file, s.start, s.end-s.start), outlineBuffer)
}

// cutProducers returns a manifest file with an empty list of producers. Its checksum is right only if
// that of the whole file is.
func cutProducers(dir vfs.Dir, name string) ([]byte, error) {
	file, err := logdir.OpenDirect(dir, name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	size, err := file.Size()
	if err != nil {
		return nil, err
	}
	body, err := findMember(file, span{0, size}, "body")
	if err != nil {
		return nil, err
	}
	list, err := findMember(file, body, "producers")
	if err != nil {
		return nil, err
	}
	if list == (span{}) {
		return io.ReadAll(span{0, size}.of(file))
	}
	stored := crc32.New(logdir.Castagnoli)
	if _, err := io.Copy(stored, body.of(file)); err != nil {
		return nil, err
	}
	// The list's brackets stay.
	data, err := io.ReadAll(io.MultiReader(span{0, list.start + 1}.of(file), span{list.end - 1, size}.of(file)))
	if err != nil {
		return nil, err
	}
	end := int64(len(data)) - (size - body.end)
	if end < body.start {
		return nil, io.ErrUnexpectedEOF
	}
	oldSum, newSum := fmt.Appendf(nil, `"%08x"`, stored.Sum32()), fmt.Appendf(nil, "%q", checksum(data[body.start:end]))
	return bytes.Replace(data, oldSum, newSum, 1), nil
}

// findMember returns where an object has the object or list of a name, or the zero span.
func findMember(file io.ReaderAt, object span, name string) (span, error) {
	d := jsontext.NewDecoder(object.of(file))
	if d.PeekKind() != '{' {
		return span{}, nil
	}
	_, err := d.ReadToken()
	for err == nil && d.PeekKind() != '}' {
		var key jsontext.Token
		if key, err = d.ReadToken(); err != nil {
			break
		}
		wanted := key.String() == name
		if kind := d.PeekKind(); !wanted || kind != '{' && kind != '[' {
			err = d.SkipValue()
			continue
		}
		_, err = d.ReadToken()
		start := d.InputOffset() - 1
		for err == nil && d.StackDepth() > 1 {
			_, err = d.ReadToken()
		}
		return span{object.start + start, object.start + d.InputOffset()}, err
	}
	return span{}, err
}
