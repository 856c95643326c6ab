package storage

import (
	"github.com/kaas-rs/kaas/kaas-storage/internal/readahead"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// coldSegment returns the segment of an offset, if reading it needs a load from a file server.
func (l *loader) coldSegment(offset int64, o ReadOptions) *segment.Segment {
	p := l.p
	if o.Loads == nil || p.volume.Local || offset >= l.fresh.Load() {
		return nil
	}
	bounds, segments := p.Offsets(), segment.From(*p.segments.Load(), offset)
	if offset < bounds.LogStart || offset >= o.limit(bounds) || len(segments) == 0 {
		return nil
	}
	if _, cached := findCached(segments[0], offset, o.limit(bounds), o); cached && segments[0].Log.Opened.Load() {
		return nil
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
		l.streams.Load(d.segment, 0, int64(d.options.MaxBytes)) // saves the read of the first header
	}
	l.p.volume.Reads.Do(readahead.Demanded, 0, func() { section, err = l.p.readFiles(d.offset, d.options) })
	if section == nil {
		return nil, err
	}
	defer section.Release()
	l.streams.Load(section.segment, section.offset, section.fileEnd())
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

// result cuts the section of a load that has ended to the options of a later Read. It is not valid
// if that needs another load. limit is the readable end of the log.
func (d *load) result(o ReadOptions, limit int64) (section *Section, valid bool) {
	s := d.section
	if s == nil {
		return nil, d.err != nil || limit == d.limit && (d.options.AtLeastOneBatch || !o.AtLeastOneBatch && o.MaxBytes <= d.options.MaxBytes)
	}
	size := o.cut(s.size, s.first)
	if size == 0 || size > s.size {
		return nil, s.first <= s.size
	}
	file, open := s.segment.Log.UseIfOpen()
	if !open {
		return nil, false
	}
	return &Section{
		partition: s.partition, from: s.from, segment: s.segment, file: file, offset: s.offset, size: size, first: s.first,
		more: s.more || size < s.size || limit > d.limit, skipped: s.skipped, aborted: s.aborted, loaded: true,
	}, true
}

// readAhead is called when a loaded section has been sent. Earlier, its reads would compete with
// that response; now they overlap with the consumer's work.
func (l *loader) readAhead(sent *Section) {
	if segments := segment.From(*l.p.segments.Load(), sent.segment.Base); len(segments) > 0 {
		l.streams.ReadAhead(segments, sent.offset)
	}
}
