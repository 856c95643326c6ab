package console

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// dosEndOfFile is Ctrl-Z, which the copy command of Windows appends.
const dosEndOfFile = "\x1a"

const byteOrderMark = "\ufeff"

var errEncoding = errors.New("it begins as UTF-16 text, but is not valid; save text as UTF-8, and send binary data with --file")

const fileAdvice = "--file - sends standard input unchanged, as one record"

// Lines yields the lines of a text, without their ends and without byte order marks. As for Kafka's
// console producer, a line ends with LF, CR or both. It warns if the input may not be text.
func Lines(text io.Reader) Input {
	return func(limit int, warn func(string)) iter.Seq2[[]byte, error] {
		return func(yield func([]byte, error) bool) {
			in := bufio.NewReaderSize(text, 64<<10)
			start, err := in.Peek(1)
			if err != nil {
				if !errors.Is(err, io.EOF) {
					yield(nil, err)
				}
				return
			}
			r := lineReader{in: in, limit: limit}
			// The decoder waits for three bytes, which would hold back a short first line that is typed.
			if r.wide = start[0] >= 0xfe && startsAsUTF16(in); r.wide {
				warn("the input is converted from UTF-16 to UTF-8; " + fileAdvice)
				r.in = bufio.NewReader(transform.NewReader(in, unicode.BOMOverride(transform.Nop)))
			}
			for warned := false; ; {
				line, err := r.next()
				last := errors.Is(err, io.EOF)
				if r.wide && bytes.ContainsAny(line, "\x00\ufffd") {
					last, err = false, errEncoding
				}
				if err != nil && !last {
					yield(nil, err)
					return
				}
				// Concatenated files each have a byte order mark.
				line = bytes.TrimPrefix(line, []byte(byteOrderMark))
				empty := last && (len(line) == 0 || string(line) == dosEndOfFile)
				if empty {
					line = nil
				}
				if !warned {
					if doubt := r.doubt(line, last && !empty); doubt != "" {
						warned = true
						warn(doubt + "; binary data is cut at each CR and LF, but " + fileAdvice)
					}
				}
				if empty || !yield(line, nil) || last {
					return
				}
			}
		}
	}
}

func startsAsUTF16(in *bufio.Reader) bool {
	mark, _ := in.Peek(2)
	return string(mark) == "\xff\xfe" || string(mark) == "\xfe\xff"
}

// lineReader splits a text into lines, and remembers how they have ended.
type lineReader struct {
	in    *bufio.Reader
	limit int
	wide  bool // the input is UTF-16

	number        int // of the current line, from 1
	afterCR       bool
	loneCR, hasLF bool
	beginsEmpty   bool
}

// next does not look beyond a CR, which would hold the line back until the next one arrives.
func (r *lineReader) next() ([]byte, error) {
	r.number++
	line := []byte{} // an empty line is an empty value, not a null
	for len(line) <= r.limit {
		char, err := r.in.ReadByte()
		completesCR := r.afterCR && char == '\n'
		r.loneCR, r.hasLF = r.loneCR || r.afterCR && !completesCR, r.hasLF || char == '\n'
		switch r.afterCR = char == '\r'; {
		case err != nil:
			return line, err
		case completesCR:
		case char == '\n' || char == '\r':
			r.beginsEmpty = r.beginsEmpty || r.number == 1 && len(line) == 0
			return line, nil
		default:
			line = append(line, char)
		}
	}
	return nil, tooLarge(fmt.Sprint("line ", r.number), r.limit)
}

// doubt says why the input does not look like lines of text, or returns "".
func (r *lineReader) doubt(line []byte, unterminated bool) string {
	switch {
	case hasControlByte(line):
		return fmt.Sprintf("line %d is not text", r.number)
	case !utf8.Valid(line):
		return fmt.Sprintf("line %d is not UTF-8 (iconv converts other encodings)", r.number)
	case r.loneCR && r.hasLF:
		return "the input has a CR without an LF"
	case r.beginsEmpty && unterminated: // a message with only strings may have no other control byte
		return "the input begins with a line end and ends without one, as Protobuf and Avro messages do"
	}
	return ""
}

// hasControlByte allows tabs, and the escape sequences of colored logs.
func hasControlByte(line []byte) bool {
	for i, char := range line {
		if char < ' ' && char != '\t' && !bytes.HasPrefix(line[i:], []byte("\x1b[")) {
			return true
		}
	}
	return false
}
