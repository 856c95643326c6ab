package cluster

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
)

// history feeds a judge from one pipe, which all members of a group and the test write to.
type history struct {
	t    *testing.T
	pipe *os.File

	mu    sync.Mutex
	judge *judge
	// story is the history without records and offsets, for the log of a failed test.
	story []string
}

// newHistory must be called before the members start: its cleanup waits for their end.
func newHistory(t *testing.T) *history {
	t.Helper()
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	h := &history{t: t, pipe: writer, judge: newJudge()}
	var reading sync.WaitGroup
	reading.Go(func() {
		defer reader.Close()
		for lines := bufio.NewScanner(reader); lines.Scan(); {
			h.apply(lines.Text())
		}
	})
	t.Cleanup(func() {
		_ = writer.Close()
		reading.Wait()
		if t.Failed() {
			t.Logf("the end of the history:\n%s", strings.Join(h.story[max(0, len(h.story)-120):], "\n"))
		}
	})
	return h
}

// write appends one event. A line is far shorter than PIPE_BUF, so the write is atomic.
func (h *history) write(words ...any) {
	if _, err := fmt.Fprintln(h.pipe, words...); err != nil {
		h.t.Errorf("write the history: %v", err)
	}
}

func (h *history) apply(line string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch kind, _, _ := strings.Cut(line, " "); kind {
	case "record", "committing", "committed", "fetching", "fetched":
	default:
		if len(h.story) == 0 || h.story[len(h.story)-1] != line {
			h.story = append(h.story, line)
		}
	}
	known := len(h.judge.violations)
	h.judge.apply(line)
	if len(h.judge.violations) > known && known < 10 {
		h.t.Error(h.judge.violations[known])
	}
}

// check calls f with the judge as it is now.
func (h *history) check(f func(*judge) error) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return f(h.judge)
}
