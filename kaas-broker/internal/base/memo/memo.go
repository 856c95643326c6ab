// Package memo remembers the result of an expensive function for its most recent input.
package memo

import "sync/atomic"

// Last holds one result. It is safe for concurrent use, and never blocks. The zero value has none.
type Last[K comparable, V any] struct{ result atomic.Pointer[result[K, V]] }

type result[K comparable, V any] struct {
	key   K
	value V
}

// Get returns the remembered value if the key is the same, and otherwise calls compute. The key must
// change with everything that compute reads. Callers share the value, and must not modify it.
func (l *Last[K, V]) Get(key K, compute func() V) V {
	r := l.result.Load()
	if r == nil || r.key != key {
		r = &result[K, V]{key, compute()}
		l.result.Store(r)
	}
	return r.value
}
