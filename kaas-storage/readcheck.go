package storage

// This file verifies the batches of a local section before Read returns it, with a segment.Checker.
// The check reads them from the page cache, and the send uses the same pages afterwards. Nothing is
// remembered beyond one request, so damage is found however often its bytes were served before.

import (
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// maxCutBatch is the size in bytes of the largest batch that ReadOptions.MaxBytes may cut, except
// for the first. Some clients use the records of a cut batch, so it is verified whole. A larger one
// is left to the next read, because it would be verified and sent twice.
const maxCutBatch = 4 << 10

// minRemembered is the size in bytes below which a long poll verifies a section again. That is
// cheaper than remembering it for each of the many requests that never wait.
const minRemembered = 16 << 10

// readChecked returns the intact batches at the start of the section that locate finds. It leaves
// out fillers, because some consumers fail on them. A filler is an empty batch with which a mirror
// covers offsets that its source lacks.
func (p *Partition) readChecked(offset int64, o ReadOptions, locate locateFunc) (*Section, *[]*segment.Segment, error) {
	for {
		// Fillers exist only from cleaned, below which compaction has dropped them, to fillersEnd.
		// Compaction raises the lower bound, so it is loaded before the read. Appends raise the
		// upper one, so it is loaded afterwards. Then the range has every filler of the section.
		cleaned := p.cleaned.Load()
		section, segments, err := locate(offset, o)
		if section == nil {
			return nil, segments, err
		}
		mayHaveFillers := offset < p.mirror.fillersEnd.Load() && section.segment.End.Load() > cleaned
		if section.cached && !mayHaveFillers {
			return section, segments, nil
		}
		err = p.check(section, offset, o.Loads, mayHaveFillers)
		if err != nil && section.size > 0 && logdir.AsDamage(err) != nil {
			// The consumer may never ask for the next batch, and unsynced bytes must be replayed
			// before their next sync. So damage is reported at once, which may end the leadership.
			_ = p.failedRead(err)
			if p.Err() != nil {
				section.size = 0
			}
		}
		if section.size > 0 {
			return section, segments, nil
		}
		section.Release()
		if err != nil {
			return nil, segments, err
		}
		offset = section.end // the section began with a filler
	}
}

// check shortens the section of an offset to the batches that pass, and returns the error that has
// stopped it. A section that begins with a filler becomes empty, and ends after that filler.
func (p *Partition) check(s *Section, offset int64, request *Loads, omitFillers bool) error {
	from := segment.Place{Position: s.offset, Next: s.end}
	until := s.fileEnd()
	s.size = 0
	if s.cached {
		// Fillers are found in the file, and the tail cache has not located the batch there.
		var err error
		if from, _, err = s.segment.Locate(s.file, offset); err != nil {
			return err
		}
	}
	if earlier := request.checkedPrefix(p, s, until); earlier != nil {
		from = segment.Place{Position: earlier.fileEnd(), Next: earlier.end}
		s.size = earlier.size
	}
	checker := s.segment.NewChecker(s.file, from, until, p.loader.epochAt)
	defer checker.Close()
	err := s.takeBatches(checker, until, omitFillers)
	s.end = checker.At.Next
	s.more = s.more || checker.At.Position < until
	if !s.more && s.size >= minRemembered && len(s.fillers()) == 0 {
		request.noteChecked(p, s)
	}
	return err
}

// takeBatches extends the section by intact batches, up to the position until.
func (s *Section) takeBatches(checker *segment.Checker, until int64, omitFillers bool) error {
	for checker.At.Position < until {
		left := until - checker.At.Position
		header, err := checker.Peek()
		if err != nil {
			return err
		}
		size := segment.BatchSize(header)
		if s.size > 0 && size > max(left, maxCutBatch) {
			return nil
		}
		if err := checker.Check(); err != nil {
			return err
		}
		switch {
		case !omitFillers || !header.Filler():
			s.size += min(size, left)
		case s.size == 0:
			return nil
		default:
			s.skipped = new(append(s.fillers(), s.size))
			s.cached = false // a section with fillers is read from the file
		}
	}
	return nil
}

// leaderEpochs returns the leader epoch that each batch must have. It is called at the takeover.
// Unless the partition is a mirror, all later batches have this leader's epoch, so reads need no
// lock.
func (p *Partition) leaderEpochs() segment.EpochAt {
	if p.mirror.state.Following() {
		return p.EpochForOffset
	}
	inherited := p.epochs
	firstOwn := p.logEnd.Load()
	return func(offset int64) Epoch {
		if offset >= firstOwn {
			return p.claim.Epoch
		}
		return inherited.At(offset)
	}
}

// checkedPrefix returns the section that this request has verified before, if s begins with all of
// it. s ends at the position until.
func (l *Loads) checkedPrefix(p *Partition, s *Section, until int64) *Section {
	if l == nil {
		return nil
	}
	earlier := l.checked[p]
	if earlier == nil || earlier.segment != s.segment || earlier.offset != s.offset || earlier.fileEnd() > until {
		return nil
	}
	return earlier
}

// noteChecked remembers a section that reaches the end of the log, where a long poll may wait.
func (l *Loads) noteChecked(p *Partition, s *Section) {
	if l == nil {
		return
	}
	if l.checked == nil {
		l.checked = map[*Partition]*Section{}
	}
	l.checked[p] = s
}
