package userfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// ErrNotText means that a file is binary, or damaged in its encoding.
var ErrNotText = errors.New("not a text file")

const byteOrderMark = "\ufeff"

// Text decodes UTF-8, UTF-16 and UTF-32, with or without a byte order mark, and reads anything else
// as Latin-1. Every line of the result ends in "\n". A byte order mark is dropped at the start of
// any line, because files get concatenated. The error wraps ErrNotText.
func Text(data []byte) (string, error) {
	text, err := decode(data)
	if err != nil {
		return "", err
	}
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	if at := strings.IndexByte(text, 0); at >= 0 {
		return "", fmt.Errorf("%w: line %d has a zero byte; save it as UTF-8", ErrNotText, lineAt(text, at))
	}
	return strings.ReplaceAll(strings.TrimLeft(text, byteOrderMark), "\n"+byteOrderMark, "\n"), nil
}

func lineAt(text string, offset int) int { return 1 + strings.Count(text[:offset], "\n") }

func decode(data []byte) (string, error) {
	starts := func(mark string) bool { return bytes.HasPrefix(data, []byte(mark)) }
	// Without a mark, the zero bytes of the first character tell the encoding (YAML 1.2, section 5.2).
	zero := func(at int) bool { return at < len(data) && data[at] == 0 }
	switch {
	case zero(0) && zero(1):
		return decodeUTF32(data, binary.BigEndian)
	case (starts("\xff\xfe") || zero(1)) && zero(2) && zero(3):
		return decodeUTF32(data, binary.LittleEndian)
	case starts("\xfe\xff") || zero(0):
		return decodeUTF16(data, binary.BigEndian)
	case starts("\xff\xfe") || zero(1):
		return decodeUTF16(data, binary.LittleEndian)
	case utf8.Valid(data):
		return string(data), nil
	}
	// Line by line, so that one pasted Latin-1 comment does not garble the UTF-8 around it.
	var text strings.Builder
	for line := range bytes.Lines(bytes.TrimPrefix(data, []byte(byteOrderMark))) {
		if utf8.Valid(line) {
			text.Write(line)
			continue
		}
		for _, b := range line {
			text.WriteRune(rune(b))
		}
	}
	return text.String(), nil
}

func decodeUTF16(data []byte, order binary.ByteOrder) (string, error) {
	var text strings.Builder
	for len(data) >= 2 {
		char, length := rune(order.Uint16(data)), 2
		if utf16.IsSurrogate(char) {
			if len(data) < 4 {
				break
			}
			if char, length = utf16.DecodeRune(char, rune(order.Uint16(data[2:]))), 4; char == unicode.ReplacementChar {
				break
			}
		}
		text.WriteRune(char)
		data = data[length:]
	}
	return decoded(text.String(), data, "UTF-16")
}

func decodeUTF32(data []byte, order binary.ByteOrder) (string, error) {
	var text strings.Builder
	for ; len(data) >= 4 && utf8.ValidRune(rune(order.Uint32(data))); data = data[4:] {
		text.WriteRune(rune(order.Uint32(data)))
	}
	return decoded(text.String(), data, "UTF-32")
}

func decoded(text string, rest []byte, encoding string) (string, error) {
	if len(rest) > 0 {
		return "", fmt.Errorf("%w: it starts as %s, but line %d is not; save it as UTF-8", ErrNotText, encoding, lineAt(text, len(text)))
	}
	return text, nil
}
