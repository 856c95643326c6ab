package console

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/twmb/franz-go/pkg/kgo"
)

// maxLineBytes is the default of max.request.size in Java's producer.
const maxLineBytes = 1 << 20

// dosEndOfFile is Ctrl-Z, which the copy command of Windows appends.
const dosEndOfFile = "\x1a"

// Lines are the lines of a text, without their ends and without byte order marks. As for Kafka's
// console producer, a line ends with LF, CR or both. An error is the last element.
func Lines(text io.Reader) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		reader := bufio.NewReader(asUTF8(bufio.NewReaderSize(text, 64<<10)))
		var end byte
		for number := 1; ; number++ {
			var line []byte
			var err error
			line, end, err = readLine(reader, number, end == '\r')
			if err != nil && !errors.Is(err, io.EOF) {
				yield(nil, err)
				return
			}
			// Concatenated files each have a byte order mark.
			line = bytes.TrimPrefix(line, []byte(byteOrderMark))
			if err != nil && (len(line) == 0 || string(line) == dosEndOfFile) {
				return
			}
			if !yield(line, nil) || err != nil {
				return
			}
		}
	}
}

// readLine does not look beyond a CR, which would hold the line back until the next one arrives.
func readLine(reader *bufio.Reader, number int, afterCR bool) (line []byte, end byte, err error) {
	line = []byte{} // an empty line is an empty value, not a null
	for ; len(line) <= maxLineBytes; afterCR = false {
		switch char, err := reader.ReadByte(); {
		case err != nil:
			return line, 0, err
		case char == '\n' && afterCR:
		case char == '\n' || char == '\r':
			return line, char, nil
		default:
			line = append(line, char)
		}
	}
	return nil, 0, fmt.Errorf("line %d is longer than the limit of %d MiB", number, maxLineBytes>>20)
}

// Texts yields each text as one line.
func Texts(texts []string) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		for _, text := range texts {
			if !yield([]byte(text), nil) {
				return
			}
		}
	}
}

// record makes a record of line number n, counted from 1.
func (p *Production) record(n int, line []byte) (*kgo.Record, error) {
	key, value, separated := p.Key, line, true
	if p.KeySeparator != "" {
		key, value, separated = bytes.Cut(line, []byte(p.KeySeparator))
	} else if p.Tombstones && key == nil {
		key, value = line, nil
	}
	switch {
	case p.Tombstones && p.Key == nil && len(line) == 0:
		return nil, fmt.Errorf("line %d is empty, but a tombstone needs a key", n)
	case p.Tombstones && len(value) > 0:
		return nil, fmt.Errorf("line %d has a value, but a tombstone has none: %.200q; --empty-as-null writes both kinds", n, line)
	case !p.Tombstones && !separated:
		return nil, fmt.Errorf("line %d has no %q between key and value: %.200q", n, p.KeySeparator, line)
	case len(value) == 0 && (p.Tombstones || p.EmptyAsNull):
		value = nil
	}
	return &kgo.Record{Key: key, Value: value, Headers: p.Headers, Partition: max(p.Partition, 0)}, nil
}
