package console

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

var errUTF16 = errors.New("it starts with the byte order mark of UTF-16, but is not UTF-16; save it as UTF-8")

// withoutMark drops a byte order mark, and converts the UTF-16 that one announces to UTF-8. Other
// input stays as it is, because the value of a record may be any bytes.
func withoutMark(in *bufio.Reader) io.Reader {
	// Looking further ahead would hold back a short first line that is typed.
	if first, err := in.Peek(1); err != nil {
		return failedReader{err}
	} else if first[0] < 0xef {
		return in
	}
	start, _ := in.Peek(3)
	switch {
	case bytes.HasPrefix(start, []byte("\ufeff")):
		_, _ = in.Discard(3)
	case bytes.HasPrefix(start, []byte("\xff\xfe")):
		_, _ = in.Discard(2)
		return &utf16Reader{in: in, order: binary.LittleEndian}
	case bytes.HasPrefix(start, []byte("\xfe\xff")):
		_, _ = in.Discard(2)
		return &utf16Reader{in: in, order: binary.BigEndian}
	}
	return in
}

// failedReader repeats an error that bufio reports only once; a terminal would be read on after
// Ctrl-D.
type failedReader struct{ err error }

func (r failedReader) Read([]byte) (int, error) { return 0, r.err }

// utf16Reader reads UTF-16 as UTF-8, one character at a time.
type utf16Reader struct {
	in      *bufio.Reader
	order   binary.ByteOrder
	pending []byte
	buffer  [utf8.UTFMax]byte
}

func (r *utf16Reader) Read(p []byte) (int, error) {
	if len(r.pending) == 0 {
		char, err := r.unit()
		if err != nil {
			return 0, err
		}
		if utf16.IsSurrogate(char) {
			low, _ := r.unit()
			if char = utf16.DecodeRune(char, low); char == unicode.ReplacementChar {
				return 0, errUTF16
			}
		}
		r.pending = utf8.AppendRune(r.buffer[:0], char)
	}
	n := copy(p, r.pending)
	r.pending = r.pending[n:]
	return n, nil
}

func (r *utf16Reader) unit() (rune, error) {
	_, err := io.ReadFull(r.in, r.buffer[:2])
	unit := rune(r.order.Uint16(r.buffer[:]))
	if errors.Is(err, io.ErrUnexpectedEOF) || err == nil && unit == 0 { // zeros are UTF-32 or binary data
		return 0, errUTF16
	}
	return unit, err
}
