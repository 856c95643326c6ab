package protocol

import (
	"sync"
	"time"
)

// Overload says when a listener last kept a client from connecting. A zero time means never.
type Overload struct {
	Listener string
	// Waited is when a connection last waited at a limit of the listener or the server. It is the
	// present time while one waits.
	Waited time.Time
	// Refused is when a connection was last closed because of its address's limit or quota.
	Refused time.Time
	// Failed is when accepting last failed with Err, as when the process is out of file descriptors.
	Failed time.Time
	Err    error
}

// Overloads has an entry for each listener. It never blocks.
func (s *Server) Overloads() []Overload {
	all := make([]Overload, len(s.listeners))
	for i, l := range s.listeners {
		all[i] = l.overload.read()
		all[i].Listener = l.config.Name
	}
	return all
}

// overloadLog is written by a listener's acceptor.
type overloadLog struct {
	mutex   sync.Mutex
	last    Overload
	waiting bool
}

func (o *overloadLog) read() Overload {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if o.waiting {
		o.last.Waited = time.Now()
	}
	return o.last
}

func (o *overloadLog) setWaiting(waiting bool) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if o.waiting {
		o.last.Waited = time.Now()
	}
	o.waiting = waiting
}

func (o *overloadLog) refused() {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.last.Refused = time.Now()
}

func (o *overloadLog) failed(err error) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.last.Failed, o.last.Err = time.Now(), err
}
