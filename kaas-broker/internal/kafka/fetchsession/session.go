package fetchsession

import (
	"sync"
	"time"
)

// Key names a partition the way the request does: by the topic's name (below Fetch v13) or by its
// id.
type Key struct {
	Topic     string
	TopicID   [16]byte
	Partition int32
}

// SameTopic reports whether two keys have the same topic name and id.
func (k *Key) SameTopic(other *Key) bool { return k.Topic == other.Topic && k.TopicID == other.TopicID }

// Wanted is what a client wants of one partition.
type Wanted struct {
	Key
	Offset int64
	// MaxBytes bounds the records of this partition.
	MaxBytes int32
	// LeaderEpoch is the epoch that the client believes to be current, LastEpoch that of the last
	// record it has; -1 is none.
	LeaderEpoch, LastEpoch int32
}

// Request is the part of a Fetch request that concerns its session.
type Request struct {
	ID, Epoch int32
	// ByID says that topics are named by their ids.
	ByID bool
	// Wanted are the partitions of the request; in a session those that are new or changed. Each
	// key appears once.
	Wanted []Wanted
	// Forgotten are the partitions to remove from the session.
	Forgotten []Key
}

// Result is the result of reading one partition.
type Result struct {
	// Records says that there are records, Notable that there is anything else that must be sent
	// each time: an error or a diverging epoch.
	Records, Notable bool
	HighWatermark    int64
	LogStart         int64
	// Unknown says that nothing can be reported yet, so an incremental response skips the partition.
	Unknown bool
	// Skip is set by End if the client already has this state.
	Skip bool
}

// session is guarded by its cache's mutex, except for the fields below its own.
type session struct {
	id    int32
	byID  bool
	bytes int64 // approximate size in memory

	created, used time.Time
	older, newer  *session

	// mutex is locked after the cache's. A change of epoch or index needs both.
	mutex    sync.Mutex
	epoch    int32
	index    map[Key]*entry
	order    []*entry // those that are not parked, as in the current request's Wanted
	lastTurn uint64
	fullPass time.Time
	closed   bool
	woken    wakeList
}

// entry is one partition of a session with the state that was last sent to the client.
type entry struct {
	Wanted
	parking
	highWatermark int64
	logStart      int64
	forgotten     bool
	turn          uint64 // the lowest is read first
}

// neverSent is a high watermark that no response has.
const neverSent int64 = -1

func newSession(r Request, results []Result) *session {
	s := &session{epoch: nextEpoch(initialEpoch), byID: r.ByID, created: time.Now(), index: make(map[Key]*entry, len(r.Wanted))}
	s.woken.signal = make(chan struct{}, 1)
	s.update(Request{Wanted: r.Wanted})
	for i := range results {
		s.index[r.Wanted[i].Key].recordSent(&results[i])
	}
	return s
}

// entryBytes is about what one partition takes in memory, without the name of its topic: in its
// entry, in the index, and in the poll of a request that does not name it.
const entryBytes = 512

// size counts the topic name for each partition, because a client can make an unknown topic's name
// arbitrarily long.
func (k Key) size() int64 { return entryBytes + int64(len(k.Topic)) }

// growth is how many bytes the new partitions add to the session.
func (s *session) growth(wanted []Wanted) int64 {
	total := int64(0)
	for i := range wanted {
		if s.index[wanted[i].Key] == nil {
			total += wanted[i].size()
		}
	}
	return total
}

// advance applies an incremental request, and returns what it must read.
func (s *session) advance(r Request) []Wanted {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.update(r)
	s.epoch = nextEpoch(s.epoch)
	return s.extend(nil, time.Since(s.fullPass) >= fullPassInterval)
}

// update applies the changes of a request. Forgotten partitions are removed last, as in Kafka.
func (s *session) update(r Request) {
	for _, w := range r.Wanted {
		if e := s.index[w.Key]; e != nil {
			e.Wanted = w
			s.unpark(e)
			continue
		}
		e := &entry{Wanted: w, highWatermark: neverSent, logStart: neverSent}
		s.moveBack(e)
		s.index[w.Key] = e
		s.order = append(s.order, e)
		s.bytes += w.size()
	}
	if len(r.Forgotten) == 0 {
		return
	}
	for _, key := range r.Forgotten {
		if e := s.index[key]; e != nil {
			e.forgotten = true
			e.unsubscribe()
			s.bytes -= key.size()
			delete(s.index, key)
		}
	}
	kept := s.order[:0]
	for _, e := range s.order {
		if !e.forgotten {
			kept = append(kept, e)
		}
	}
	clear(s.order[len(kept):])
	s.order = kept
}

// recordSent records a response and reports whether it differs from what the client knows.
func (e *entry) recordSent(r *Result) (news bool) {
	news = r.Records || r.Notable || r.HighWatermark != e.highWatermark || r.LogStart != e.logStart
	e.highWatermark, e.logStart = r.HighWatermark, r.LogStart
	if r.Notable {
		e.highWatermark = neverSent // so that the next result is sent
	}
	return news
}

// moveBack puts a partition behind all others, so that all share a response's limit in turn.
func (s *session) moveBack(e *entry) {
	s.lastTurn++
	e.turn = s.lastTurn
}
