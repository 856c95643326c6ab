package fetchsession

// Fetch is one request between Begin and End.
type Fetch struct {
	cache   *Cache
	request Request
	wanted  []Wanted
	session *session // of an incremental request
	full    bool     // a session is to be made
}

// Wanted are the partitions to read, in this order. The caller must not modify the slice.
func (f *Fetch) Wanted() []Wanted { return f.wanted }

// End takes the results, one for each of Wanted in the same order, marks those to leave out, and
// returns the answer's session id. The error is ErrEpoch when another request of the session has
// been begun meanwhile: the answer then has no topics. End must be called once, or not at all if
// the request is not answered.
func (f *Fetch) End(results []Result) (int32, error) {
	if f.session == nil {
		if f.full && f.cache.slots > 0 {
			return f.cache.create(f.request, results), nil
		}
		return NoSession, nil
	}
	return f.endIncremental(results)
}

// Postpone handles a request that is answered without topics. The client's changes to its session
// take effect and the session's epoch advances, because the client assumes both. The partition
// state that was last sent to it is unchanged. It returns the response's session id; the errors are
// those of Begin.
func (c *Cache) Postpone(r Request) (int32, error) {
	f, err := c.Begin(r)
	if err != nil || f.session == nil {
		return NoSession, err
	}
	return f.session.id, nil
}

func (f *Fetch) endIncremental(results []Result) (int32, error) {
	s := f.session
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if f.supersededLocked() {
		return NoSession, ErrEpoch
	}
	for i := range results {
		e := s.order[i]
		results[i].Skip = results[i].Unknown || !e.recordSent(&results[i])
		if results[i].Records {
			s.moveBack(e)
		}
	}
	return s.id, nil
}

// supersededLocked reports whether a later request of the session has begun.
func (f *Fetch) supersededLocked() bool { return f.session.epoch != nextEpoch(f.request.Epoch) }

// Incremental reports whether the response may leave partitions out.
func (f *Fetch) Incremental() bool { return f.session != nil }
