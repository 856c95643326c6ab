package console

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"os"

	"github.com/twmb/franz-go/pkg/kerr"
	"golang.org/x/sync/semaphore"
)

// Input yields the bytes of each record, and none that is longer than limit. An error is the last
// element. It calls warn where the records may differ from the bytes that the user meant to send.
type Input func(limit int, warn func(text string)) iter.Seq2[[]byte, error]

// Texts yields each text unchanged, and the records of stdin in place of "-".
func Texts(texts []string, stdin Input) Input {
	return func(limit int, warn func(string)) iter.Seq2[[]byte, error] {
		return func(yield func([]byte, error) bool) {
			for _, text := range texts {
				if text == "-" {
					for line, err := range stdin(limit, warn) {
						if !yield(line, err) || err != nil {
							return
						}
					}
				} else if !yield([]byte(text), nil) {
					return
				}
			}
		}
	}
}

// Files yields the content of each file unchanged. The path "-" means stdin.
func Files(paths []string, stdin io.Reader) Input {
	return func(limit int, _ func(string)) iter.Seq2[[]byte, error] {
		return func(yield func([]byte, error) bool) {
			for _, path := range paths {
				if content, err := readFile(path, stdin, limit); !yield(content, err) || err != nil {
					return
				}
			}
		}
	}
}

func readFile(path string, stdin io.Reader, limit int) ([]byte, error) {
	name, in := "standard input", stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		name, in = path, file
	}
	content := bytes.NewBuffer([]byte{}) // an empty file is an empty value, not a null
	if _, err := content.ReadFrom(io.LimitReader(in, int64(limit)+1)); err != nil {
		return nil, err
	}
	if content.Len() > limit {
		return nil, tooLarge(name, limit)
	}
	return content.Bytes(), nil
}

func tooLarge(what string, limit int) error {
	return fmt.Errorf("%s has more than %d bytes (%s)", what, limit, kerr.MessageTooLarge.Message)
}

// piece is the bytes of a record, a warning or an error.
type piece struct {
	text    []byte
	warning string
	err     error
}

// readAhead reads an Input beside the sender, and bounds the bytes that wait for it.
type readAhead struct {
	pieces chan piece
	bytes  *semaphore.Weighted
}

// startReading reads until ctx ends. Its goroutine is not awaited, because a read from a terminal
// cannot be interrupted: it may go on until the process ends.
func startReading(ctx context.Context, input Input, limit int) *readAhead {
	r := &readAhead{make(chan piece, 64), semaphore.NewWeighted(maxWindowBytes)}
	put := func(p piece) bool {
		if r.bytes.Acquire(ctx, p.weight()) != nil {
			return false
		}
		select {
		case r.pieces <- p:
			return true
		case <-ctx.Done():
			return false
		}
	}
	go func() {
		defer close(r.pieces)
		for text, err := range input(limit, func(text string) { put(piece{warning: text}) }) {
			if !put(piece{text: text, err: err}) {
				return
			}
		}
	}()
	return r
}

// release must be called for each piece that is taken from the channel.
func (r *readAhead) release(p piece) { r.bytes.Release(p.weight()) }

func (p piece) weight() int64 { return int64(min(len(p.text), maxWindowBytes)) }
