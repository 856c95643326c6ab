package api

import "sync"

// searchesPerVolume bounds the goroutines of one request on one volume. It is above the 16 searches
// that a volume runs at a time, because some goroutines wait for a sync or a takeover instead.
const searchesPerVolume = 64

// volumeSearches runs the searches of one request. Each volume has its own queue, so a volume that
// hangs does not block the others.
type volumeSearches struct {
	workers sync.WaitGroup
	mu      sync.Mutex
	queues  map[string]*searchQueue
}

type searchQueue struct {
	workers int
	pending []func()
}

// add starts or queues a search, without blocking.
func (s *volumeSearches) add(volume string, search func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queues == nil {
		s.queues = map[string]*searchQueue{}
	}
	queue := s.queues[volume]
	if queue == nil {
		queue = &searchQueue{}
		s.queues[volume] = queue
	}
	if queue.workers == searchesPerVolume {
		queue.pending = append(queue.pending, search)
		return
	}
	queue.workers++
	s.workers.Go(func() {
		for run := search; run != nil; run = s.next(queue) {
			run()
		}
	})
}

// next returns a worker's next search, or nil if the worker must end.
func (s *volumeSearches) next(queue *searchQueue) func() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(queue.pending) == 0 {
		queue.workers--
		return nil
	}
	search := queue.pending[0]
	queue.pending[0] = nil
	queue.pending = queue.pending[1:]
	return search
}

func (s *volumeSearches) wait() { s.workers.Wait() }
