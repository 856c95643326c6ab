package console

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"os"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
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

const (
	// maxAheadBytes is how much input may wait for the sender before the reader stops.
	maxAheadBytes = 256 << 10
	// pieceOverhead is about the memory of an empty piece.
	pieceOverhead = 64
)

// readAhead reads an Input beside the sender. The sender takes all waiting pieces at once, so a file
// costs one wake-up for thousands of lines, and a typed line is still sent immediately.
type readAhead struct {
	ready chan struct{} // signals that take has something new
	taken chan struct{} // signals that a full queue has been emptied

	mu     sync.Mutex
	pieces []piece
	bytes  int
	ended  bool
}

// startReading reads until ctx ends. Its goroutine is not awaited, because a read from a terminal
// cannot be interrupted: it may go on until the process ends.
func startReading(ctx context.Context, input Input, limit int) *readAhead {
	r := &readAhead{ready: make(chan struct{}, 1), taken: make(chan struct{}, 1)}
	go func() {
		defer r.end()
		for text, err := range input(limit, func(text string) { r.put(ctx, piece{warning: text}) }) {
			r.put(ctx, piece{text: text, err: err})
			if ctx.Err() != nil {
				return
			}
		}
	}()
	return r
}

// put queues a piece. If that fills the queue, it waits for the sender or the end of ctx.
func (r *readAhead) put(ctx context.Context, p piece) {
	r.mu.Lock()
	r.pieces = append(r.pieces, p)
	r.bytes += pieceOverhead + len(p.text)
	full := r.bytes >= maxAheadBytes
	r.mu.Unlock()
	signal(r.ready)
	if full {
		select {
		case <-r.taken:
		case <-ctx.Done():
		}
	}
}

func (r *readAhead) end() {
	r.mu.Lock()
	r.ended = true
	r.mu.Unlock()
	signal(r.ready)
}

// take returns the waiting pieces, and whether they are the last. It reuses the memory of its previous
// result, which the caller passes back.
func (r *readAhead) take(previous []piece) (pieces []piece, last bool) {
	clear(previous)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.bytes >= maxAheadBytes {
		signal(r.taken)
	}
	pieces = r.pieces
	r.pieces = previous[:0]
	r.bytes = 0
	return pieces, r.ended
}

func signal(waiter chan<- struct{}) {
	select {
	case waiter <- struct{}{}:
	default:
	}
}
