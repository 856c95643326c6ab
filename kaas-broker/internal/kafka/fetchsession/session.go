package fetchsession

import "time"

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

// session is guarded by its cache's mutex.
type session struct {
	id    int32
	epoch int32
	byID  bool
	bytes int64    // approximate size in memory
	order []*entry // in the order in which to read
	index map[Key]*entry

	created, used time.Time
	older, newer  *session
}

// entry is one partition of a session with the state that was last sent to the client.
type entry struct {
	Wanted
	highWatermark int64
	logStart      int64
	forgotten     bool
	moved         bool // had records in the answer that is being made
}

// neverSent is a high watermark that no response has.
const neverSent int64 = -1

func newSession(r Request, results []Result) *session {
	s := &session{epoch: nextEpoch(initialEpoch), byID: r.ByID, created: time.Now(), index: make(map[Key]*entry, len(r.Wanted))}
	s.update(Request{Wanted: r.Wanted})
	for i := range results {
		s.index[r.Wanted[i].Key].recordSent(&results[i])
	}
	return s
}

// entryBytes is about what one partition takes in memory, in its entry and in the index, without
// the name of its topic.
const entryBytes = 256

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

// update applies the changes of a request. Forgotten partitions are removed last, as in Kafka.
func (s *session) update(r Request) {
	for _, w := range r.Wanted {
		if e := s.index[w.Key]; e != nil {
			e.Wanted = w
			continue
		}
		e := &entry{Wanted: w, highWatermark: neverSent, logStart: neverSent}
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

// wanted copies what to read.
func (s *session) wanted() []Wanted {
	wanted := make([]Wanted, len(s.order))
	for i, e := range s.order {
		wanted[i] = e.Wanted
	}
	return wanted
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

// rotate moves the partitions that had records behind the others, so that all get their turn within
// the response's limit.
func (s *session) rotate() {
	rest := make([]*entry, 0, len(s.order))
	for _, e := range s.order {
		if !e.moved {
			rest = append(rest, e)
		}
	}
	for _, e := range s.order {
		if e.moved {
			e.moved = false
			rest = append(rest, e)
		}
	}
	s.order = rest
}
