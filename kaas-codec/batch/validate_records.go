package batch

import "errors"

// validateRecords decodes the records once, checks what the rules ask of them and corrects the
// batch where Kafka would.
func validateRecords(batch Batch, r Rules, t *DecodeCounters) (Batch, error) {
	site := SiteValidation
	if r.codec(batch.Compression()) != batch.Compression() {
		site = SiteRecompress
	}
	if site == SiteRecompress || batch.Compression() != None {
		t.Decoded(site)
	}
	records := batch.records()
	if batch.Compression() != None {
		buffer := take(&pools.buffers, newBuffer)
		defer putBuffer(buffer)
		var err error
		records, err = decompressPortable(*buffer, records, batch.Compression(), Limit(r.MaxDecompressed))
		if err != nil {
			return nil, rejectUnreadable(err)
		}
		*buffer = records
	}
	found, err := checkRecords(batch, records, r)
	if err != nil {
		return nil, err
	}
	found.site = site
	if found.recounted {
		records = recount(batch, records)
	}
	return correct(batch, records, r, t, found)
}

// checkRecords walks the uncompressed records of a batch. It skims the usual ones that break no rule,
// and leaves all others to the full parser, which can say what is wrong.
func checkRecords(batch Batch, records []byte, r Rules) (correction, error) {
	walker := recordWalker{rest: records, left: batch.Count()}
	checker := recordChecker{rules: r}
	found := correction{maxTimestamp: NoTimestamp}
	base := batch.BaseTimestamp()
	skimmer := newSkimmer(r, base)
	for {
		rest, skimmed, largest := skimmer.skim(walker.rest, int(batch.Count()-walker.left), int(walker.left))
		if skimmed > 0 {
			walker.rest = rest
			walker.left -= int32(skimmed)
			found.maxTimestamp = max(found.maxTimestamp, base+largest)
		}
		index := batch.Count() - walker.left
		if !walker.next() {
			break
		}
		timestamp := base + walker.record.TimestampDelta
		checker.check(index, walker.record.Key, timestamp, false)
		found.maxTimestamp = max(found.maxTimestamp, timestamp)
		found.recounted = found.recounted || walker.record.OffsetDelta != index
	}
	if walker.err != nil {
		return correction{}, rejectUnreadable(walker.err)
	}
	return found, checker.err()
}

// correction is what a decode has found out about a batch.
type correction struct {
	site         Site
	maxTimestamp int64 // milliseconds
	recounted    bool  // the records were renumbered, and differ from the batch's
}

// correct applies a correction, and the topic's codec, to a batch with those records.
func correct(batch Batch, records []byte, r Rules, t *DecodeCounters, c correction) (Batch, error) {
	if !r.AppendTime && batch.MaxTimestamp() != c.maxTimestamp {
		batch.SetMaxTimestamp(c.maxTimestamp)
	}
	codec := r.codec(batch.Compression())
	if codec == batch.Compression() && !c.recounted {
		return batch, nil
	}
	t.Reencoded(c.site)
	encoded, err := withRecords(batch, records, codec, r.Levels)
	if err != nil {
		return nil, rejectUnreadable(err)
	}
	if len(encoded) > r.MaxBytes {
		return nil, tooLarge(len(encoded), r)
	}
	return encoded, nil
}

// recount gives the records the offset deltas 0, 1, 2, …: some old clients number them wrongly and
// Kafka writes them anew rather than refuse them. The records have been parsed without error.
func recount(batch Batch, records []byte) []byte {
	walker := recordWalker{rest: records, left: batch.Count()}
	out := make([]byte, 0, len(records))
	for index := int32(0); walker.next(); index++ {
		out = appendMoved(out, walker.parsedRecord, index)
	}
	return out
}

// rejectUnreadable translates an iteration error. Kafka fails with an unknown server error where
// bytes cannot be decompressed; sending them again will not help, so the answer is not the
// retriable CORRUPT_MESSAGE.
func rejectUnreadable(err error) error {
	if errors.Is(err, ErrDecompressedSize) || errors.Is(err, ErrTooLarge) {
		return reject(ErrTooLarge, "%v", err)
	}
	return reject(ErrInvalidRecord, "%v", err)
}
