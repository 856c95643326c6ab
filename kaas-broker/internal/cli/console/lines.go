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

// Lines are the lines of a text, without their ends and without a byte order mark. An error is the
// last element.
func Lines(text io.Reader) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		const bufferBytes = 64 << 10
		reader := bufio.NewReaderSize(withoutMark(bufio.NewReaderSize(text, bufferBytes)), bufferBytes)
		for number := 1; ; number++ {
			line, err := readLine(reader, number)
			if err != nil && !errors.Is(err, io.EOF) {
				yield(nil, err)
				return
			}
			if err != nil && len(line) == 0 {
				return
			}
			line = bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r"))
			if !yield(line, nil) || err != nil {
				return
			}
		}
	}
}

func readLine(reader *bufio.Reader, number int) (line []byte, err error) {
	for {
		part, err := reader.ReadSlice('\n')
		if line = append(line, part...); len(line) > maxLineBytes {
			return nil, fmt.Errorf("line %d is longer than the limit of %d MiB", number, maxLineBytes>>20)
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
	}
}

// Texts are given lines.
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
	record := &kgo.Record{Value: line, Headers: p.Headers}
	if p.KeySeparator == "" {
		return record, nil
	}
	key, value, is := bytes.Cut(line, []byte(p.KeySeparator))
	if !is {
		return nil, fmt.Errorf("line %d has no %q between key and value: %.200q", n, p.KeySeparator, line)
	}
	record.Key, record.Value = key, value
	return record, nil
}
