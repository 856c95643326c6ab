package storage

import "time"

// writeGroup writes at the segment's end. No other bytes were ever written to the position: it was
// assigned under the mutex, and after a failed write only the same group may follow. A new file is
// made here, by exclusive creation, not at the roll: a segment without a batch has no file.
// zerosAhead is for a write that is synced at once.
func (p *Partition) writeGroup(watch *watchdog, g *commitGroup, zerosAhead bool) error {
	if err := p.leaveSegment(watch, g.segment); err != nil {
		return err
	}
	g.newFile = g.newFile || g.segment.log.missing()
	file, err := g.segment.log.acquire()
	if err != nil {
		g.refused = true
		return g.segment.fail("open segment", err)
	}
	pinned := false
	defer func() {
		if !pinned {
			g.segment.log.release()
		}
	}()
	watch.begin()
	config := p.config.Load()
	g.segment.preallocate(p.volume, file, g.position, g.bytes, config.SegmentBytes)
	if _, err := file.WriteVec(g.buffers, g.position); err != nil {
		g.refused = true
		return g.segment.fail("write", err)
	}
	g.segment.written = g.position + g.bytes
	g.inSegment = true
	if zerosAhead {
		g.segment.extend(p.volume, file, g.bytes, config.SegmentBytes)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unsynced.directory = p.unsynced.directory || g.newFile
	if n := len(p.unsynced.segments); n == 0 || p.unsynced.segments[n-1] != g.segment {
		p.unsynced.segments = append(p.unsynced.segments, g.segment)
		// Only the handle that wrote is told of a failed write-back, so it stays open until the sync.
		g.segment.pinned, pinned = true, true
	}
	return nil
}

// releaseBuffers tells producers with acks=1 that the group is written.
func (p *Partition) releaseBuffers(g *commitGroup) {
	p.mu.Lock()
	defer p.mu.Unlock()
	g.forget()
	g.written.reach(nil)
}

// unpin lets the log be closed.
func (s *segment) unpin() {
	if s.pinned {
		s.pinned = false
		s.log.release()
	}
}

// leaveSegment completes the segment that was written last, before a next one has a file, and
// closes it if it is synced: there may be any number of these.
func (p *Partition) leaveSegment(watch *watchdog, next *segment) error {
	last := p.lastWritten
	p.lastWritten = next
	if last == nil || last == next {
		return nil
	}
	watch.begin()
	if err := last.cutZeros(); err != nil {
		return err
	}
	last.log.closeUnused()
	return nil
}

// syncWritten syncs every segment written since the last sync, oldest first, and the directory if a
// segment is new: a walk over the segments after a crash ends at the first gap, so a newer segment
// must not survive an older one.
func (p *Partition) syncWritten(watch *watchdog) error {
	p.mu.Lock()
	segments, directory := p.unsynced.segments, p.unsynced.directory
	p.mu.Unlock()
	began := time.Now()
	for _, s := range segments {
		watch.begin()
		if err := s.sync(); err != nil {
			return err
		}
		s.unpin()
		s.synced.Store(s.written)
		if s != p.lastWritten {
			s.log.closeUnused() // as in leaveSegment
		}
	}
	if directory {
		watch.begin()
		if err := p.dir.Sync(); err != nil {
			return &StorageError{Op: "sync directory", Path: p.dir.Path(), Err: err}
		}
	}
	p.engine.metrics.sync(p.engine.ctx, p.volume, time.Since(began))
	return nil
}

func (s *segment) sync() error {
	file, err := s.log.acquire()
	if err != nil {
		return s.fail("open segment", err)
	}
	defer s.log.release()
	if err := file.Sync(); err != nil {
		return s.fail("sync", err)
	}
	return nil
}
