package storage

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/readahead"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// Loads lets one request read many partitions of a file server concurrently. With
// ReadOptions.Loads, a Read that would wait for the server starts a load and returns ErrNotCached.
// The load opens the segment, finds the batch, brings the bytes of the Section into the page cache,
// verifies them, and reads ahead of a sequential consumer.
// Read again after Wait, or when Partition.Watch signals.
//
// Records that were just written, and those on a local disk, need no load. A Loads is for one
// goroutine, and holds nothing that must be released.
type Loads struct {
	// MaxBytes bounds the bytes of the loads that the reads between two calls of Wait start or find
	// running. Once it is reached, reads start no further load. The last load may exceed it.
	MaxBytes int
	// MaxWait bounds all calls of Wait together. Each subtracts the time that it has taken.
	MaxWait time.Duration

	started []*load // since the last Wait
	bytes   int64   // counted against MaxBytes since the last Wait
	// taken keeps each partition's last result, because a long poll, which is a request that waits
	// for more records, reads the same offset repeatedly.
	taken map[*Partition]*load
	// checked keeps each partition's last section for the same reason, so that a long poll verifies
	// only the batches that are new. The sections are released, and only describe the bytes.
	checked map[*Partition]*Section
}

// Started reports whether a load has started since the last Wait.
func (l *Loads) Started() bool { return len(l.started) > 0 }

// Wait returns when the loads that Started reports have ended, MaxWait is used up, or ctx ends. It
// does not wait for the loads of earlier requests, so a load that hangs delays only the request
// that has started it. Call it after each pass over the partitions, even if no load has started.
func (l *Loads) Wait(ctx context.Context) {
	l.bytes = 0
	if !l.Started() {
		return
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, l.MaxWait)
	defer cancel()
	for _, started := range l.started {
		select {
		case <-started.done:
		case <-ctx.Done():
		}
	}
	l.started = nil
	l.MaxWait -= time.Since(began)
}

const (
	// freshSeconds is for how long written records are assumed to be in the page cache.
	freshSeconds = 3
	// These limit the running loads of one partition, and so its goroutines and threads if they hang.
	maxFileLoads   = 16
	maxRemoteLoads = 64
	// minLoadBytes keeps the last few bytes of a response from starting a load in every partition.
	minLoadBytes = 64 << 10
	// slowLoad is how long a load counts against Loads.MaxBytes. One that hangs must not block others.
	slowLoad = 500 * time.Millisecond
	// sectionExpiry is how long a section and its open file wait for a request. A consumer that takes
	// longer needs another load, and may miss that one too while its other partitions have records.
	sectionExpiry = time.Minute
	// errorExpiry is how long the result of a load that has failed or found no section is kept.
	errorExpiry = time.Second
)

// loader is the table of a partition's loads: the reads of records that are not in memory.
//
// A load belongs to the partition, so that it can outlive the request that has started it:
//
//  1. A Read misses, and starts the load. It is now in loads, where other requests for the same
//     offset find it and start no second one.
//  2. The load ends, and wakes the partition's watchers. Its result stays in loads.
//  3. The first request that can use the result moves it to its own Loads.taken. That may be the
//     consumer's next request, if the first has stopped waiting.
//
// A result that no request takes is dropped after sectionExpiry or errorExpiry.
type loader struct {
	p             *Partition
	files, remote source
	streams       readahead.Streams // brings bytes into the page cache, and reads ahead
	epochAt       segment.EpochAt   // for the checks of all reads
	fresh         atomic.Int64      // the high watermark of freshSeconds ago

	mu         sync.Mutex
	watermarks [freshSeconds]int64 // the high watermark at each of the last ticks, the oldest first
	loads      map[loadKey]*load   // running, or not taken yet
}

// source is where loads find records: the files on a file server, or the remote store.
type source struct {
	// load blocks. ErrNotCached means that it has no result to keep, and Read must look again.
	load func(*load) (*Section, error)
	free int // how many more loads may run; guarded by loader.mu
}

// loadKey identifies the reads that can share a load.
type loadKey struct {
	source    *source
	offset    int64
	committed bool // ReadOptions.Committed
}

// load is one read in the background.
type load struct {
	loadKey
	segment *segment.Segment // nil for the remote store
	options ReadOptions
	limit   int64 // the readable end of the log when it started
	done    chan struct{}

	// Guarded by loader.mu until it has ended.
	since time.Time // when it started, was reported as stalled, or ended
	size  int64     // counts against Loads.MaxBytes
	ended bool
	// section is already released, so that it keeps no file from being removed. It only describes
	// the bytes, and result makes a usable Section from it.
	section *Section
	err     error
}

func (l *loader) init(p *Partition) {
	l.p = p
	l.epochAt = p.leaderEpochs()
	l.files = source{l.loadFile, maxFileLoads}
	l.remote = source{p.tier.reader.load, maxRemoteLoads}
	l.streams = readahead.Streams{Bandwidth: p.volume.Bandwidth, Budget: &p.engine.readAhead, Go: p.engine.start}
	l.fresh.Store(p.watermark.Load())
	for i := range l.watermarks {
		l.watermarks[i] = l.fresh.Load()
	}
}

// tick advances fresh, keeps the files of loaded sections open, and drops the sections that no
// request has taken within sectionExpiry. It is called once a second.
func (l *loader) tick() {
	if l.p.volume.Local {
		return
	}
	l.streams.Expire()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fresh.Store(l.watermarks[0])
	copy(l.watermarks[:], l.watermarks[1:])
	l.watermarks[freshSeconds-1] = l.p.watermark.Load()
	for key, d := range l.loads {
		if d.section != nil && time.Since(d.since) < sectionExpiry {
			d.section.segment.Log.Touch()
		} else if d.section != nil {
			delete(l.loads, key)
		}
	}
}

// read returns the result of a load for the request o.Loads. Until there is one, it returns
// ErrNotCached, and starts a load if none runs and the limits allow it. s is the segment of offset,
// or nil for the remote store. A nil section without an error means that the read gets no records.
func (l *loader) read(from *source, s *segment.Segment, offset int64, o ReadOptions) (*Section, error) {
	if o.MaxBytes <= 0 && !o.AtLeastOneBatch {
		return nil, nil
	}
	key := loadKey{from, offset, o.Committed}
	limit := o.limit(l.p.Offsets())
	request := o.Loads
	if d := request.taken[l.p]; d != nil && d.loadKey == key {
		if section, valid := d.result(o, limit); valid {
			return section, d.err
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.loads[key]
	if d == nil {
		return nil, l.startLocked(key, s, o, limit)
	}
	if errors.Is(d.err, ErrRemote) {
		return nil, d.err // the load stays until it expires, which is the backoff for the store
	}
	if !d.ended {
		return nil, l.joinLocked(d, s, request)
	}
	section, valid := d.result(o, limit)
	if !valid { // the load does not answer this read, which allows more or sees a longer log
		delete(l.loads, key)
		return nil, l.startLocked(key, s, o, limit)
	}
	if section == nil && d.section != nil {
		return nil, nil // this response is full, and the next request takes the section
	}
	delete(l.loads, key)
	request.take(l.p, d)
	return section, d.err
}

// joinLocked returns the error for a request that finds its load running: ErrNotCached, or
// ErrStalled if the load hangs on a file server. Loads from the store have their own timeouts.
func (l *loader) joinLocked(d *load, s *segment.Segment, request *Loads) error {
	if s != nil && time.Since(d.since) >= l.p.engine.options.IODeadline {
		// Resetting since gives the error to only one request in each IODeadline, or clients would
		// retry in a loop. But the reset also makes the load look younger than slowLoad, so its
		// size is cleared. It would otherwise count against Loads.MaxBytes again, and the timer in
		// run, which wakes the long polls that it blocks, fires only once.
		d.since = time.Now()
		d.size = 0
		err := s.WrapError(segment.OpReadLog, ErrStalled)
		request.take(l.p, &load{loadKey: d.loadKey, err: err})
		return err
	}
	if time.Since(d.since) < slowLoad {
		request.bytes += d.size
	}
	return ErrNotCached
}

// startLocked starts a load, unless the source or the request is at its limit. In both cases it
// returns ErrNotCached, and another error only if the engine is closed.
func (l *loader) startLocked(key loadKey, s *segment.Segment, o ReadOptions, limit int64) error {
	request := o.Loads
	if key.source.free == 0 || request.bytes >= int64(max(request.MaxBytes, 1)) {
		return ErrNotCached
	}
	d := &load{loadKey: key, segment: s, options: o, limit: limit, done: make(chan struct{}), since: time.Now()}
	d.options.Loads = nil // the load itself may block
	if s != nil {
		wanted := int64(max(o.MaxBytes, minLoadBytes))
		d.size = max(min(wanted, s.Committed.Load()), 1)
	}
	if err := l.p.engine.start(func() { l.run(d) }); err != nil {
		return err
	}
	if l.loads == nil {
		l.loads = map[loadKey]*load{}
	}
	l.loads[key] = d
	l.p.wake()
	key.source.free--
	request.started = append(request.started, d)
	request.bytes += d.size
	return ErrNotCached
}

// take keeps the result of a load for this request, which may read the same offset again.
func (l *Loads) take(p *Partition, d *load) {
	if l.taken == nil {
		l.taken = map[*Partition]*load{}
	}
	l.taken[p] = d
}

// run makes a load, stores its result, and wakes the watchers. It may outlive the request that has
// started the load.
func (l *loader) run(d *load) {
	// After slowLoad this load no longer counts against Loads.MaxBytes, so a long poll is woken to
	// start other loads.
	slow := time.AfterFunc(slowLoad, l.p.notify)
	defer slow.Stop()
	section, err := d.source.load(d)
	l.mu.Lock()
	d.section = section
	d.err = err
	d.ended = true
	d.since = time.Now()
	d.source.free++
	if errors.Is(err, ErrNotCached) {
		delete(l.loads, d.loadKey)
	} else if section == nil {
		time.AfterFunc(errorExpiry, func() { l.expire(d) })
	}
	l.mu.Unlock()
	close(d.done)
	l.p.notify()
}

func (l *loader) expire(d *load) {
	defer l.p.notify() // a long poll can then try again
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loads[d.loadKey] == d {
		delete(l.loads, d.loadKey)
	}
}

// coldSegment returns the segment of an offset if reading it needs a load from a file server, and
// otherwise nil.
func (l *loader) coldSegment(offset int64, o ReadOptions) *segment.Segment {
	p := l.p
	// Records from fresh on are assumed to be in the page cache.
	if o.Loads == nil || p.volume.Local || offset >= l.fresh.Load() {
		return nil
	}
	bounds := p.Offsets()
	segments := segment.From(*p.segments.Load(), offset)
	if offset < bounds.LogStart || offset >= o.limit(bounds) || len(segments) == 0 {
		return nil // there is nothing to load
	}
	if _, cached := findCached(segments[0], offset, o.limit(bounds), o); cached && segments[0].Log.Opened.Load() {
		return nil // the records are in memory, and their file is open
	}
	if d := o.Loads.taken[p]; d != nil && d.offset == offset && d.section != nil && !d.section.more && o.limit(bounds) > d.limit {
		return nil // the long poll has caught up, and what follows was just written
	}
	return segments[0]
}

// loadFile is the source for a file server. It makes all file calls that serving a section needs, and
// returns the section released.
func (l *loader) loadFile(d *load) (section *Section, err error) {
	if d.offset <= d.segment.Base && d.options.MaxBytes > 0 {
		// The section begins at the start of the file, so it can be loaded before it is located. Its
		// first header then needs no read of its own.
		l.streams.Load(d.segment, 0, int64(d.options.MaxBytes))
	}
	section, err = l.p.readFiles(d.offset, d.options, l.locate)
	if section == nil {
		return nil, err
	}
	defer section.Release()
	if d.committed {
		aborted, err := section.Aborted()
		if err != nil {
			return nil, err
		}
		section.aborted = &aborted
	}
	section.segment.Log.Touch() // after a slow load, the file would count as idle
	return section, nil
}

// locate is Partition.read for a load. It waits until the section is in the page cache, so that its
// check and its send need no further call to the server.
func (l *loader) locate(offset int64, o ReadOptions) (section *Section, segments *[]*segment.Segment, err error) {
	l.p.volume.Bandwidth.Read(bandwidth.Demanded, 0, func() { section, segments, err = l.p.read(offset, o) })
	if section != nil {
		l.streams.Load(section.segment, section.offset, section.fileEnd())
	}
	return section, segments, err
}

// result answers a Read from a load that has ended. The two may differ in their options, and in
// limit, the readable end of the log. valid is false if the Read needs another load.
//
//	The load has         The Read                                     Answer
//	an error             any                                          nil; the caller returns d.err
//	no section           has the same limit, and allows no more       nil: no records
//	no section           any other                                    another load
//	a whole first batch  has no room for a section                    nil: no records
//	a part of a batch    has no room, or wants that batch whole       another load
//	a section            any other                                    the section, cut to the Read
//
// The last case too needs another load if the file was closed meanwhile, because opening it blocks.
func (d *load) result(o ReadOptions, limit int64) (section *Section, valid bool) {
	s := d.section
	if s == nil {
		asksNoMore := d.options.AtLeastOneBatch || (!o.AtLeastOneBatch && o.MaxBytes <= d.options.MaxBytes)
		return nil, d.err != nil || (limit == d.limit && asksNoMore)
	}
	size := o.cut(s.size, s.first)
	// Only a load with the whole first batch is worth keeping for a later read.
	if size == 0 || size > s.size {
		return nil, s.first <= s.size
	}
	file, open := s.segment.Log.UseIfOpen()
	if !open {
		return nil, false
	}
	return &Section{
		partition: s.partition, from: s.from, segment: s.segment, file: file, offset: s.offset, size: size, first: s.first,
		end: s.end, more: s.more || size < s.size || limit > d.limit, skipped: s.skipped, aborted: s.aborted, loaded: true,
	}, true
}

// readAhead is called when a loaded section has been sent. At that time its reads overlap with the
// consumer's work. Any earlier, they would compete with the response.
func (l *loader) readAhead(sent *Section) {
	if segments := segment.From(*l.p.segments.Load(), sent.segment.Base); len(segments) > 0 {
		l.streams.ReadAhead(segments, sent.offset)
		l.p.wake()
	}
}
