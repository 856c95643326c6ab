package protocol

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

var errShed = errors.New("closed to free a file descriptor")

// shedIdleTime is how long a connection must have been idle to give its memory to a new one.
const shedIdleTime = 5 * time.Second

// shedInterval lets closed connections return their memory before more are chosen.
const shedInterval = 100 * time.Millisecond

var errShedIdle = fmt.Errorf("%w: a new connection needs its memory", errIdle)

// shedIdle closes a part of the idle connections. Otherwise a client that leaks connections would keep
// out everyone, including the administrator who looks for it.
func (s *Server) shedIdle() {
	const part = 8
	open := s.Connections()
	s.shedFor(errShedIdle, open-max(open/part, 1), shedIdleTime)
}

// Connections returns the number of admitted connections that are open.
func (s *Server) Connections() int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return len(s.connections) - len(s.shed)
}

// Shed closes connections until at most keep are left, and returns how many it has closed. Those
// that have been idle longest go first. Their file descriptors are free when it returns. Call Bound
// first, or new connections take their places.
func (s *Server) Shed(keep int) int { return s.shedFor(errShed, keep, 0) }

func (s *Server) shedFor(reason error, keep int, idleFor time.Duration) int {
	chosen := s.chooseToShed(keep, idleFor)
	for _, c := range chosen {
		c.because(reason)
		c.socket.Close()
	}
	return len(chosen)
}

func (s *Server) chooseToShed(keep int, idleFor time.Duration) []*connection {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	var open []*connection
	now, active := time.Now(), make(map[*connection]time.Time, len(s.connections))
	for c := range s.connections {
		if s.shed[c] {
			continue
		}
		open, active[c] = append(open, c), now
		if since, idle := c.pipeline.idleSince(); idle {
			active[c] = since
		}
	}
	slices.SortFunc(open, func(a, b *connection) int { return active[a].Compare(active[b]) })
	chosen := open[:max(len(open)-max(keep, 0), 0)]
	if idleFor > 0 {
		chosen = slices.DeleteFunc(chosen, func(c *connection) bool { return now.Sub(active[c]) < idleFor })
	}
	for _, c := range chosen {
		s.shed[c] = true
	}
	return chosen
}
