package console

import (
	"maps"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// ends tracks how far a consumer is from the ends that the partitions had at its start. The reader
// and the callbacks of its group use it at the same time. A nil *ends is never reached.
type ends struct {
	spans map[int32]span // read-only

	mu       sync.Mutex
	unread   map[int32]span // of the assigned partitions that have not reached their end
	assigned bool           // false before and during a rebalance
}

// newEnds assigns all partitions if the consumer is alone, and not in a group.
func newEnds(spans map[int32]span, alone bool) *ends {
	e := &ends{spans: spans, unread: map[int32]span{}, assigned: alone}
	if alone {
		maps.Copy(e.unread, spans)
		maps.DeleteFunc(e.unread, func(_ int32, s span) bool { return s.start >= s.end })
	}
	return e
}

// assign adds partitions with the offsets at which they begin.
func (e *ends) assign(starts map[int32]kgo.Offset) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.assigned = true
	for partition, start := range starts {
		if s := (span{max(start.EpochOffset().Offset, 0), e.spans[partition].end}); s.start < s.end {
			e.unread[partition] = s
		}
	}
}

// revoke removes partitions at the start of a rebalance.
func (e *ends) revoke(partitions []int32) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.assigned = false
	for _, partition := range partitions {
		delete(e.unread, partition)
	}
}

// advance records that a partition has been read up to and including an offset, and reports whether
// that offset comes before the end.
func (e *ends) advance(partition int32, offset int64) (inside bool) {
	if e == nil {
		return true
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	end := e.spans[partition].end
	if offset+1 >= end {
		delete(e.unread, partition)
	} else if _, open := e.unread[partition]; open {
		e.unread[partition] = span{offset + 1, end}
	}
	return offset < end
}

func (e *ends) remaining() map[int32]span {
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.unread)
}

func (e *ends) reached() bool {
	if e == nil {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.assigned && len(e.unread) == 0
}
