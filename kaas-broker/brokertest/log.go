package brokertest

import (
	"bytes"
	"sync"
)

// logLimit is how many bytes of the end of the log are kept for a test that fails.
const logLimit = 64 << 10

// testLog takes the broker's log lines and shows them at the end of a test that failed, or at once.
type testLog struct {
	t       reporter
	verbose bool

	mutex    sync.Mutex
	text     []byte
	finished bool
}

func newTestLog(t reporter, verbose bool) *testLog { return &testLog{t: t, verbose: verbose} }

// Write takes one line.
func (l *testLog) Write(line []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	switch {
	case l.finished: // a test that has ended must not be logged to
	case l.verbose:
		l.t.Logf("broker: %s", bytes.TrimSpace(line))
	default:
		l.text = append(l.text, line...)
		if excess := len(l.text) - logLimit; excess > logLimit {
			l.text = append(l.text[:0], l.text[excess:]...)
		}
	}
	return len(line), nil
}

func (l *testLog) finish() {
	l.printIfFailed(l.t)
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.finished = true
}

func (l *testLog) printIfFailed(t reporter) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if t.Failed() && len(l.text) > 0 {
		t.Logf("the broker's log:\n%s", l.text)
	}
}
