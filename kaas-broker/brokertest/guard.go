package brokertest

import (
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// guardHook returns a function through which the broker calls a test's hook. A panic there fails the
// test: the broker would recover from it, and only close a connection. The hook is then switched off,
// so that the test's clients finish.
func (b *Broker) guardHook(method string) func(call func()) {
	var report sync.Once
	var panicked atomic.Bool
	return func(call func()) {
		defer func() {
			if value := recover(); value != nil {
				// Concurrent panics wait here, so that no client finishes before the test has failed.
				report.Do(func() { b.t.Errorf("the function given to %s panicked: %v\n%s", method, value, debug.Stack()) })
				panicked.Store(true)
			}
		}()
		if !panicked.Load() {
			call()
		}
	}
}
