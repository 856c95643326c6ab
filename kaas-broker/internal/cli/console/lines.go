package console

import (
	"bufio"
	"bytes"
	"encoding/binary"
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

// searchBytes bounds the search for an LF, which each line repeats if the lines end with CR.
const searchBytes = 4 << 10

var errEncoding = errors.New("it begins as UTF-16 text, but is not valid; save text as UTF-8, and send binary data with --file")

const fileAdvice = "--file - sends standard input unchanged, as one record"

// Lines yields the lines of a text, without their ends and without byte order marks. As for Kafka's
// console producer, a line ends with LF, CR or both. It warns if the input may not be text.
func Lines(text io.Reader) Input { return lines(text, true) }

// JSONLines is Lines without the warnings about binary data, which is an error in JSON.
func JSONLines(text io.Reader) Input { return lines(text, false) }

func lines(text io.Reader, warns bool) Input {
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
			r.wide = start[0] >= 0xfe && startsAsUTF16(in)
			if r.wide && warns {
				warn("the input is converted from UTF-16 to UTF-8; " + fileAdvice)
			}
			if r.wide {
				r.in = bufio.NewReader(transform.NewReader(in, unicode.BOMOverride(transform.Nop)))
			}
			for warned := !warns; ; {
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
	for {
		start, err := r.in.Peek(1)
		if r.afterCR {
			r.afterCR = false
			if err == nil && start[0] == '\n' {
				r.hasLF = true
				_, _ = r.in.Discard(1)
				continue
			}
			r.loneCR = true
		}
		if err != nil {
			return line, err
		}
		block, _ := r.in.Peek(min(r.in.Buffered(), searchBytes))
		text := beforeLineEnd(block)
		if len(line)+len(text) > r.limit {
			return nil, tooLarge(fmt.Sprint("line ", r.number), r.limit)
		}
		line = append(line, text...)
		if len(text) == len(block) {
			_, _ = r.in.Discard(len(text))
			continue
		}
		r.afterCR = block[len(text)] == '\r'
		r.hasLF = r.hasLF || !r.afterCR
		if r.number == 1 && len(line) == 0 {
			r.beginsEmpty = true
		}
		_, _ = r.in.Discard(len(text) + 1)
		return line, nil
	}
}

// beforeLineEnd returns a block up to its first LF or CR. Two searches for one byte are several times
// faster than one search for either.
func beforeLineEnd(block []byte) []byte {
	block, _, _ = bytes.Cut(block, []byte("\n"))
	block, _, _ = bytes.Cut(block, []byte("\r"))
	return block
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
	// Subtracting a space from each byte of a word sets the high bit of the first one that is smaller.
	const spaces, highBits = 0x2020202020202020, 0x8080808080808080
	for len(line) >= 8 {
		word := binary.LittleEndian.Uint64(line)
		if (word-spaces)&^word&highBits != 0 {
			break
		}
		line = line[8:]
	}
	for i, char := range line {
		if char < ' ' && char != '\t' && !bytes.HasPrefix(line[i:], []byte("\x1b[")) {
			return true
		}
	}
	return false
}
