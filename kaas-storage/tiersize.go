package storage

// Tiers says where a partition's records are. A record can be in both tiers.
type Tiers struct {
	LocalStart int64 // first offset in the local files
	TieredEnd  int64 // offset after the last one in the store; -1 if it has none
	// The sizes are those of the batches. RemoteBytes and CopyLagBytes are estimates from a takeover
	// or a change of the log start until the next pass.
	LocalBytes, RemoteBytes int64
	CopyLagBytes            int64 // not uploaded yet; 0 if uploads are disabled
	// Remote means that the manifest has a RemoteState, so releases without tiered storage refuse it.
	Remote bool
}

// Tiers takes no lock and makes no call.
func (p *Partition) Tiers() Tiers {
	v := p.tier.current()
	t := Tiers{LocalStart: v.localStart(), TieredEnd: -1, LocalBytes: p.Size(), Remote: v.inUse}
	for _, run := range v.Runs {
		t.TieredEnd, t.RemoteBytes = run.End, t.RemoteBytes+run.Bytes
	}
	if oldest := p.tier.oldest.Load(); oldest != nil && len(v.Runs) > 0 && oldest.Run == v.Runs[0].ID {
		t.RemoteBytes -= min(oldest.Position, v.Runs[0].Bytes)
	}
	if p.config.Load().uploads() {
		at := logPosition{offset: v.nextUpload()}
		if known := p.tier.boundary.Load(); known != nil {
			at.segment, at.position = known.segment, known.position
		}
		t.CopyLagBytes = p.tier.bytesFrom(at)
	}
	return t
}

// logPosition is the place of an offset in the local files. segment is nil at the start of a file.
type logPosition struct {
	offset   int64
	segment  *segment
	position int64
}

// bytesFrom is the size of the local batches from a position on.
func (t *tiering) bytesFrom(at logPosition) (size int64) {
	for _, s := range segmentsFrom(*t.p.segments.Load(), at.offset) {
		if s.base >= at.offset {
			size += s.committed.Load()
		} else if s == at.segment && s.end.Load() > at.offset {
			size += s.committed.Load() - at.position
		}
	}
	return size
}

func (t *tiering) positionOf(offset int64) (logPosition, error) {
	at := logPosition{offset: offset}
	err := t.p.withFiles(func() error {
		segments := segmentsFrom(*t.p.segments.Load(), offset)
		if len(segments) == 0 || segments[0].base >= offset {
			return nil
		}
		s := segments[0]
		file, err := s.log.acquire()
		if err != nil {
			return s.fail("open segment", err)
		}
		defer s.log.release()
		at.segment = s
		at.position, err = s.readable(file, offset, true)
		return err
	})
	return at, err
}

// untieredBytes is the size of the batches that only the volume has.
func (t *tiering) untieredBytes(v tierView) (int64, error) {
	at := t.boundary.Load()
	if at == nil || at.offset != v.nextUpload() || len(v.Runs) == 0 && t.p.cleaned.Load() > at.offset {
		found, err := t.positionOf(v.nextUpload())
		if err != nil {
			return 0, err
		}
		at = &found
		t.boundary.Store(at)
	}
	return t.bytesFrom(*at), nil
}
