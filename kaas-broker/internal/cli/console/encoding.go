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

const byteOrderMark = "\ufeff"

var errEncoding = errors.New("it begins as UTF-16 or UTF-32 text, but is not valid; save text as UTF-8, and send binary data with --file")

// asUTF8 converts UTF-16 and UTF-32 to UTF-8, with their byte order mark. Other input stays as it is,
// because the value of a record may be any bytes.
func asUTF8(in *bufio.Reader) io.Reader {
	if _, err := in.Peek(1); err != nil {
		return failedReader{err}
	}
	// Waiting for more would hold back a short first line that is typed.
	start, _ := in.Peek(in.Buffered())
	if len(start) < 4 && (start[0] >= 0xfe || start[0] == 0) {
		start, _ = in.Peek(4)
	}
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if isUTF32(start, order) {
			return &wideReader{in: in, order: order, width: 4}
		}
		if isUTF16(start, order) {
			return &wideReader{in: in, order: order, width: 2}
		}
	}
	return in
}

// isUTF32 recognizes text without a byte order mark by a line end after printable characters.
func isUTF32(start []byte, order binary.ByteOrder) bool {
	text, lines := false, false
	for at := 0; at+3 < len(start); at += 4 {
		switch char := rune(order.Uint32(start[at:])); {
		case char == 0xfeff && at == 0:
			return true
		case char == '\n' || char == '\r':
			lines = text
		case char < ' ' && char != '\t', !utf8.ValidRune(char):
			return false
		default:
			text = true
		}
	}
	return lines
}

// isUTF16 recognizes text without a byte order mark by its zero bytes: those of mostly ASCII characters,
// or those of line ends between bytes that are no UTF-8 text. Binary data has control characters.
func isUTF16(start []byte, order binary.ByteOrder) bool {
	if len(start) >= 2 && order.Uint16(start) == 0xfeff {
		return true
	}
	ascii, lines := 0, start[:0]
	for at := 0; at+1 < len(start); at += 2 {
		switch unit := order.Uint16(start[at:]); {
		case unit == '\n' || unit == '\r':
			ascii, lines = ascii+1, start[:at]
		case unit < ' ' && unit != '\t', unit == 0xfffe:
			return false
		case unit < utf8.RuneSelf:
			ascii++
		}
	}
	const alphabets = "\x01\x02\x03\x04\x05\x06" // high bytes from Latin Extended to Arabic
	return ascii > max(len(start)/4, 1) || !utf8.Valid(lines) || bytes.ContainsAny(lines, alphabets)
}

// failedReader repeats an error that bufio reports only once; a terminal would be read on after
// Ctrl-D.
type failedReader struct{ err error }

func (r failedReader) Read([]byte) (int, error) { return 0, r.err }

// wideReader reads UTF-16 or UTF-32 as UTF-8, one character at a time.
type wideReader struct {
	in      *bufio.Reader
	order   binary.ByteOrder
	width   int // of a code unit, in bytes
	pending []byte
	buffer  [utf8.UTFMax]byte
}

func (r *wideReader) Read(p []byte) (int, error) {
	if len(r.pending) == 0 {
		char, err := r.unit()
		if err != nil {
			return 0, err
		}
		if r.width == 2 && utf16.IsSurrogate(char) {
			low, _ := r.unit()
			if char = utf16.DecodeRune(char, low); char == unicode.ReplacementChar {
				return 0, errEncoding
			}
		}
		if char == 0 || !utf8.ValidRune(char) { // binary data
			return 0, errEncoding
		}
		r.pending = utf8.AppendRune(r.buffer[:0], char)
	}
	n := copy(p, r.pending)
	r.pending = r.pending[n:]
	return n, nil
}

func (r *wideReader) unit() (rune, error) {
	switch _, err := io.ReadFull(r.in, r.buffer[:r.width]); {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return 0, errEncoding
	case r.width == 2:
		return rune(r.order.Uint16(r.buffer[:])), err
	default:
		return rune(r.order.Uint32(r.buffer[:])), err
	}
}
