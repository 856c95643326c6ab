package userfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"time"
)

// ErrTooLarge means that an input is larger than its limit.
var ErrTooLarge = errors.New("larger than the limit")

// pipeTimeout is how long ReadPromptly waits for the writer of a pipe.
const pipeTimeout = 2 * time.Second

// ReadAll reads up to limit bytes. A longer input, an endless one too, gives ErrTooLarge.
func ReadAll(from io.Reader, limit int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(from, int64(limit)+1))
	if err != nil {
		return nil, err
	}
	if len(data) > limit {
		return nil, fmt.Errorf("%w of %s", ErrTooLarge, size(limit))
	}
	return data, nil
}

// Read is ReadAll for a file; its errors name the path. It waits for a pipe without a timeout, so a
// program that catches signals calls it through Await.
func Read(path string, limit int) ([]byte, error) {
	file, err := open(path, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return readFile(file, limit)
}

// ReadPromptly is Read for a file that a running program reloads. A pipe without a writer reads as
// empty, and a silent pipe fails after two seconds.
func ReadPromptly(path string, limit int) ([]byte, error) {
	file, err := open(path, os.O_RDONLY|syscall.O_NONBLOCK)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	_ = file.SetReadDeadline(time.Now().Add(pipeTimeout)) // regular files have no deadlines
	return readFile(file, limit)
}

// open does not quote a path that is the content of a file, because that may be a private key.
func open(path string, flag int) (*os.File, error) {
	if strings.Contains(path, "\n") || strings.Contains(path, "-----BEGIN ") {
		return nil, errors.New("want the path of a file, and not its content")
	}
	return os.OpenFile(path, flag, 0)
}

func readFile(file *os.File, limit int) ([]byte, error) {
	data, err := ReadAll(file, limit)
	if errors.Is(err, ErrTooLarge) {
		return nil, &fs.PathError{Op: "read", Path: file.Name(), Err: err}
	}
	return data, err
}

// Await returns the result of read, or the cause of ctx as soon as ctx ends. A read from a pipe or a
// terminal cannot be interrupted, so read may then go on until the process exits.
func Await[T any](ctx context.Context, read func() (T, error)) (T, error) {
	var (
		result T
		err    error
	)
	done := make(chan struct{})
	go func() {
		defer close(done)
		result, err = read()
	}()
	select {
	case <-done:
		return result, err
	case <-ctx.Done():
		return *new(T), context.Cause(ctx)
	}
}

func size(bytes int) string {
	switch {
	case bytes >= 1<<20 && bytes%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", bytes>>20)
	case bytes >= 1<<10 && bytes%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", bytes>>10)
	default:
		return fmt.Sprintf("%d bytes", bytes)
	}
}
